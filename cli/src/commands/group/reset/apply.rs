//! Shows a planned change of offsets, asks for confirmation, commits the offsets and verifies them.

use kr_ops::change::GroupOffsets;
use kr_ops::finding::Finding;
use kr_ops::group::reset::changes::GroupChange;
use kr_ops::group::reset::commit;
use kr_ops::group::reset::offset_change::OffsetChange;

use crate::commands::prelude::*;

/// Change of offsets that a command has planned.
pub struct PlannedOffsets {
    /// Verb and object before the group: `reset the offsets of`.
    pub action: &'static str,
    /// Kind of the change.
    pub step: fn(Vec<GroupOffsets>) -> Change,
    /// New offsets of each group.
    pub changes: Vec<GroupChange>,
    /// Findings about the groups and their new offsets.
    pub findings: Vec<Finding>,
}

/// Makes the planned changes, or only shows them in a dry run. Returns the exit code.
pub async fn run<R: Item + From<OffsetChange>>(
    context: &mut Context,
    planned: PlannedOffsets,
    failures: Vec<Failure>,
    change: &ChangeArgs,
) -> Result<Exit, CliError> {
    let PlannedOffsets { action, step, changes, findings } = planned;
    let mut report: Report<R> = Report { failures, ..change.empty_report() };
    if changes.is_empty() {
        // A mistake may be the reason why nothing is planned.
        ChangeRun::review(context, Intent { findings, ..Intent::default() }, *change).await?;
        return context.show(&report);
    }

    let reviewed =
        ChangeRun::review(context, Intent { findings, ..commit::intent(action, step, &changes) }, *change)
            .await?;
    reviewed
        .send(context, &mut report, |report, sent| {
            report.items = commit::rows(&changes, sent).into_iter().map(R::from).collect()
        })
        .await?;
    context.show(&report)
}
