//! `kr broker can-stop`: checks whether brokers or controllers can be stopped now. Changes nothing.
//!
//! [`kr_ops::cluster::stop_evidence`] reads the state, and [`StopEffect`] has the rules.
//! If anything is unknown, the answer is never yes.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kr_health::Data;
use kr_health::StopEffect;
use kr_ops::cluster::stop_evidence::Evidence;
use kr_text::duration::parse_duration;
use kr_text::list::{comma_separated, enumeration, first_lines};
use kr_wire::ids::{NodeId, PartitionId};
use tokio::time::Instant;

use crate::commands::prelude::*;
use crate::context::warnings::hint_at_missing_rights;

declare!("broker can-stop", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr broker can-stop 2
  kr broker can-stop 1 4 7
  kr broker can-stop 2 --wait 10m";

/// Time between two checks of `--wait`.
const INTERVAL: Duration = Duration::from_secs(1);
/// Number of rows below the answer. More partitions are summed up by topic.
const ROWS_MAX: usize = 10;

/// Arguments of `kr broker can-stop`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct CanStopArgs {
    /// Ids of the brokers or controllers that would be stopped together
    #[arg(value_name = "BROKER", required = true, value_delimiter = ',', value_parser = clap::value_parser!(i32).range(0..))]
    #[arg(add = Names::NODES, add = Dash::PipedNames)]
    nodes: Vec<i32>,
    /// Repeat the check until the answer is yes, at most for this time
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    wait: Option<Duration>,
    /// Accept outages of partitions and quorums that have no replica to spare even though all are in sync
    #[arg(long)]
    allow_unavoidable: bool,
}

/// Answer for nodes that are stopped together.
#[derive(Debug, Serialize, JsonSchema)]
struct StopVerdict {
    nodes: Vec<i32>,
    /// Null if no obstacle was found, but not everything could be read.
    can_stop: Option<bool>,
    /// Partitions that would be offline or reject writes with acks=all.
    partitions: Vec<AffectedPartition>,
    /// Null unless the metadata quorum would lose its majority.
    quorum: Option<Shortage>,
    /// Other nodes that these partitions or the quorum lack already.
    missing_nodes: Vec<MissingNode>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct MissingNode {
    node: i32,
    /// `down` for a broker that is fenced or not listed, `silent` for one that does not confirm its state, `out-of-sync`
    /// for a working broker, `copying` if a reassignment adds its replica, and
    /// `lost-voter` for a controller that does not follow the quorum.
    state: &'static str,
}

/// States of missing nodes, with the noun and the words for one and for several.
const STATES: [(&str, &str, [&str; 2]); 5] = [
    ("down", "broker", ["is already down", "are already down"]),
    ("silent", "broker", ["does not answer", "do not answer"]),
    ("out-of-sync", "broker", ["is out of sync", "are out of sync"]),
    ("copying", "broker", ["is still copying for a reassignment", "are still copying for reassignments"]),
    ("lost-voter", "controller", ["does not follow the quorum", "do not follow the quorum"]),
];

#[derive(Debug, Serialize, JsonSchema)]
struct AffectedPartition {
    topic: String,
    partition: i32,
    /// `offline` or `under-min-isr`.
    effect: &'static str,
    replicas: Vec<i32>,
    #[serde(flatten)]
    shortage: Shortage,
}

/// Lack of replicas after the stop.
#[derive(Debug, Serialize, JsonSchema)]
struct Shortage {
    /// In-sync replicas or healthy voters that would remain.
    remaining: Vec<i32>,
    /// Number that writes need: min.insync.replicas (1 if unknown), or the majority of the voters.
    required: usize,
    /// True if no replica can be spared even though all are in sync.
    unavoidable: bool,
}

fn ids<'a>(nodes: impl IntoIterator<Item = &'a NodeId>) -> Vec<i32> {
    nodes.into_iter().map(|id| id.0).collect()
}

impl From<StopEffect> for Shortage {
    fn from(effect: StopEffect) -> Self {
        Self {
            remaining: ids(&effect.remaining),
            required: effect.required,
            unavoidable: effect.is_unavoidable,
        }
    }
}

/// Returns the other nodes that the affected partitions lack, and the lost voters if the quorum is affected.
fn missing_nodes(
    evidence: &Evidence,
    stopped: &BTreeSet<NodeId>,
    partitions: &[AffectedPartition],
    affects_quorum: bool,
) -> Vec<MissingNode> {
    let quorum = evidence.quorum.iter().filter(|_| affects_quorum);
    let mut states =
        BTreeMap::from_iter(quorum.flat_map(|quorum| &quorum.margin.lost).map(|id| (*id, "lost-voter")));
    for partition in partitions {
        let adding = evidence.reassignments.adding(&partition.topic, PartitionId(partition.partition));
        let lacking = partition.replicas.iter().filter(|id| !partition.shortage.remaining.contains(id));
        states.extend(lacking.copied().map(NodeId).map(|id| match evidence.in_service.contains(&id) {
            false => (id, "down"),
            true if !evidence.working.contains(&id) => (id, "silent"),
            true if adding.contains(&id) => (id, "copying"),
            true => (id, "out-of-sync"),
        }));
    }

    let others = states.into_iter().filter(|(id, _)| !stopped.contains(id));
    others.map(|(id, state)| MissingNode { node: id.0, state }).collect()
}

impl StopVerdict {
    fn of(evidence: &Evidence, stopped: &BTreeSet<NodeId>, allows_unavoidable: bool) -> Self {
        let partitions = evidence.partitions.iter().filter_map(|(name, partition)| {
            let min_isr = evidence.min_isr.get(&*name.topic).copied();
            let effect = StopEffect::on_partition(&partition.replicas, &partition.isr, min_isr, stopped)?;
            Some(AffectedPartition {
                topic: name.topic.to_string(),
                partition: name.partition.0,
                effect: if effect.remaining.is_empty() { "offline" } else { "under-min-isr" },
                replicas: ids(&partition.replicas),
                shortage: effect.into(),
            })
        });
        let quorum = evidence.quorum.as_ref().and_then(|quorum| {
            let voters: Vec<NodeId> = quorum.status.voters.iter().map(|voter| voter.id).collect();
            StopEffect::on_quorum(&voters, &quorum.margin, stopped).map(Shortage::from)
        });
        let partitions: Vec<AffectedPartition> = partitions.collect();
        let missing_nodes = missing_nodes(evidence, stopped, &partitions, quorum.is_some());

        let verdict = Self { nodes: ids(stopped), can_stop: None, partitions, quorum, missing_nodes };
        let is_blocked = verdict.shortages().any(|shortage| !(shortage.unavoidable && allows_unavoidable));
        Self { can_stop: (is_blocked || evidence.gaps.is_empty()).then_some(!is_blocked), ..verdict }
    }

    fn shortages(&self) -> impl Iterator<Item = &Shortage> {
        self.partitions.iter().map(|partition| &partition.shortage).chain(&self.quorum)
    }

    /// Names the missing nodes, as in `broker 2 is already down; `.
    fn causes(&self) -> String {
        let cause = |(state, noun, [one, several]): (&str, &str, [&str; 2])| {
            let nodes = self.missing_nodes.iter().filter(|missing| missing.state == state);
            match Vec::from_iter(nodes.map(|missing| missing.node))[..] {
                [] => String::new(),
                [node] => format!("{noun} {node} {one}; "),
                ref nodes => format!("{noun}s {} {several}; ", enumeration(nodes)),
            }
        };
        STATES.map(cause).concat()
    }

    /// Returns the affected partitions, those of one topic with the same effect and minimum together.
    fn by_topic(&self) -> Vec<Vec<&AffectedPartition>> {
        let mut rows: BTreeMap<_, Vec<&AffectedPartition>> = BTreeMap::new();
        for partition in &self.partitions {
            rows.entry((partition.effect, &partition.topic, partition.shortage.required))
                .or_default()
                .push(partition);
        }
        rows.into_values().collect()
    }

    /// Describes the answer, its causes and the effects in one line.
    fn summary(&self) -> String {
        let nodes = format!("{} {}", if self.nodes.len() == 1 { "node" } else { "nodes" }, self.name());
        let mut effects = Vec::new();
        for (effect, words) in [("offline", "be offline"), ("under-min-isr", "reject writes with acks=all")] {
            let count = self.partitions.iter().filter(|partition| partition.effect == effect).count();
            effects.extend((count > 0).then(|| format!("{} would {words}", counted(count, "partition"))));
        }
        effects.extend(self.quorum.as_ref().map(|Shortage { remaining, required, .. }| {
            format!(
                "the quorum would have {} but needs {required}",
                counted(remaining.len(), "healthy voter")
            )
        }));
        match (self.can_stop, effects.join("; ")) {
            (Some(true), effects) if effects.is_empty() => format!("yes: {nodes} can be stopped"),
            (Some(true), effects) => format!("yes: {nodes} can be stopped, although {effects}"),
            (Some(false), effects) => format!("no: {}without {nodes}, {effects}", self.causes()),
            (None, _) => format!("unknown: cannot confirm that {nodes} can be stopped"),
        }
    }
}

impl Item for StopVerdict {
    const KIND: &'static str = "kr.broker.can-stop/v1";

    fn write(items: &[Self], page: &mut Page) {
        for verdict in items {
            page.line(&verdict.summary());
            if verdict.partitions.is_empty() {
                continue;
            }

            page.gap();
            if page.shows_all() || verdict.partitions.len() <= ROWS_MAX {
                page.table(&Table::of_items(
                    &verdict.partitions,
                    &[
                        ("TOPIC", |row| Cell::text(&row.topic)),
                        ("PARTITION", |row| Cell::number(row.partition)),
                        ("REPLICAS", |row| Cell::text(comma_separated(&row.replicas))),
                        ("ISR AFTER", |row| Cell::text(comma_separated(&row.shortage.remaining))),
                        ("MIN ISR", |row| Cell::number(row.shortage.required)),
                        ("EFFECT", |row| Cell::text(row.effect).styled(TextStyle::Bad)),
                    ],
                ));
                continue;
            }
            let topics = verdict.by_topic();
            let (shown, more) = first_lines(&topics, ROWS_MAX);
            page.table(&Table::of_items(
                shown,
                &[
                    ("TOPIC", |rows| Cell::text(&rows[0].topic)),
                    ("PARTITIONS", |rows| Cell::number(rows.len())),
                    ("MIN ISR", |rows| Cell::number(rows[0].shortage.required)),
                    ("EFFECT", |rows| Cell::text(rows[0].effect).styled(TextStyle::Bad)),
                ],
            ));
            page.line(&format!(
                "{}`-o wide` lists each partition",
                more.map(|more| more + "; ").unwrap_or_default()
            ));
        }
    }

    fn name(&self) -> String {
        comma_separated(&self.nodes)
    }
}

published!(StopVerdict, "broker can-stop");

/// Runs `kr broker can-stop`.
pub async fn run(args: &CanStopArgs, context: &mut Context) -> Result<Exit, CliError> {
    let began = Instant::now();
    let has_time = || args.wait.is_some_and(|wait| began.elapsed() + INTERVAL <= wait);
    loop {
        context.start_poll();
        context.refresh_brokers().await;
        let obstacle = match check(args, context).await {
            Err(error) if error.kind == Kind::Unreachable && has_time() => error.message,
            Err(error) => return Err(error),
            Ok((verdict, gaps)) => {
                let is_unavoidable =
                    !args.allow_unavoidable && verdict.shortages().any(|lack| lack.unavoidable);
                let is_lasting = is_unavoidable || gaps.iter().any(|gap| gap.kind == Kind::Denied);
                if verdict.can_stop == Some(true) || is_lasting || !has_time() {
                    return finish(verdict, gaps, is_unavoidable, context);
                }
                gaps.into_iter().next().map_or_else(|| verdict.summary(), |gap| gap.message)
            }
        };
        context.status(format!("waiting; {obstacle}"));
        tokio::time::sleep(INTERVAL).await;
    }
}

async fn check(args: &CanStopArgs, context: &mut Context) -> Result<(StopVerdict, Vec<Failure>), CliError> {
    let stopped: BTreeSet<NodeId> = args.nodes.iter().copied().map(NodeId).collect();
    let evidence = Evidence::gather(&context.client().await?, &stopped).await?;
    // A mistyped id has no replicas, and would be safe to stop.
    if evidence.gaps.is_empty()
        && let Some(id) = stopped.difference(&evidence.nodes).next()
    {
        let error = CliError::failed(format!("the cluster has no broker or controller {id}"));
        return Err(error.hint("list the nodes with `kr broker list` and `kr controller list`"));
    }
    Ok((StopVerdict::of(&evidence, &stopped, args.allow_unavoidable), evidence.gaps))
}

/// Returns the data that a denial concerns. Apart from the list of topics and the quorum, only configs of topics are read.
fn denied_data(denial: &Failure) -> Data {
    let mut named = [Data::Topics, Data::Quorum].into_iter();
    named.find(|data| data.name() == denial.target).unwrap_or(Data::TopicConfigs)
}

fn finish(
    verdict: StopVerdict,
    gaps: Vec<Failure>,
    is_unavoidable: bool,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let exit = match (verdict.can_stop, gaps.first()) {
        (Some(true), _) => Exit::DONE,
        (None, Some(gap)) => Exit::from(gap.kind),
        _ => Exit::CONDITION,
    };
    let denied = gaps.iter().filter(|gap| gap.kind == Kind::Denied).map(denied_data).collect();
    context.show(&Report { failures: gaps, ..Report::of(vec![verdict]) })?;
    hint_at_missing_rights(&denied, context);
    if is_unavoidable {
        context.tip(
            "waiting does not help if a partition or the quorum needs this node; add replicas or voters, or accept the outage with --allow-unavoidable",
        );
    }
    Ok(exit)
}
