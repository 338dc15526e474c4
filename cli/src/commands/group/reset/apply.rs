//! Shows a planned change of offsets, asks for confirmation, commits the offsets and verifies them.

use kr_ops::change::GroupOffsets;
use kr_ops::group::reset::changes::GroupChange;
use kr_ops::group::reset::commit;
use kr_ops::group::reset::offset_change::OffsetChange;

use crate::commands::prelude::*;

/// Wording and kind of the change that a command makes.
pub struct Words {
    /// Verb and object before the group: `reset the offsets of`.
    pub action: &'static str,
    /// Kind of the change.
    pub step: fn(Vec<GroupOffsets>) -> Change,
}

/// Makes the planned changes, or only shows them in a dry run. Returns the exit code.
pub async fn run<R: Item + From<OffsetChange>>(
    context: &mut Context,
    words: &Words,
    changes: Vec<GroupChange>,
    failures: Vec<Failure>,
    change: &ChangeArgs,
) -> Result<Exit, CliError> {
    let mut report: Report<R> = Report { applied: Some(!change.dry_run), failures, items: Vec::new() };
    if changes.is_empty() {
        return context.show(&report);
    }
    let reviewed = change::review(context, commit::intent(words.action, words.step, &changes)).await?;
    change::send(context, &reviewed, change, &mut report, |report, sent| {
        report.items = commit::rows(&changes, sent).into_iter().map(R::from).collect()
    })
    .await?;
    context.show(&report)
}
