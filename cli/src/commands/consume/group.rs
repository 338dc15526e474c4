//! `kr consume -g GROUP`: joins a consumer group, and asks before a commit skips records.

use std::sync::Arc;

use kr_client::{GroupConsumer, GroupOptions};
use kr_ops::finding::{Finding, Loss};
use kr_records::output::RecordOutput;

use super::ignored_start::RequestedStart;
use super::reader::{Commit, GroupReader};
use super::request::ConsumeRequest;
use super::run::{EndReason, Run};
use crate::change::confirm::{Question, confirm};
use crate::commands::prelude::*;

/// Reads as a member of the group, and leaves it at the end.
pub async fn read(
    client: &Client,
    reader: &GroupReader,
    topics: Vec<Arc<str>>,
    request: &ConsumeRequest,
    run: &mut Run,
    context: &mut Context,
) -> Result<EndReason, CliError> {
    confirm_skips(reader, context)?;

    let defaults = GroupOptions::new(&reader.group, topics);
    let options = GroupOptions {
        join_timeout: context.global.timeout.unwrap_or(defaults.join_timeout),
        session_timeout: reader.session_timeout.unwrap_or(defaults.session_timeout),
        rebalance_timeout: reader.rebalance_timeout.unwrap_or(defaults.rebalance_timeout),
        start: reader.start,
        to_the_end: !request.follows,
        // Otherwise the default start would replace the `auto.offset.reset` of the group's applications.
        commits_start: reader.named_start.is_some(),
        instance_id: reader.instance_id.clone(),
        consumer: request.consumer_options(&reader.search),
        ..defaults
    };
    run.read_group(GroupConsumer::new(client, options), RequestedStart::new(reader), context).await
}

/// A committed offset cannot leave out single records, so the commit of a filtered run is a consequence.
fn confirm_skips(reader: &GroupReader, context: &mut Context) -> Result<(), CliError> {
    let is_filtered = reader.search.key.is_some() || reader.search.filter.is_some();
    if !is_filtered || reader.commit == Commit::Never {
        return Ok(());
    }

    let group = &reader.group;
    let text = format!(
        "group \"{group}\" skips the records that --key or --where leaves out, because --commit moves past them"
    );
    context.print_findings(&[Finding::consequence(Loss::UnreadRecords, text)]);
    let question = Question {
        action: &format!("read and commit for group \"{group}\""),
        effects: &[],
        type_to_agree: None,
        without_person: "leave out --commit, or add --yes to skip these records",
    };
    confirm(context, &question, reader.commit == Commit::Confirmed)
}

/// Says what the group will read next time, if that differs from the output.
pub fn summarize(reader: &GroupReader, output: &RecordOutput, context: &mut Context) {
    if reader.commit == Commit::Never && output.count() > 0 {
        context.status("no offsets were committed, so the group will read these records again; use --commit");
    }
    if reader.commit != Commit::Never && output.filtered_count() > 0 {
        context.statement(format!(
            "the group has skipped {}",
            counted(output.filtered_count(), "unprinted record")
        ));
    }
}
