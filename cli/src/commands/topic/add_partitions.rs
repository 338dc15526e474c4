//! `kr topic add-partitions`: adds partitions. It first warns that they cannot be removed, and that keys move to other
//! partitions.

use kr_ops::change::PartitionIncrease;
use kr_ops::send::Target;
use kr_ops::topic::lookup::confirm_absence;
use kr_text::shell::operand_with;

use super::create::parse_assignment;
use crate::commands::prelude::*;

declare!("topic add-partitions", selects: Cluster, needs: [], covers: Named);

const EXAMPLES: &str = "\
Examples:
  kr topic add-partitions orders 12
  kr topic add-partitions orders 8 --assign 1:2:3,2:3:1 --dry-run";

/// Arguments of `kr topic add-partitions`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct AddPartitionsArgs {
    /// Name of the topic
    #[arg(value_name = "TOPIC", add = Names::TOPICS, add = Dash::PipedNames)]
    topic: String,
    /// New total number of partitions
    #[arg(value_name = "COUNT", value_parser = clap::value_parser!(i32).range(1..))]
    #[arg(required_unless_present = "add")]
    count: Option<i32>,
    /// Add this number of partitions, instead of naming the total
    #[arg(long, value_name = "N", conflicts_with = "count", value_parser = clap::value_parser!(u16).range(1..))]
    add: Option<u16>,
    /// Brokers of each new partition, preferred leader first, such as 1:2:3,2:3:1
    #[arg(long, value_name = "BROKERS", add = Names::FreeText)]
    assign: Option<String>,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, Serialize, JsonSchema)]
struct AddPartitionsRow {
    name: String,
    partitions_before: usize,
    partitions: usize,
}

impl Item for AddPartitionsRow {
    const KIND: &'static str = "kr.topic.add-partitions/v1";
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
    let assignments = args.assign.as_deref().map_or(Ok(Vec::new()), parse_assignment)?;
    let client = context.client_to_change().await?;
    let mut report = args.change.empty_report();
    let mut found = client.describe_topics(&[&args.topic]).await?;
    Box::pin(confirm_absence(&client, &mut found)).await?;
    let topic = match found.pop() {
        Some((_, Ok(topic))) => topic,
        Some((name, Err(error))) => {
            report.failures.push(Failure::of(name, &error));
            return context.show::<AddPartitionsRow>(&report);
        }
        None => return Err(CliError::failed(format!("there is no topic \"{}\"", args.topic))),
    };

    let before = topic.partitions.len();
    let wanted = match args.count {
        Some(total) => usize::try_from(total).unwrap_or(usize::MAX),
        None => before + args.add.map_or(0, usize::from),
    };
    if wanted < before {
        let message = format!(
            "topic \"{}\" has {}, and Kafka cannot remove any",
            args.topic,
            counted(before, "partition")
        );
        let hint = format!(
            "run `kr topic create NEW -p {wanted}`, then `kr consume {} | kr produce NEW -J --ignore partition`",
            operand_with(&args.topic, "-J")
        );
        return Err(CliError::new(Kind::Failed, message).hint(hint));
    }
    if !assignments.is_empty() && assignments.len() != wanted - before {
        let new = counted(wanted - before, "new partition");
        let message = format!(
            "--assign lists replicas for {}, but the command adds {new}",
            counted(assignments.len(), "partition")
        );
        return Err(CliError::usage(message).hint("list only the new partitions"));
    }

    report.items.push(AddPartitionsRow {
        name: topic.name.clone(),
        partitions_before: before,
        partitions: wanted,
    });
    if wanted == before {
        return context.show(&report);
    }

    let increase = PartitionIncrease {
        topic: topic.name.clone(),
        before,
        after: wanted,
        follows_moves: false,
        assignments,
    };
    let reviewed =
        ChangeRun::review(context, Change::AddPartitions(vec![increase]).into(), args.change).await?;
    let target = Target::Topic(topic.name);
    reviewed
        .send(context, &mut report, |report, sent| {
            if sent.made_by_others.contains(&target) {
                report.items.iter_mut().for_each(|row| row.partitions_before = wanted);
            } else if !sent.is_made(&target) {
                report.items.clear();
            }
        })
        .await?;
    context.show(&report)
}
