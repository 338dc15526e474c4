//! `kr topic add-partitions`: adds partitions. It first warns that they cannot be removed, and that keys move to other
//! partitions.

use std::num::NonZeroU32;

use kr_client::cluster_view::Topic;
use kr_ops::change::PartitionIncrease;
use kr_ops::send::Target;
use kr_text::shell::operand_with;
use kr_wire::ids::NodeId;

use super::create::parse_assignment;
use crate::commands::prelude::*;
use crate::inputs::selection::counted_topics::CountedTopics;
use crate::inputs::selection::topics::TopicSelection;

declare!("topic add-partitions", selects: Cluster, needs: [], covers: Named);

const EXAMPLES: &str = "\
Examples:
  kr topic add-partitions orders 12
  kr topic add-partitions logs. 6 --prefix
  kr topic add-partitions orders 8 --assign 1:2:3,2:3:1 --dry-run";

const OPERANDS: &str =
    "Topics, then their new total number of partitions; `-` reads topics from standard input";

/// Arguments of `kr topic add-partitions`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
#[command(mut_arg("given", |given| given.value_name("TOPIC.. COUNT").help(OPERANDS)))]
pub struct AddPartitionsArgs {
    #[command(flatten)]
    topics: CountedTopics,
    /// Add this number of partitions, instead of naming the total
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    add: Option<u16>,
    /// Brokers of each new partition, preferred leader first, such as 1:2:3,2:3:1
    #[arg(long, value_name = "BROKERS", add = Names::FreeText)]
    assign: Option<String>,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Wanted number of partitions.
#[derive(Clone, Copy)]
enum Growth {
    To(usize),
    By(usize),
}

impl AddPartitionsArgs {
    fn parse(&self) -> Result<(TopicSelection, Growth), CliError> {
        match self.add {
            Some(_) if self.topics.has_number() => Err(CliError::usage("use either COUNT or --add")),
            Some(added) => Ok((self.topics.without_number(), Growth::By(added.into()))),
            None => {
                let (selection, total) = self.topics.split::<NonZeroU32>("number of partitions")?;
                let total = i32::try_from(total.get())
                    .map_err(|_| CliError::usage(format!("a topic cannot have {total} partitions")))?;
                Ok((selection, Growth::To(total.unsigned_abs() as usize)))
            }
        }
    }
}

#[derive(Debug, Serialize, JsonSchema)]
struct AddPartitionsRow {
    name: String,
    partitions_before: usize,
    partitions: usize,
}

impl Item for AddPartitionsRow {
    const KIND: &'static str = "kr.topic.add-partitions/v1";
    const IS_IN_REVIEW: bool = true;
    const COLUMNS: Columns<Self> = &[
        ("TOPIC|NAME", |row| Cell::text(&row.name)),
        ("PARTITIONS BEFORE", |row| Cell::number(row.partitions_before)),
        ("PARTITIONS", |row| Cell::number(row.partitions)),
        ("OUTCOME", |row| {
            let is_unchanged = row.partitions == row.partitions_before;
            if is_unchanged { Cell::text("unchanged") } else { Cell::done("added") }
        }),
    ];
}

published!(AddPartitionsRow, "topic add-partitions");

/// Runs `kr topic add-partitions`.
pub async fn run(args: &AddPartitionsArgs, context: &mut Context) -> Result<Exit, CliError> {
    let (selection, growth) = args.parse()?;
    let assignments = args.assign.as_deref().map_or(Ok(Vec::new()), parse_assignment)?;
    context.client_to_change().await?;
    let mut report = args.change.empty_report();
    let with_internal = false;
    let topics = selection.find_to_change(context, with_internal, &mut report.failures).await?;

    let mut increases = Vec::new();
    for topic in topics {
        let before = topic.partitions.len();
        let after = match growth {
            Growth::To(total) => total,
            Growth::By(added) => before + added,
        };
        if after < before {
            report.failures.push(too_many(&topic, after));
            continue;
        }
        check_assignments(&assignments, after - before)?;

        report.items.push(AddPartitionsRow {
            name: topic.name.clone(),
            partitions_before: before,
            partitions: after,
        });
        if after > before {
            let assignments = assignments.clone();
            increases.push(PartitionIncrease {
                topic: topic.name,
                before,
                after,
                follows_moves: false,
                assignments,
            });
        }
    }
    if report.items.is_empty() {
        return context.show(&report);
    }

    let reviewed = ChangeRun::review(context, Change::AddPartitions(increases).into(), args.change).await?;
    reviewed
        .send(context, &mut report, |report, sent| {
            report.items.retain_mut(|row| {
                let target = Target::Topic(row.name.clone());
                if sent.made_by_others.contains(&target) {
                    row.partitions_before = row.partitions;
                    return true;
                }
                sent.is_made(&target)
            });
        })
        .await?;
    context.show(&report)
}

/// Returns the failure of a topic that has more partitions than are wanted.
fn too_many(topic: &Topic, wanted: usize) -> Failure {
    let partitions = counted(topic.partitions.len(), "partition");
    let message = format!("topic \"{}\" has {partitions}, and Kafka cannot remove any", topic.name);
    Failure::new(Kind::Failed.name(), &topic.name, message).hint(format!(
        "run `kr topic create NEW -p {wanted}`, then `kr consume {} | kr produce NEW -J --ignore partition`",
        operand_with(&topic.name, "-J")
    ))
}

fn check_assignments(assignments: &[Vec<NodeId>], added: usize) -> Result<(), CliError> {
    if assignments.is_empty() || assignments.len() == added {
        return Ok(());
    }

    let listed = counted(assignments.len(), "partition");
    let new = counted(added, "new partition");
    Err(CliError::usage(format!("--assign lists replicas for {listed}, but the command adds {new}"))
        .hint("list only the new partitions"))
}
