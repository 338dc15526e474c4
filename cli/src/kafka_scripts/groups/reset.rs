//! `kafka-consumer-groups --reset-offsets`, with `--export`.
//!
//! It plans the change itself, because Kafka's rules differ from those of `kr group reset`: `--all-groups` selects even
//! groups that never read the topic, and one missing partition stops the whole reset.

use std::collections::BTreeMap;

use jiff::Timestamp;
use kr_client::admin::GroupType;
use kr_client::{Client, ErrorCode};
use kr_ops::change::Change;
use kr_ops::group::changeable::{ChangeableGroup, find_changeable_groups};
use kr_ops::group::reset::changes::{self, GroupChange};
use kr_ops::group::reset::commit;
use kr_ops::group::reset::offset_change::OffsetChange;
use kr_ops::group::reset::positions::{
    FileOffsets, ResetScope, Source, Target, requested_positions, restore_saved,
};
use kr_ops::group::topics::TopicChoice;
use kr_ops::report::{Failure, Report};
use kr_text::local_time::parse_time;

use super::output::{GROUP, PARTITION, ScriptTable, TOPIC, aborted};
use super::selection::{selected_groups, topic_choices};
use crate::args::{ChangeArgs, ConfirmArgs};
use crate::change::ChangeRun;
use crate::commands::group::offsets_file;
use crate::error::CliError;
use crate::inputs::files::read_text;
use crate::kafka_scripts::call::{Call, ScriptError};
use crate::kafka_scripts::options::ScriptOptions;

/// Length above which the CSV library of Kafka's tool quotes any text.
const UNQUOTED_MAX: usize = 24;

/// Options of a reset.
struct Reset {
    source: Source,
    topics: Vec<TopicChoice>,
    all_topics: bool,
    groups: Vec<String>,
    /// Number of `--group` options; 0 with `--all-groups`.
    named_groups: usize,
    executes: bool,
    exports: bool,
}

/// Runs `--reset-offsets`.
pub(super) async fn run(call: &mut Call) -> Result<(), ScriptError> {
    let reset = Reset::take(call).await?;
    if !reset.executes && !call.consent.is_dry_run {
        call.context.statement("without --execute, the offsets are not changed");
    }
    // After `kr`, a dry run shows the review that `--execute` asks about. Kafka's own script prints only the table.
    call.context.global.quiet |= call.is_link || reset.executes;

    let client = call.context.client().await?;
    let (mut groups, mut failures) =
        find_changeable_groups(&client, &reset.groups, "reset the offsets of", None).await;
    reset.report_active(call, &client, &mut failures).await?;
    failures.extend(reset.drop_unplanned(call, &mut groups)?);
    let changes = reset.plan(call, &client, groups).await?;

    let mut report = Report { applied: None, failures, items: Vec::new() };
    if !changes.is_empty() {
        let intent = commit::intent("reset the offsets of", Change::SetOffsets, &changes);
        let args = ChangeArgs {
            dry_run: !reset.executes,
            confirm: ConfirmArgs { yes: true },
            ..ChangeArgs::default()
        };
        let reviewed = ChangeRun::review(&mut call.context, intent, args).await?;
        reviewed
            .send(&mut call.context, &mut report, |report, sent| {
                report.items = commit::rows(&changes, sent);
            })
            .await?;
    }

    reset.print(call, report.items)?;
    call.context.print_gaps_and_failures(&report.failures);
    report.failures.into_iter().next().map_or(Ok(()), |first| Err(ScriptError::Reported(first.message)))
}

impl Reset {
    /// Takes the options, and connects.
    async fn take(call: &mut Call) -> Result<Self, ScriptError> {
        let options = &mut call.options;
        let executes = options.flag("execute");
        if executes && call.consent.is_dry_run {
            return Err(CliError::usage("--dry-run and --execute exclude each other").into());
        }
        let exports = options.flag("export");
        let mut all_topics = options.flag("all-topics");
        let mut topics = topic_choices(options)?;
        if all_topics && !topics.is_empty() {
            return Err(options.unsupported("--topic with --all-topics").into());
        }

        let mut source = match options.value("from-file")? {
            Some(path) => Source::File(read_plan(call, &path)?),
            None if topics.is_empty() && !all_topics => {
                return Err(options.missing("--topic or --all-topics").into());
            }
            None => Source::Position(position(options)?),
        };
        if let Source::File(file) = &mut source {
            select_partitions(file, &topics)?;
            topics.clear();
            all_topics = false;
        }

        let named_groups = call.options.count("group");
        let groups = selected_groups(call).await?;
        Ok(Self { source, topics, all_topics, groups, named_groups, executes, exports })
    }

    /// Prints Kafka's message for each group with members. Any other failure ends the reset.
    async fn report_active(
        &self,
        call: &mut Call,
        client: &Client,
        failures: &mut [Failure],
    ) -> Result<(), ScriptError> {
        if let Some(other) =
            failures.iter().find(|failure| failure.code != Some(ErrorCode::NON_EMPTY_GROUP.0))
        {
            return Err(self.abort(call, std::slice::from_ref(other)));
        }

        for failure in failures {
            let group = &failure.target;
            let state = client.describe_group(group).await?.state;
            let text = format!(
                "Error: Assignments can only be reset if the group '{group}' is inactive, but the current state is {state}."
            );
            self.print_message(call, &text)?;
            // The script has no option to wait.
            failure.hint = Some("stop its members first".to_owned());
        }
        Ok(())
    }

    /// Leaves out the groups that get no offsets, and returns a failure for each.
    fn drop_unplanned(
        &self,
        call: &mut Call,
        groups: &mut BTreeMap<String, ChangeableGroup>,
    ) -> Result<Vec<Failure>, ScriptError> {
        let mut failures = Vec::new();
        for (name, group) in std::mem::take(groups) {
            if !self.has_plan_for(&name) {
                self.print_message(call, &format!("Error: No reset plan for group {name} found."))?;
                let message = format!("the file has no offsets of group \"{name}\"");
                failures.push(Failure::new("NO_RESET_PLAN", name, message));
            } else if self.all_topics && group.state.is_none() {
                let message = format!("group \"{name}\" does not exist");
                failures.push(Failure::new("GROUP_ID_NOT_FOUND", name, message));
            } else {
                groups.insert(name, group);
            }
        }
        Ok(failures)
    }

    fn has_plan_for(&self, group: &str) -> bool {
        let Source::File(file) = &self.source else { return true };
        file.contains_key(&Some(group.to_owned())) || (self.named_groups > 0 && file.contains_key(&None))
    }

    /// Plans the new offsets. Fails if any partition cannot be reset.
    async fn plan(
        &self,
        call: &mut Call,
        client: &Client,
        groups: BTreeMap<String, ChangeableGroup>,
    ) -> Result<Vec<GroupChange>, ScriptError> {
        if groups.is_empty() {
            return Ok(Vec::new());
        }
        if let Some((name, _)) = groups.iter().find(|(_, group)| group.group_type == GroupType::Share) {
            let error = CliError::failed(format!("group \"{name}\" is a share group"));
            return Err(error.hint("use `kr group reset`").into());
        }

        let scope = if self.all_topics { ResetScope::CommittedPartitions } else { ResetScope::Choices };
        let (wanted, mut failures) =
            requested_positions(client, &self.source, &self.topics, scope, groups).await?;
        let (mut planned, more) = changes::plan(client, wanted).await;
        failures.extend(more);
        if !failures.is_empty() {
            return Err(self.abort(call, &failures));
        }

        if let Source::File(file) = &self.source {
            restore_saved(client, file, &mut planned).await;
        }
        Ok(planned)
    }

    /// Reports the failures that end the reset before it changes anything.
    fn abort(&self, call: &mut Call, failures: &[Failure]) -> ScriptError {
        call.context.print_gaps_and_failures(failures);
        let message = failures.first().map(|failure| failure.message.clone()).unwrap_or_default();
        if self.exports { ScriptError::Reported(message) } else { aborted(call, message) }
    }

    /// Prints one of Kafka's messages. An export gets none, because `--from-file` could not read it.
    fn print_message(&self, call: &mut Call, text: &str) -> Result<(), ScriptError> {
        if self.exports {
            return Ok(());
        }
        call.print("")?;
        call.print_escaped(text)
    }

    fn print(&self, call: &mut Call, rows: Vec<OffsetChange>) -> Result<(), ScriptError> {
        if self.exports {
            for row in rows {
                // The file of a single group has no column for it.
                let group = if self.named_groups == 1 { String::new() } else { csv_field(&row.group) + "," };
                let line = format!("{group}{},{},{}", csv_field(&row.topic), row.partition, row.new);
                if call.context.io.stdout_is_terminal {
                    call.print_escaped(&line)?
                } else {
                    call.print(&line)?
                }
            }
            return call.print("");
        }

        // A lookup by time gives the end of the log only if no record is that recent.
        let is_by_time = matches!(self.source, Source::Position(Target::BrokerTimestamp(_)));
        for OffsetChange { partition, topic, .. } in
            rows.iter().filter(|row| is_by_time && row.new == row.end)
        {
            let text = format!(
                "Warn: Partition {partition} from topic {topic} is empty. Falling back to latest known offset."
            );
            self.print_message(call, &text)?;
        }

        call.print("")?;
        if self.groups.is_empty() {
            return Ok(());
        }

        // Even a group without rows widens the column.
        let (title, least) = GROUP;
        let width = self.groups.iter().map(|name| name.chars().count()).fold(least, usize::max);
        let columns = [(title, width), TOPIC, PARTITION, ("NEW-OFFSET", 0)];
        let cells =
            |row: OffsetChange| [row.group, row.topic, row.partition.to_string(), row.new.to_string()];
        ScriptTable::new(columns, rows.into_iter().map(cells)).print(call)
    }
}

fn read_plan(call: &mut Call, path: &str) -> Result<FileOffsets, CliError> {
    let text = read_text(path, &mut call.context)?;
    offsets_file::read(&text)
        .map_err(|error| CliError::usage(format!("cannot use the offsets in {path}")).caused_by(error))
}

/// Limits a file to the partitions of `--topic`. Kafka's tool ignores that option here, and also resets the others.
fn select_partitions(file: &mut FileOffsets, topics: &[TopicChoice]) -> Result<(), CliError> {
    if topics.is_empty() {
        return Ok(());
    }

    for offsets in file.values_mut() {
        offsets.retain(|partition, _| topics.iter().any(|choice| choice.includes(partition)));
    }
    if file.values().all(BTreeMap::is_empty) {
        return Err(CliError::failed("the file has no offsets in the partitions that --topic selects"));
    }
    Ok(())
}

/// Takes the option that selects one position for all partitions.
fn position(options: &mut ScriptOptions) -> Result<Target, CliError> {
    if let Some(offset) = options.number("to-offset")? {
        return Ok(Target::Offset(offset.max(0)));
    }
    if let Some(shift) = options.number("shift-by")? {
        return Ok(Target::Shift(shift));
    }

    if let Some(time) = options.value("to-datetime")? {
        // Kafka reads a time without a zone as UTC.
        let with_zone = time.split_once('T').map(|(_, clock)| {
            if clock.contains(['Z', '+', '-']) { time.clone() } else { format!("{time}Z") }
        });
        let expected = "a time such as 2026-01-31T12:00:00.000 after --to-datetime";
        return with_zone.and_then(|time| at_time(&time)).ok_or_else(|| options.missing(expected));
    }
    if let Some(duration) = options.value("by-duration")? {
        let has_unit = duration.trim().parse::<i64>().is_err();
        let target = at_time(&format!("-{duration}")).filter(|_| has_unit);
        return target.ok_or_else(|| options.missing("a duration such as PT1H after --by-duration"));
    }

    Ok(match options.action("to-earliest to-latest to-current")? {
        "to-earliest" => Target::Earliest,
        "to-latest" => Target::Latest,
        _ => Target::Current,
    })
}

fn at_time(text: &str) -> Option<Target> {
    parse_time(text, Timestamp::now()).ok().map(Target::BrokerTimestamp)
}

/// Quotes a name where Kafka's tool does, and after a brace, with which `kr` would take the file for JSON.
fn csv_field(name: &str) -> String {
    let needs_quotes = name.encode_utf16().count() > UNQUOTED_MAX
        || name.contains(|c: char| c <= ',')
        || name.starts_with('{');
    if needs_quotes { format!("\"{}\"", name.replace('"', "\"\"")) } else { name.to_owned() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exported_names_are_quoted_as_by_kafka_and_can_be_read_again() {
        for (group, field) in [
            ("team:a.b_c-d", "team:a.b_c-d"),
            ("a;b;c", "a;b;c"),
            ("x,y", "\"x,y\""),
            (" h i", "\" h i\""),
            ("#1", "\"#1\""),
            ("a\"b", "\"a\"\"b\""),
            ("{g}", "\"{g}\""),
            ("a-group-with-a-very-long-name", "\"a-group-with-a-very-long-name\""),
        ] {
            assert_eq!(csv_field(group), field);
            let read = offsets_file::read(&format!("{field},t,0,5\n\n")).unwrap();
            assert_eq!(Vec::from_iter(read.into_keys()), [Some(group.to_owned())]);
        }
    }
}
