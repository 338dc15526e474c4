//! `kr migrate verify`: compares the metadata in ZooKeeper, the metadata log and the brokers.

use std::collections::{BTreeMap, BTreeSet};

use kr_migrate::model::Model;
use kr_migrate::prepared::Reach;
use kr_migrate::secrets::Mask;
use kr_migrate::source::log_facts::{LogFacts, Migration};
use kr_migrate::verify::{self, Comparison, Cut, VerifyError};
use kr_text::list::first_lines;
use kr_text::shell::operand;

use super::folder::FolderArg;
use super::inputs::InputArgs;
use super::metadata::MetadataArgs;
use super::nodes;
use super::source::{SourceArgs, TargetArgs};
use crate::commands::prelude::*;
use crate::output::answer::{Answer, Block, sentence};

declare!("migrate verify", selects: Migration, needs: []);

const EXAMPLES: &str = "Examples:
  kr migrate verify migration
  kr migrate verify --zookeeper zk1:2181/kafka --controllers c1:9093,c2:9093 -b b1:9092
  kr migrate verify --zk-config /etc/kafka/server.properties --controllers c1:9093 -o json
  kr migrate verify --zk-dump after.json.gz --metadata-dir /backup/c1/__cluster_metadata-0

A difference in ZooKeeper is a change that dual write has lost. Restart the active controller to repair it.

ZooKeeper stores in /migration the last offset that it contains; the metadata log is compared up to that offset.
With -b, the answers of the brokers are compared with the end of the log as well. This includes the value that each
broker uses for a cluster default, such as the retention.
Exit code 0 means that all sides are equal, 1 that some parts could not be compared, 3 that there are differences.";

/// Number of comparisons before a difference is reported, because the controller writes a change in several steps.
const TRIES: usize = 3;
/// Maximum number of differences in a table. JSON output contains all of them.
const SHOWN: usize = 50;
/// Maximum number of differences that an answer or the summary for a gate names.
const SUMMARIZED: usize = 5;

/// Remedy for dynamic configs that a broker does not use.
const NOT_APPLIED: &str = "a broker does not use its dynamic configs or the cluster defaults, such as the retention: find \
    \"could not be applied\" in its log, correct the config that it rejects, and restart it";

/// Arguments of `kr migrate verify`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
#[command(group = super::zookeeper::connection_options())]
pub struct VerifyArgs {
    #[command(flatten)]
    folder: FolderArg,
    #[command(flatten)]
    source: SourceArgs,
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    metadata: MetadataArgs,
}

impl VerifyArgs {
    /// Like [`InputArgs::resolve_folder`].
    pub(super) fn resolve_folder(&mut self, context: &mut Context) -> Result<(), CliError> {
        if let Some(options) = self.folder.resolve(Reach::Cluster, context)? {
            InputArgs { source: self.source, target: self.target, metadata: self.metadata, .. } =
                options.inputs;
        }
        Ok(())
    }
}

/// Result of the comparison.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
enum Verdict {
    /// Both sides are equal.
    Equal,
    /// There is at least one difference.
    Different,
    /// No differences were found, but some parts could not be compared.
    Incomplete,
}

/// Difference between ZooKeeper and the metadata log.
#[derive(Debug, Serialize, JsonSchema)]
struct Difference {
    /// Kind of object: topic, partition, broker config, ...
    kind: &'static str,
    /// Name of the object.
    name: String,
    /// Name of the field; empty if the whole object is missing on one side.
    field: String,
    /// Value in ZooKeeper; null if missing. Secrets are replaced by fingerprints.
    zookeeper: Option<String>,
    /// Value in the metadata log.
    kraft: Option<String>,
}

/// Difference between the brokers and the metadata log.
#[derive(Debug, Serialize, JsonSchema)]
struct BrokerDifference {
    /// Kind of object: topic, partition, topic config, ...
    kind: &'static str,
    /// Name of the object.
    name: String,
    /// Name of the field.
    field: String,
    /// Value that brokers report; null if missing.
    brokers: Option<String>,
    /// Value in the metadata log.
    kraft: Option<String>,
}

/// A comparison of ZooKeeper, the metadata log and the brokers.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct Verification {
    /// Result of the comparison.
    verdict: Verdict,
    /// Last offset that was written to ZooKeeper, from /migration.
    offset: i64,
    /// Its epoch.
    epoch: i32,
    /// Number of offsets that the log has after that offset.
    behind: i64,
    /// Last ZooKeeper transaction that was read.
    zxid: i64,
    /// Number of objects that were compared, by kind.
    compared: BTreeMap<&'static str, usize>,
    /// Differences between ZooKeeper and the metadata log.
    differences: Vec<Difference>,
    /// Differences between brokers and the metadata log.
    broker_differences: Vec<BrokerDifference>,
    /// Parts that could not be compared.
    not_compared: Vec<String>,
    /// Way to repair the differences between ZooKeeper and the metadata log; null when there are none.
    remedy: Option<&'static str>,
    /// Way to repair differences in the configs of brokers; null when there are none.
    broker_remedy: Option<&'static str>,
}

impl Item for Verification {
    const KIND: &'static str = "kr.migrate.verify/v1";

    fn write(items: &[Self], page: &mut Page) {
        for item in items {
            page.line(&item.result());
            table("ZOOKEEPER", &item.zookeeper_rows().collect::<Vec<_>>(), page);
            table("BROKERS", &item.broker_rows().collect::<Vec<_>>(), page);
            item.not_compared.iter().for_each(|part| page.line(&format!("not compared: {part}")));
        }
    }

    fn name(&self) -> String {
        "verify".to_owned()
    }
}

published!(Verification, "migrate verify");

/// Type, name, field, value in the other source, value in the log.
type FieldDifference<'a> = (&'static str, &'a String, &'a String, &'a Option<String>, &'a Option<String>);

fn describe((kind, name, field, other, kraft): FieldDifference<'_>, side: &str) -> String {
    let [other, kraft] = [other, kraft].map(|value| value.as_deref().unwrap_or("missing"));
    let object = format!("{kind} {name} {field}");
    format!("{} is {other} {side} and {kraft} in the metadata log", object.trim_end())
}

fn table(other: &'static str, rows: &[FieldDifference<'_>], page: &mut Page) {
    if rows.is_empty() {
        return;
    }
    let (shown, more) = first_lines(rows, SHOWN);
    let table = Table::of_items(
        shown,
        &[
            ("KIND", |(kind, ..)| Cell::text(kind)),
            ("NAME", |(_, name, ..)| Cell::text(name)),
            ("WHAT", |(_, _, field, ..)| Cell::text_or_dash(Some(field).filter(|field| !field.is_empty()))),
            (other, |(_, _, _, there, _)| Cell::text_or_dash(there.as_deref())),
            ("METADATA LOG", |(.., kraft)| Cell::text_or_dash(kraft.as_deref())),
        ],
    );
    page.gap();
    page.table(&table);
    if let Some(more) = more {
        page.line(&format!("{more}; show them with -o json"));
    }
}

/// Returns the block for the differences of one side, if it has any.
fn difference_block(
    side: &str,
    rows: &[FieldDifference<'_>],
    remedy: Option<&str>,
    is_detailed: bool,
) -> Option<Block> {
    if rows.is_empty() {
        return None;
    }

    let title = format!("{} {side}:", counted(rows.len(), "difference"));
    let mut block = Block::new("Error", TextStyle::Bad, &title, None);
    let (shown, more) = first_lines(rows, if is_detailed { rows.len() } else { SUMMARIZED });
    shown.iter().for_each(|row| block.push_text(format!("- {}", describe(*row, side))));
    if let Some(more) = more {
        block.push_text(format!("- {more}; show them with -v"));
    }
    remedy.iter().for_each(|remedy| block.push_sentence(remedy));
    Some(block)
}

impl Verification {
    fn answer(&self, has_brokers: bool, is_detailed: bool) -> Answer {
        let sides = if has_brokers {
            "ZooKeeper, the metadata log and the brokers"
        } else {
            "ZooKeeper and the metadata log"
        };
        let mut answer = match self.verdict {
            Verdict::Equal => Answer::new(TextStyle::Good, format!("{sides} are equal.")),
            Verdict::Different => Answer::new(TextStyle::Bad, format!("{} between {sides}.", self.result())),
            Verdict::Incomplete => Answer::new(TextStyle::Warning, sentence(&self.result())),
        };

        let described = |(kind, count): (&&str, &usize)| {
            if kind.ends_with('s') { format!("{count} {kind}") } else { counted(*count, kind) }
        };
        let compared: Vec<_> = self.compared.iter().map(described).collect();
        if !compared.is_empty() {
            answer.facts.push(("Compared", compared.join(", ")));
        }
        if is_detailed {
            let Self { offset, epoch, zxid, behind, .. } = self;
            answer.facts.push(("As of", format!("offset {offset} of epoch {epoch}, zxid 0x{zxid:x}")));
            answer.facts.push(("Log ends", format!("{} later", counted(*behind, "offset"))));
        }

        let in_zookeeper: Vec<_> = self.zookeeper_rows().collect();
        answer.blocks.extend(difference_block("in ZooKeeper", &in_zookeeper, self.remedy, is_detailed));
        let on_brokers: Vec<_> = self.broker_rows().collect();
        answer.blocks.extend(difference_block(
            "on the brokers",
            &on_brokers,
            self.broker_remedy,
            is_detailed,
        ));

        answer.not_checked.clone_from(&self.not_compared);
        if !has_brokers {
            answer.not_checked.push("the running brokers (add -b HOST:PORT)".to_owned());
        }
        answer
    }

    /// Returns true if everything was compared and is equal.
    pub(super) fn is_equal(&self) -> bool {
        self.verdict == Verdict::Equal
    }

    /// Returns one line with the result, the first differences, their remedies and the parts that were not compared.
    pub(super) fn summary(&self) -> String {
        let in_zookeeper = self.zookeeper_rows().map(|row| describe(row, "in ZooKeeper"));
        let on_brokers = self.broker_rows().map(|row| describe(row, "on the brokers"));
        let mut parts: Vec<String> = in_zookeeper.chain(on_brokers).take(SUMMARIZED + 1).collect();
        if let Some(beyond) = parts.get_mut(SUMMARIZED) {
            "`kr migrate verify` lists the others".clone_into(beyond);
        }
        parts.extend([self.remedy, self.broker_remedy].into_iter().flatten().map(str::to_owned));
        if self.verdict == Verdict::Incomplete {
            parts.extend(self.not_compared.iter().cloned());
        }
        if parts.is_empty() { self.result() } else { format!("{}: {}", self.result(), parts.join("; ")) }
    }

    fn zookeeper_rows(&self) -> impl Iterator<Item = FieldDifference<'_>> {
        self.differences.iter().map(|row| (row.kind, &row.name, &row.field, &row.zookeeper, &row.kraft))
    }

    fn broker_rows(&self) -> impl Iterator<Item = FieldDifference<'_>> {
        self.broker_differences.iter().map(|row| (row.kind, &row.name, &row.field, &row.brokers, &row.kraft))
    }

    fn result(&self) -> String {
        match (self.verdict, self.differences.len() + self.broker_differences.len()) {
            (Verdict::Equal, _) => "all sides are equal".to_owned(),
            (Verdict::Different, count) => counted(count, "difference"),
            (Verdict::Incomplete, _) => {
                "no differences found, but some parts could not be compared".to_owned()
            }
        }
    }
}

/// Result of a comparison.
struct ComparisonState {
    comparison: Comparison,
    cut: Cut,
    behind: i64,
    zxid: i64,
    /// True if ZooKeeper no longer receives changes.
    is_final: bool,
}

/// Both sides of the comparison.
pub(super) struct ComparisonArgs<'a> {
    pub(super) source: &'a SourceArgs,
    pub(super) target: &'a TargetArgs,
    pub(super) metadata: &'a MetadataArgs,
    /// False to leave out the brokers, even if the command line names them.
    pub(super) with_brokers: bool,
}

/// Runs `kr migrate verify`.
pub async fn run(args: &VerifyArgs, context: &mut Context) -> Result<Exit, CliError> {
    let VerifyArgs { source, target, metadata, .. } = args;
    let verification =
        verify(&ComparisonArgs { source, target, metadata, with_brokers: true }, context).await?;
    let verdict = verification.verdict;

    let mut answer = verification.answer(nodes::is_named(context), context.wants_details());
    answer.next = if verification.remedy.or(verification.broker_remedy).is_some() {
        Some("repair the differences, then run this command again".to_owned())
    } else {
        let folder = args.folder.path.as_ref();
        folder.map(|folder| format!("`kr migrate status {}`", operand(&folder.to_string_lossy())))
    };

    let exit = context.show_answer(&Report::of(vec![verification]), &answer)?;
    Ok(match verdict {
        Verdict::Equal => exit,
        Verdict::Incomplete => Exit::FAILED,
        Verdict::Different => Exit::CONDITION,
    })
}

/// Compares all sources. Differences between live sources are compared again.
pub(super) async fn verify(
    sides: &ComparisonArgs<'_>,
    context: &mut Context,
) -> Result<Verification, CliError> {
    let mask = Mask::default();
    let mut state = compare(sides, &mask, context).await?;
    let is_live = sides.metadata.is_live() && (sides.source.is_live() || nodes::is_named(context));
    for _ in 1..if is_live { TRIES } else { 1 } {
        if state.comparison.differences.is_empty() && state.comparison.brokers.is_empty() {
            break;
        }
        // Only differences that remain are errors; others were changes in progress.
        let before = state.comparison;
        state = compare(sides, &mask, context).await?;
        state.comparison.differences =
            keep_known_differences(before.differences, state.comparison.differences);
        state.comparison.brokers = keep_known_differences(before.brokers, state.comparison.brokers);
    }
    Ok(verification(state))
}

/// Returns the differences that already existed before, even if the values have changed.
fn keep_known_differences(
    before: BTreeSet<verify::Difference>,
    now: BTreeSet<verify::Difference>,
) -> BTreeSet<verify::Difference> {
    let before: BTreeSet<_> =
        before.into_iter().map(|difference| (difference.kind, difference.name, difference.field)).collect();
    let was_there = |difference: &verify::Difference| {
        before.contains(&(difference.kind, difference.name.clone(), difference.field.clone()))
    };
    now.into_iter().filter(was_there).collect()
}

/// Compares ZooKeeper with the metadata log at the last offset that was written to ZooKeeper. If the command line names
/// brokers, also compares them with the end of the log. Reasons why the result is incomplete go to `comparison.open`.
async fn compare(
    sides: &ComparisonArgs<'_>,
    mask: &Mask,
    context: &mut Context,
) -> Result<ComparisonState, CliError> {
    let settings = sides.target.settings(sides.source, context)?;
    // Read ZooKeeper first. The log only grows, so it then contains the required offset.
    let source = sides.source.tree(context).await?;
    let model = Model::read(&source.tree);
    let cut = verify::cut(&model).map_err(failed)?;
    let log = sides.metadata.read(Some(cut.offset + 1), context).await?;

    let mut comparison = verify::verify(&model, &log, &settings, mask).map_err(failed)?;
    comparison
        .open
        .extend(source.tree.unreadable().iter().map(|path| format!("no permission to read {path}")));
    if !source.is_consistent {
        comparison
            .open
            .push("ZooKeeper changed during the read, so the result may be inconsistent".to_owned());
    }

    let behind = log.end - (cut.offset + 1);
    let is_final = LogFacts::of(&log).committed() == Some(Migration::Post);
    if is_final {
        comparison.open.push(format!(
            "the migration is finalized: ZooKeeper does not contain the changes of the last {behind} offsets"
        ));
    }

    let kraft_cluster_id = sides.metadata.cluster_id(context).await?;
    comparison.with_cluster(&model, kraft_cluster_id.as_deref());
    if sides.with_brokers && nodes::is_named(context) {
        let client = context.client().await?;
        let reported = verify::request_broker_metadata(&client).await?;
        let latest_image = log.image_at(log.end).map_err(|error| failed(error.into()))?;
        comparison.with_brokers(&reported, &latest_image, kraft_cluster_id.as_deref());
    }
    Ok(ComparisonState { comparison, cut, behind, zxid: source.zxid, is_final })
}

fn failed(error: VerifyError) -> CliError {
    let hint = match &error {
        VerifyError::NoCut { .. } => {
            "the copy starts after the last broker restarts in migration mode; see `kr migrate dry-run`"
        }
        VerifyError::Outside { .. } => "check whether these controllers belong to this cluster",
        VerifyError::OtherLog { .. } => {
            "stop these controllers if they belong to a new migration attempt: /migration is left over from an old one, and they may delete everything in ZooKeeper"
        }
        VerifyError::Replay(_) => "check whether the log is complete",
    };
    CliError::failed("cannot compare ZooKeeper with the metadata log").caused_by(error).hint(hint)
}

/// Converts a comparison to its output, with a verdict and remedies.
fn verification(state: ComparisonState) -> Verification {
    let Comparison { differences, brokers, open, compared } = state.comparison;
    let verdict = if !differences.is_empty() || !brokers.is_empty() {
        Verdict::Different
    } else if open.is_empty() {
        Verdict::Equal
    } else {
        Verdict::Incomplete
    };

    let of_zookeeper = |verify::Difference { kind, name, field, other, kraft }| Difference {
        kind,
        name,
        field,
        zookeeper: other,
        kraft,
    };
    let of_brokers = |verify::Difference { kind, name, field, other, kraft }| BrokerDifference {
        kind,
        name,
        field,
        brokers: other,
        kraft,
    };

    let remedy = (!differences.is_empty() && !state.is_final).then_some(verify::REPAIR);
    let broker_remedy = brokers.iter().any(|row| row.kind == "broker config").then_some(NOT_APPLIED);
    Verification {
        remedy,
        broker_remedy,
        verdict,
        offset: state.cut.offset.0,
        epoch: state.cut.epoch.0,
        behind: state.behind,
        zxid: state.zxid,
        compared,
        differences: differences.into_iter().map(of_zookeeper).collect(),
        broker_differences: brokers.into_iter().map(of_brokers).collect(),
        not_compared: open,
    }
}
