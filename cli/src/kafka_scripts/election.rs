//! `kafka-leader-election`: elects preferred leaders, or leaders that are not in sync.

use super::call::{Call, ScriptError, words};
use super::options::ScriptOptions;
use crate::commands::partition::elect::{ElectionOutcome, ElectionRow};
use crate::error::CliError;

pub(super) const OPTIONS: &str = "bootstrap-server= command-config= admin.config= election-type= topic= partition= \
    all-topic-partitions path-to-json-file= yes y dry-run";

/// Runs `kafka-leader-election`.
pub(super) async fn run(call: &mut Call) -> Result<(), ScriptError> {
    let options = &mut call.options;
    options.rename("admin.config", "command-config");
    let election = options.required("election-type")?.to_uppercase();
    let election_option = match election.as_str() {
        "PREFERRED" => "--preferred",
        "UNCLEAN" => "--unclean",
        _ => return Err(options.missing("preferred or unclean after --election-type").into()),
    };
    let selection = selection(options)?;
    call.connect().await?;

    let mut line = vec!["partition", "leaders", "elect", election_option];
    line.extend(words(&selection));
    let report = call.change_report::<ElectionRow>(&line).await?;

    for (outcome, text) in [
        (ElectionOutcome::Elected, format!("Successfully completed leader election ({election})")),
        (ElectionOutcome::Unchanged, "Valid replica already elected".to_owned()),
    ] {
        let rows = report.items.iter().filter(|row| row.outcome == outcome);
        let names: Vec<String> = rows.map(|row| format!("{}-{}", row.topic, row.partition)).collect();
        if !names.is_empty() {
            call.print_escaped(&format!("{text} for partitions {}", names.join(", ")))?;
        }
    }
    if report.failures.is_empty() {
        return Ok(());
    }

    for error in &report.failures {
        call.print_escaped(&format!(
            "Error completing leader election ({election}) for partition: {}: {}",
            error.target, error.message
        ))?;
    }
    Err(CliError::failed(format!("{} replica(s) could not be elected", report.failures.len())).into())
}

/// Takes the options that select the partitions, and returns them as arguments of `kr`.
fn selection(options: &mut ScriptOptions) -> Result<Vec<String>, CliError> {
    let selects_all = options.flag("all-topic-partitions");
    match (options.value("topic")?, options.value("path-to-json-file")?, selects_all) {
        (Some(topic), None, false) => {
            let partition = options.number("partition")?.filter(|number| *number >= 0);
            let partition = partition.ok_or_else(|| options.missing("--partition NUMBER with --topic"))?;
            Ok(vec!["--".to_owned(), format!("{topic}-{partition}")])
        }
        (None, Some(file), false) => Ok(vec![format!("--file={file}")]),
        (None, None, true) => Ok(vec!["--all".to_owned()]),
        _ => Err(options.missing("exactly one of --topic, --path-to-json-file, --all-topic-partitions")),
    }
}
