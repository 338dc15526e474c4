//! `kr migrate nightly`: exports ZooKeeper, runs the checks, and reports changes since the last run.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use jiff::Timestamp;
use jiff::civil::DateTime;
use kr_kafka::finding::Severity;
use kr_migrate::checks::{self, Finding};
use kr_migrate::source::dump::Dump;
use serde::Deserialize;

use super::export;
use super::finding::note_skipped;
use super::inputs::InputArgs;
use super::report::{self, CheckResult, Form, Target};
use crate::commands::prelude::*;
use crate::output::severity::severity_cell;
use crate::output::severity::severity_parser;

declare!("migrate nightly", selects: Migration, needs: []);

const HELP: &str = "Each run creates a folder in DIR, named after the time in UTC:
  zookeeper.json.gz  the content of ZooKeeper, as from `kr migrate export`; contains credentials
  check.xml          the checks for a build server, as JUnit
  check.md           the checks for people
  findings.json      the findings, which the next run compares with its own

Old folders are not deleted.

Examples:
  kr migrate nightly --zookeeper zk1:2181,zk2:2181/kafka --properties 'nodes/*/server.properties' --dir /backup/kafka
  kr migrate nightly --zookeeper zk1:2181 --dir /backup/kafka --waivers accepted.toml --fail-on error

Exit code 3 means that a finding has at least the severity of --fail-on, new or not.";

/// Name of the findings file in the folder of a run.
const FINDINGS: &str = "findings.json";
/// Format of the name of that folder.
const RUN_NAME: &str = "%Y-%m-%dT%H%M%SZ";

/// Arguments of `kr migrate nightly`.
#[derive(Debug, Args)]
#[command(after_help = HELP)]
pub struct NightlyArgs {
    #[command(flatten)]
    pub(super) inputs: InputArgs,
    /// Directory for the results of all runs
    #[arg(long, value_name = "DIR")]
    dir: PathBuf,
    /// Exit with code 3 if a finding has at least this severity
    #[arg(long, value_parser = severity_parser(), value_name = "SEVERITY", default_value = "blocker")]
    fail_on: Severity,
}

/// Change of a finding since the last run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
enum FindingStatus {
    New,
    Gone,
    Known,
}

/// A finding of this run or of the last one.
#[derive(Debug, PartialEq, Eq, Serialize, JsonSchema)]
struct FindingChange {
    news: FindingStatus,
    #[serde(flatten)]
    finding: SavedFinding,
}

/// Finding saved for comparison in the next run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
struct SavedFinding {
    /// The check that found it.
    check: String,
    severity: Severity,
    /// Affected object.
    subject: String,
    /// Observed values, without secrets.
    evidence: String,
}

impl From<&Finding> for SavedFinding {
    fn from(finding: &Finding) -> Self {
        Self {
            check: finding.check.id.to_owned(),
            severity: finding.severity(),
            subject: finding.symptom.subject.clone(),
            evidence: finding.symptom.evidence.clone(),
        }
    }
}

impl Item for FindingChange {
    const KIND: &'static str = "kr.migrate.nightly/v1";

    fn write(items: &[Self], page: &mut Page) {
        let table = Table::of_items(
            items.iter().filter(|change| change.news != FindingStatus::Known),
            &[
                ("NEWS", |change| match change.news {
                    FindingStatus::New => Cell::text("new").styled(TextStyle::Warning),
                    FindingStatus::Gone | FindingStatus::Known => Cell::text("gone"),
                }),
                ("CHECK", |change| Cell::text(&change.finding.check)),
                ("SEVERITY", |change| severity_cell(change.finding.severity, Severity::name)),
                ("WHERE", |change| Cell::text(&change.finding.subject)),
                ("SEEN", |change| Cell::text(&change.finding.evidence)),
            ],
        );
        page.table_or(&table, "nothing changed");
        let mut known: BTreeMap<Severity, usize> = BTreeMap::new();
        for change in items.iter().filter(|change| change.news == FindingStatus::Known) {
            *known.entry(change.finding.severity).or_default() += 1;
        }
        if !known.is_empty() {
            let counts = known.iter().rev().map(|(severity, count)| format!("{count} {}", severity.name()));
            page.line(&format!("as before: {}", counts.collect::<Vec<_>>().join(", ")));
        }
    }

    fn name(&self) -> String {
        self.finding.check.clone()
    }
}

published!(FindingChange, "migrate nightly");

/// Runs `kr migrate nightly`.
pub async fn run(args: &NightlyArgs, context: &mut Context) -> Result<Exit, CliError> {
    let mut before = findings_of_last_run(&args.dir)?.unwrap_or_default();
    let inputs = args.inputs.read(context).await?;
    let verdict = inputs.verdict();
    // The findings of a check that did not run are unknown, not gone.
    before.retain(|finding| verdict.skipped.iter().all(|skipped| skipped.check.id != finding.check));
    let folder = args.dir.join(Timestamp::now().strftime(RUN_NAME).to_string());
    let failed = |error| CliError::failed(format!("cannot write to {}", folder.display())).caused_by(error);
    fs::create_dir_all(&folder).map_err(failed)?;
    if let Some((source, _)) = inputs.zookeeper {
        let dump = Dump { taken_ms: Timestamp::now().as_millisecond(), ..source };
        export::write(&dump, &folder.join("zookeeper.json.gz"))?;
    }
    let results = CheckResult::all(checks::all(), &verdict);
    let reports =
        [(Form::Junit, report::junit(&results, args.fail_on)), (Form::Markdown, report::markdown(&results))];
    for (form, text) in reports {
        Target::of(folder.join("check"), form).write(&text)?;
    }
    let now: Vec<SavedFinding> = verdict.open().map(SavedFinding::from).collect();
    // Written last, so that an interrupted run is never used for comparison.
    let text = serde_json::to_string_pretty(&now).map_err(|error| failed(error.into()))?;
    fs::write(folder.join(FINDINGS), text).map_err(failed)?;
    let is_bad = now.iter().any(|finding| finding.severity >= args.fail_on);
    let exit = context.show(&Report::of(changes(&before, now)))?;
    note_skipped(&verdict, context);
    context.status(format!("written to {}", folder.display()));
    Ok(if is_bad { Exit::CONDITION } else { exit })
}

/// Returns the findings of the last completed run.
fn findings_of_last_run(directory: &Path) -> Result<Option<Vec<SavedFinding>>, CliError> {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    let runs =
        entries.filter(|entry| DateTime::strptime(RUN_NAME, entry.file_name().as_encoded_bytes()).is_ok());
    let Some(path) = runs.map(|entry| entry.path().join(FINDINGS)).filter(|path| path.is_file()).max() else {
        return Ok(None);
    };
    let failed = || CliError::failed(format!("cannot read {}", path.display()));
    let bytes = fs::read(&path).map_err(|error| failed().caused_by(error))?;
    serde_json::from_slice(&bytes).map(Some).map_err(|error| failed().caused_by(error))
}

/// Classifies findings as new, gone or unchanged, most severe first. A finding is identified by its check and subject,
/// so its values may change. With a higher severity than before, it is new.
fn changes(before: &[SavedFinding], now: Vec<SavedFinding>) -> Vec<FindingChange> {
    let is_same =
        |one: &SavedFinding, other: &SavedFinding| one.check == other.check && one.subject == other.subject;
    let is_in =
        |list: &[SavedFinding], finding: &SavedFinding| list.iter().any(|other| is_same(finding, other));
    let gone = before.iter().filter(|finding| !is_in(&now, finding)).cloned();
    let gone: Vec<FindingChange> =
        gone.map(|finding| FindingChange { news: FindingStatus::Gone, finding }).collect();
    let found = now.into_iter().map(|finding| {
        let is_known =
            before.iter().any(|other| is_same(&finding, other) && other.severity >= finding.severity);
        let news = if is_known { FindingStatus::Known } else { FindingStatus::New };
        FindingChange { news, finding }
    });
    let mut changes: Vec<FindingChange> = found.chain(gone).collect();
    // A finding that has become less severe since the last run keeps its place once.
    let highest = |finding: &SavedFinding| {
        let earlier = before.iter().filter(|other| is_same(finding, other)).map(|other| other.severity);
        earlier.fold(finding.severity, Ord::max)
    };
    changes.sort_by_key(|change| (change.news, std::cmp::Reverse(highest(&change.finding))));
    changes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finding_is_identified_by_check_and_subject() {
        let finding = |check: &str, subject: &str, evidence: &str| SavedFinding {
            check: check.to_owned(),
            severity: Severity::Warning,
            subject: subject.to_owned(),
            evidence: evidence.to_owned(),
        };
        let before = [finding("T05", "orders", "2 of 3"), finding("T05", "clicks", "2 of 3")];
        let now = vec![finding("T05", "orders", "1 of 3"), finding("T06", "clicks", "")];
        let changes = changes(&before, now);
        let news: Vec<_> =
            changes.iter().map(|change| (change.news, change.finding.check.as_str())).collect();
        assert_eq!(
            news,
            [(FindingStatus::New, "T06"), (FindingStatus::Gone, "T05"), (FindingStatus::Known, "T05")]
        );
        assert_eq!(changes[2].finding.evidence, "1 of 3");
    }

    #[test]
    fn only_a_higher_severity_is_news() {
        let news = |before, now| {
            let finding = |severity| SavedFinding {
                check: "V01".to_owned(),
                severity,
                subject: String::new(),
                evidence: String::new(),
            };
            Vec::from_iter(changes(&[finding(before)], vec![finding(now)]).iter().map(|change| change.news))
        };
        assert_eq!(news(Severity::Warning, Severity::Blocker), [FindingStatus::New]);
        assert_eq!(news(Severity::Blocker, Severity::Warning), [FindingStatus::Known]);
    }

    #[test]
    fn folder_with_another_name_is_no_run() {
        let directory = tempfile::tempdir().unwrap();
        for (name, text) in [("2020-01-01T000000Z", "[]"), ("baseline", "damaged")] {
            fs::create_dir(directory.path().join(name)).unwrap();
            fs::write(directory.path().join(name).join(FINDINGS), text).unwrap();
        }
        assert_eq!(findings_of_last_run(directory.path()).unwrap(), Some(Vec::new()));
    }
}
