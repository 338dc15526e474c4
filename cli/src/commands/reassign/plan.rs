//! `kr reassign plan`: creates plans that drain or add brokers, balance replicas, or change replication factor, racks
//! or leaders. Reads the cluster and changes nothing.

use std::collections::BTreeSet;

use kr_ops::reassign::plan::{Caveat, Plan, PlanCluster, PlanRequest, Strategy, write_file};
use kr_ops::reassign::plan_cluster;
use kr_text::shell::operand;
use kr_text::size::{exact_bytes, parse_bytes};

use super::files;
use super::plan_view::PlanView;
use crate::change::reassignment::{BalanceArg, make_plan};
use crate::commands::prelude::*;
use crate::inputs::selection::brokers::BrokerSet;
use crate::inputs::selection::exclusions::ExclusionArgs;
use crate::inputs::selection::patterns::{PatternArgs, TopicFilter};

declare!(
    "reassign plan drain"
        | "reassign plan add"
        | "reassign plan rebalance"
        | "reassign plan set-rf"
        | "reassign plan racks"
        | "reassign plan leaders",
    selects: Cluster,
    needs: []
);

const EXAMPLES: &str = "Examples:
  kr reassign plan drain 3 --out plan.json
  kr reassign plan drain 4 --exclude-broker 5 --exclude-topic logs- --prefix
  kr reassign plan add 4 5 --by bytes --out plan.json
  kr reassign plan rebalance --out plan.json
  kr reassign plan racks --out plan.json
  kr reassign plan leaders --out plan.json
  kr reassign plan set-rf 3 --topic orders,payments --out plan.json
  kr reassign run plan.json --throttle 50MiB/s";

/// Goals of a plan.
#[derive(Debug, Subcommand)]
pub enum PlanCommand {
    /// Move all replicas off brokers
    ///
    /// Use it before you retire brokers; replicas on other brokers stay where they are. Nothing moves until
    /// you save the plan with --out and pass it to `kr reassign run`.
    #[command(after_help = EXAMPLES)]
    Drain {
        /// Brokers to empty: 3, 1-3 or 0,2-4
        #[arg(value_name = "BROKER", required = true, add = Names::BROKERS, add = Dash::PipedNames)]
        brokers: Vec<BrokerSet>,
        #[command(flatten)]
        options: PlanOptions,
    },
    /// Move a fair share of replicas to new brokers
    ///
    /// They get a part of every topic, and of its leaders. Nothing moves until you save the plan
    /// with --out and pass it to `kr reassign run`.
    #[command(after_help = EXAMPLES, mut_args = hidden(&["to"]))]
    Add {
        /// New brokers: 4, 4-6 or 4,6-8
        #[arg(value_name = "BROKER", required = true, add = Names::BROKERS, add = Dash::PipedNames)]
        brokers: Vec<BrokerSet>,
        #[command(flatten)]
        options: PlanOptions,
    },
    /// Balance replicas across brokers
    ///
    /// Makes each topic and the totals even with the fewest copies, or the bytes with --by bytes.
    /// Nothing moves until you save the plan with --out and pass it to `kr reassign run`.
    #[command(after_help = EXAMPLES)]
    Rebalance {
        #[command(flatten)]
        options: PlanOptions,
    },
    /// Change the replication factor
    ///
    /// Plans to add or remove replicas of the topics in --topic. Save the plan with --out for
    /// `kr reassign run`, or do both in one step with `kr topic set-rf`.
    #[command(after_help = EXAMPLES)]
    SetRf {
        /// New number of replicas per partition
        #[arg(value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
        factor: u16,
        #[command(flatten)]
        options: PlanOptions,
    },
    /// Spread the replicas of each partition over racks
    ///
    /// Replicas that share a rack go to racks that the partition does not use yet. If the brokers have no
    /// racks, the plan is empty. Nothing moves until you save the plan with --out and pass it to
    /// `kr reassign run`.
    #[command(after_help = EXAMPLES)]
    Racks {
        #[command(flatten)]
        options: PlanOptions,
    },
    /// Balance preferred leaders; moves no data
    ///
    /// Only the order of the replicas changes. Save the plan with --out, and execute it with
    /// `kr reassign run`, which also elects the new leaders.
    #[command(after_help = EXAMPLES, mut_args = hidden(&["to", "by", "max_move", "throttle"]))]
    Leaders {
        #[command(flatten)]
        options: PlanOptions,
    },
}

/// Removes options from the help of a plan that refuses them.
fn hidden(ids: &'static [&'static str]) -> impl Fn(clap::Arg) -> clap::Arg {
    |arg| if ids.contains(&arg.get_id().as_str()) { arg.hide(true) } else { arg }
}

/// Value of `--to`; `None` for all brokers.
type Receivers = Option<BrokerSet>;

fn parse_receivers(text: &str) -> Result<Receivers, String> {
    if text == "all" { Ok(None) } else { text.parse().map(Some) }
}

/// Options of all plans.
#[derive(Debug, Args)]
pub struct PlanOptions {
    #[command(flatten)]
    topics: TopicFilter,
    /// Brokers that may receive replicas [default: all]
    #[arg(long, value_name = "IDS", value_parser = parse_receivers, add = Names::BROKERS)]
    to: Vec<Receivers>,
    #[command(flatten)]
    exclusions: ExclusionArgs,
    /// Balance the number of replicas, or their bytes
    #[arg(long, value_enum, default_value_t)]
    by: BalanceArg,
    /// Limit the amount of data to move
    #[arg(long, value_name = "BYTES", value_parser = parse_bytes)]
    max_move: Option<u64>,
    /// Throttle to use for the time estimate
    #[arg(long, value_name = "BYTES/S", value_parser = parse_bytes)]
    throttle: Option<u64>,
    /// Write the plan to this file for `kr reassign run`; `-` is standard output
    #[arg(long, value_name = "FILE", add = Names::Paths)]
    out: Option<String>,
}

impl PlanCommand {
    fn options(&self) -> &PlanOptions {
        match self {
            Self::Drain { options, .. }
            | Self::Add { options, .. }
            | Self::Rebalance { options }
            | Self::SetRf { options, .. }
            | Self::Racks { options }
            | Self::Leaders { options } => options,
        }
    }

    fn name(&self) -> &'static str {
        match self {
            Self::Drain { .. } => "drain",
            Self::Add { .. } => "add",
            Self::Rebalance { .. } => "rebalance",
            Self::SetRf { .. } => "set-rf",
            Self::Racks { .. } => "racks",
            Self::Leaders { .. } => "leaders",
        }
    }

    /// Returns the request. `--prefix` and `--regex` apply to `--topic`, and without it to `--exclude-topic`.
    async fn request(&self, context: &mut Context) -> Result<PlanRequest, CliError> {
        let nodes = |sets: &[BrokerSet]| BrokerSet::ids(sets).into_iter().collect();
        let strategy = match self {
            Self::Drain { brokers, .. } => Strategy::Drain { from: nodes(brokers) },
            Self::Add { brokers, .. } => Strategy::Add(nodes(brokers)),
            Self::Rebalance { .. } => Strategy::Rebalance,
            Self::SetRf { factor, .. } => Strategy::SetReplicationFactor(usize::from(*factor)),
            Self::Racks { .. } => Strategy::Racks,
            Self::Leaders { .. } => Strategy::Leaders,
        };

        let options = self.options();
        let (topics, exclusion_patterns) = match options.topics.is_empty() {
            true => (None, options.topics.patterns),
            false => {
                (Some(options.topics.names(context).await?.into_iter().collect()), PatternArgs::default())
            }
        };
        Ok(PlanRequest {
            strategy,
            topics,
            targets: nodes(&options.to.iter().cloned().collect::<Option<Vec<_>>>().unwrap_or_default()),
            exclusions: options.exclusions.read(exclusion_patterns, context).await?,
            measure: options.by.into(),
            max_bytes: options.max_move,
        })
    }
}

/// Runs `kr reassign plan`: creates the plan, prints it with its cost, and saves it if `--out` is given.
pub async fn run(command: &PlanCommand, context: &mut Context) -> Result<Exit, CliError> {
    let options = command.options();
    check_options(command)?;
    let client = context.client_to_change().await?;
    let request = command.request(context).await?;
    let plan_cluster = plan_cluster::describe_cluster(&client, context).await?;
    check_selection(&client, command, &request, &plan_cluster).await?;

    let (Plan { mut moves, caveats }, warnings) = make_plan(&plan_cluster, &request)?;
    warnings.iter().for_each(|warning| context.warning(warning));
    warn_of_running_moves(&request, &plan_cluster, context);

    // Moves that an offline partition or a cordoned broker prevents leave the plan, and become failures.
    let mut failures = plan_cluster::without_offline(&client, &mut moves);
    failures.extend(plan_cluster::without_cordoned(&plan_cluster, &mut moves));
    change::preview(context, moves.clone().into()).await?;

    if let Some(path) = &options.out {
        // An empty plan replaces the file too, so that nobody runs an earlier one by mistake.
        files::write(path, &write_file(&moves), context)?;
        if path == "-" {
            // Standard output holds the plan file, so no table follows.
            context.print_failures(&failures);
            note_caveats(&caveats, context);
            // The empty item stands for the plan, so that failures count as partial.
            return Ok(Exit::of(&Report { failures, ..Report::of(vec![()]) }));
        }
    }

    let view = PlanView::new(command.name(), &plan_cluster, &moves, options.throttle, options.out.clone());
    let exit = context.show(&Report { failures, ..Report::of(vec![view]) })?;
    note_caveats(&caveats, context);
    if !moves.is_empty() {
        match &options.out {
            Some(path) => {
                let throttle = options.throttle.map(|rate| format!(" --throttle {}/s", exact_bytes(rate)));
                let arguments = operand(path) + &throttle.unwrap_or_default();
                context.status(format!("execute it with `kr reassign run {arguments}`"));
            }
            None => context.status("save it with --out FILE"),
        }
    }
    Ok(exit)
}

/// Fails if a selected topic cannot be used, or if this user does not see enough of the cluster for the plan.
async fn check_selection(
    client: &Client,
    command: &PlanCommand,
    request: &PlanRequest,
    plan_cluster: &PlanCluster,
) -> Result<(), CliError> {
    let topics = || request.topics.iter().flatten().map(String::as_str);
    plan_cluster::refuse_hidden(client, plan_cluster, topics()).await?;
    check_topics(topics(), plan_cluster)?;
    if let PlanCommand::Drain { brokers, .. } = command
        && request.topics.is_none()
    {
        // A broker can only be emptied if this user sees all replicas on it.
        plan_cluster::require_all_replicas(client, plan_cluster, &BrokerSet::ids(brokers)).await?;
    }
    Ok(())
}

/// Warns if partitions of the selected topics are being reassigned.
fn warn_of_running_moves(request: &PlanRequest, plan_cluster: &PlanCluster, context: &mut Context) {
    let moving =
        plan_cluster.reassignments.under_way.keys().filter(|name| request.selects(&name.topic)).count();
    if moving > 0 {
        let partitions = counted(moving, "partition");
        context.warning(format!("{partitions} being reassigned: the plan starts from the target replicas"));
    }
}

fn check_options(command: &PlanCommand) -> Result<(), CliError> {
    let options = command.options();
    let weighs_data = options.by == BalanceArg::Bytes || options.max_move.or(options.throttle).is_some();
    match command {
        PlanCommand::SetRf { .. } if options.topics.is_empty() => {
            Err(CliError::usage("specify the topics").hint("use --topic orders,payments"))
        }
        PlanCommand::Leaders { .. } if weighs_data => Err(CliError::usage(
            "--by bytes, --max-move and --throttle have no effect: this plan moves no data",
        )),
        PlanCommand::Add { .. } | PlanCommand::Leaders { .. } if !options.to.is_empty() => {
            Err(CliError::usage("--to has no effect on this plan")
                .hint("leave brokers out with --exclude-broker"))
        }
        _ => Ok(()),
    }
}

fn check_topics<'a>(
    mut topics: impl Iterator<Item = &'a str>,
    plan_cluster: &PlanCluster,
) -> Result<(), CliError> {
    let known: BTreeSet<&str> = plan_cluster.partitions.keys().map(|name| &*name.topic).collect();
    match topics.find(|topic| !known.contains(topic)) {
        Some(unknown) => Err(CliError::failed(format!("there is no topic \"{unknown}\""))
            .hint("list the topics with `kr topic list`")),
        None => Ok(()),
    }
}

fn note_caveats(caveats: &[Caveat], context: &mut Context) {
    for caveat in caveats {
        context.status(caveat.to_string());
    }
}
