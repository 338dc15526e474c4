//! Sends a record that was written or corrected in `kr tui`, with the review, the safety rules and the journal of any change.

use kr_ops::change::Change;
use kr_ops::report::Report;
use kr_ops::resend::write::RecordWrite;

use super::ChangeRun;
use crate::args::ChangeArgs;
use crate::context::Context;
use crate::error::{CliError, Exit};

/// Reviews and sends a record in a runtime of its own, and prints the result.
pub(super) fn run(write: &RecordWrite, dry_run: bool, context: &mut Context) -> Exit {
    let change = ChangeArgs { dry_run, ..ChangeArgs::default() };
    let sent = match context.environment.new_runtime() {
        Ok(runtime) => runtime.block_on(send(write, &change, context)),
        Err(error) => Err(CliError::internal("cannot start the runtime").caused_by(error)),
    };
    sent.unwrap_or_else(|error| context.report_error(&error))
}

async fn send(write: &RecordWrite, change: &ChangeArgs, context: &mut Context) -> Result<Exit, CliError> {
    let topic = &write.record.topic;
    let client = context.client().await?;
    let partitioner = context.config.topic_formats.of(topic).partitioner;
    let plan = write.plan(&client, partitioner, change.dry_run).await?;
    let reviewed =
        ChangeRun::review(context, Change::WriteRecord(plan.change.clone()).into(), *change).await?;

    let mut report = Report::of(Vec::new());
    reviewed
        .write_records(context, &mut report, async |context, report| {
            *report = plan.send(&client, context.global.timeout).await?;
            Ok(())
        })
        .await?;

    for written in &report.items {
        let offset = written.offset.map(|offset| format!(", offset {offset}")).unwrap_or_default();
        context.io.print(format!("wrote the record to {topic}-{}{offset}\n", written.partition))?;
    }
    context.print_failures(&report.failures);
    // A record that is written must not return to the editor, even if the progress of its dead letter was not stored.
    Ok(if change.dry_run || !report.items.is_empty() { Exit::DONE } else { Exit::FAILED })
}
