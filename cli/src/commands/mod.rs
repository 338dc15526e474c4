//! The command tree: names and help of all commands, and the function that runs each.

pub mod acl;
pub mod apply;
pub mod broker;
pub mod client_metrics;
pub mod cluster;
pub mod completion;
pub mod connect;
pub mod consume;
pub mod context;
pub mod controller;
pub mod copy;
pub mod decode;
pub mod dev;
pub mod diff;
pub mod doctor;
mod explain;
pub mod export;
pub mod feature;
pub mod group;
pub mod journal;
pub mod key;
pub mod logdir;
pub mod man;
pub mod migrate;
pub mod partition;
mod parts;
pub mod perf;
mod prelude;
pub mod produce;
pub mod pulse;
pub mod quorum;
pub mod quota;
pub mod reassign;
pub mod resend;
pub mod schema;
pub mod throttle;
pub mod token;
pub mod topic;
pub mod tui;
pub mod txn;
pub mod undo;
pub mod user;
pub mod wait;
pub mod watch;

use std::time::Duration;

use clap::{ArgMatches, Parser, Subcommand};
use kr_client::options::Deadline;
use kr_ops::error::Kind;

use crate::args::GlobalArgs;
use crate::context::Context;
use crate::declaration::{Names, rights};
use crate::error::{CliError, Exit};

pub use parts::Unbuilt;

const EXAMPLES: &str = "\
Examples:
  kr dev up -d --topic orders:3";

/// Run a local Kafka cluster and administer any other
///
/// Start with `kr dev up`, or connect with -b HOST:PORT. `kr context add` saves a connection for -c.
#[derive(Debug, Parser)]
#[command(name = "kr", version, max_term_width = 100, arg_required_else_help = true)]
#[command(disable_help_subcommand = true, propagate_version = false, after_help = EXAMPLES)]
pub struct Cli<C: Subcommand = Command> {
    #[command(flatten)]
    pub global: GlobalArgs,
    #[command(subcommand)]
    pub command: C,
}

parts::in_parts! {
    /// Commands of `kr`. `help.rs` arranges them in the first help.
    #[derive(Debug, Subcommand)]
    pub enum Command {
        /// Run a local Kafka cluster and inject faults
        ///
        /// A local cluster needs neither Java nor Docker, and Kafka clients connect to it as usual. Start one
        /// with `kr dev up`, or give a test run its own with `kr dev run`. Several clusters can run at once;
        /// select one with --name.
        #[command(subcommand)]
        Dev(dev::DevCommand),
        /// Manage contexts: named clusters with their settings
        ///
        /// A context stores the brokers, client properties and safety rules of a cluster. Create one with
        /// `kr context add`. Select it for one command with -c, or make it the default with `kr context use`.
        #[command(subcommand, alias = "contexts")]
        Context(self::context::ContextCommand),
        /// Create, list, describe, configure and delete topics
        ///
        /// Most verbs take several topics, and read the names as patterns with --regex or --prefix. Preview a
        /// change with --dry-run. To write and read records, use `kr produce` and `kr consume`.
        #[command(subcommand, alias = "topics")]
        Topic(TopicOrRecordsCommand),
        /// List consumer groups, show lag, reset offsets
        ///
        /// Works with classic, consumer, share and streams groups. Start with `kr group lag` to see how far
        /// they are behind, and `kr explain --group GROUP` to find out why. A group must have no members before you can
        /// reset or delete it.
        #[command(subcommand, visible_alias = "consumer-group", aliases = ["groups", "consumer-groups"])]
        Group(group::GroupCommand),
        /// List and describe partitions, elect leaders, compare replicas
        ///
        /// Partitions are written as TOPIC-NUMBER, such as orders-0. To add partitions, use
        /// `kr topic add-partitions`. To move their replicas, use `kr reassign`.
        #[command(subcommand, alias = "partitions")]
        Partition(partition::PartitionCommand),
        /// List, reset, export and import offsets
        ///
        /// Each partition has a range of offsets, and each consumer group commits the offset that it reads next.
        /// To move committed offsets, use `kr offset reset`. For a summary of unread records, use `kr group lag`.
        #[command(subcommand, alias = "offsets")]
        Offset(OffsetCommand),
        /// List, check, register and delete schemas in a registry
        ///
        /// Works with Avro, Protobuf and JSON Schema. The registry comes from the context or from
        /// --schema-registry-url. To use schemas with records, see `kr produce --encode` and
        /// `kr consume --decode`.
        #[command(subcommand, alias = "schemas")]
        Schema(schema::SchemaCommand),
        /// See and repair the connectors of Kafka Connect
        ///
        /// The workers come from the context or from --connect-url. If a context has them, `kr doctor`,
        /// `kr pulse` and `kr tui` also report failed tasks.
        #[command(subcommand, aliases = ["connector", "connectors"])]
        Connect(connect::ConnectCommand),
        /// Write records to a topic from standard input or files
        ///
        /// By default, each line becomes the value of one record, and all in-sync replicas must acknowledge it.
        /// Keys select their partitions as in Kafka's Java client. Use -K to split each line into key and
        /// value, or -J to read the JSON that `kr consume` prints.
        Produce(Box<produce::ProduceArgs>),
        /// Read records from topics
        ///
        /// By default, prints the values from the oldest record to the current end, and exits. Records of open
        /// and aborted transactions are left out. With -g it joins a consumer group, but commits offsets only
        /// with --commit. To wait for new records, use --follow or `kr tail`.
        Consume(Box<consume::ConsumeArgs>),
        /// Print the last records of topics and keep following
        ///
        /// By default, prints the last 10 records of all partitions together, then new ones until you press
        /// Ctrl-C. Use --tail to start with another number, or -n to print that many and exit. The options are
        /// those of `kr consume`.
        Tail(Box<consume::ConsumeArgs>),
        /// Send dead letters back to their topics, or one record again
        ///
        /// Finds the original topic in the headers that Spring, Quarkus, Connect, Streams and share groups
        /// write. Progress is stored in a consumer group, so a second run skips what was sent. Every group that
        /// reads the original topic gets the record again; `kr topic groups` lists them.
        Resend(resend::ResendArgs),
        /// Copy, back up and restore topics with their groups' offsets
        ///
        /// Creates missing topics, copies their records, and translates the committed offsets. If you name
        /// only the source or only the target, the other side is the selected cluster. Repeat the command to
        /// resume a copy or to copy new records. Exits with 3 if it finds a loss. To compare configs, use `kr diff`.
        Copy(Box<copy::CopyArgs>),
        /// Show the partition that a record key belongs to
        ///
        /// Producers hash the key to choose a partition, and client libraries use different hash functions.
        /// `kr key partition` computes the result without writing a record.
        #[command(subcommand)]
        Key(key::KeyCommand),
        /// Print internal topics and log files in readable form
        ///
        /// Shows offset commits, the state of groups and transactions, or the metadata log; for other topics,
        /// use `kr consume`. Also reads segments, indexes and snapshots from disk, without a cluster. For a
        /// damaged file, it prints the intact part and exits with 3.
        Decode(decode::DecodeArgs),
        /// Measure throughput and latency, or generate test records
        ///
        /// Writes to a temporary topic while a reader follows, reads it all again, and deletes the topic. With
        /// --rate, latency counts from the planned time of sending. -X sets properties of the producer, such as
        /// linger.ms, which is 5 by default. To see what a topic contains, use `kr topic analyze`.
        Perf(perf::PerfArgs),
        /// Open a live view of leaders, ISRs, epochs and consumer lag
        ///
        /// Press ? for the list of keys. The view opens even while the cluster is down, and is recorded for
        /// --replay unless you use --no-record. Without a terminal, use `kr pulse` for a summary and `kr watch`
        /// for events.
        Tui(tui::TuiArgs),
        /// Check the whole cluster for problems, and suggest fixes
        ///
        /// Names each cause once, then risky settings. Exits with 3 if a finding reaches the severity of
        /// --fail-on. Checks whose data cannot be read are listed as skipped, and the command fails. Groups that
        /// are behind or rebalancing are watched for 6 to 30 seconds. For connection problems, use
        /// `kr context doctor`.
        Doctor(doctor::DoctorArgs),
        /// Explain the problems of one topic, partition, group or broker
        ///
        /// Shows each cause that concerns it, with evidence, effects and the next step, and exits with 3 if one
        /// is an alarm. A group is observed up to five times, and the replicas of a partition twice. For a topic or
        /// the whole cluster, -v and -o json also measure up to 20 unhealthy partitions.
        Explain(explain::ExplainArgs),
        /// Print the key figures of the cluster, or serve them as metrics
        ///
        /// Shows the data of the first page of `kr tui`: alarms, the quorum, brokers and unhealthy partitions.
        /// Groups that are behind or rebalancing are watched for 6 to 30 seconds. Alarms change the exit code
        /// only with --fail-on alarm. With --listen, it keeps polling and serves metrics.
        Pulse(pulse::PulseArgs),
        /// Print cluster events as they happen
        ///
        /// Prints the events of `kr tui` as lines, such as leader elections, ISR changes and fenced brokers. It
        /// follows the metadata log if it can, and otherwise polls, which can miss brief changes. It keeps
        /// running while the cluster is unreachable.
        Watch(watch::WatchArgs),
        /// Wait until a condition is true
        ///
        /// Exits with 0 once all conditions are true, and with 3 after 60 seconds or the time in --timeout. It
        /// keeps trying while the cluster is unreachable. To follow the changes meanwhile, use `kr watch`.
        Wait(wait::WaitArgs),
        /// Show the brokers, controllers and balance of the cluster
        ///
        /// These commands change nothing. Start with `kr cluster info`. For the health of the cluster, use
        /// `kr doctor`.
        #[command(subcommand)]
        Cluster(cluster::ClusterCommand),
        /// List, describe and configure brokers
        ///
        /// Brokers are selected by the ids that `kr broker list` shows. Run `kr broker can-stop` before a
        /// restart. For the nodes of the metadata quorum, use `kr controller`.
        #[command(subcommand, alias = "brokers")]
        Broker(broker::BrokerCommand),
        /// List controllers and unregister lost ones
        ///
        /// A KRaft controller stays registered after it is gone, and can then block feature upgrades. These
        /// commands find and remove such registrations. To change the voters, use `kr quorum`.
        #[command(subcommand, alias = "controllers")]
        Controller(controller::ControllerCommand),
        /// Show the metadata quorum, add and remove voters
        ///
        /// In a KRaft cluster, the voters replicate the metadata log and elect the active controller. Brokers
        /// and other controllers follow the log as observers. Changing the voters requires kraft.version 1; see
        /// `kr feature list`.
        #[command(subcommand)]
        Quorum(quorum::QuorumCommand),
        /// Move partitions between brokers
        ///
        /// Write a plan with `kr reassign plan`, execute it with `kr reassign run`, and follow it with
        /// `kr reassign status`. Plans have the JSON format of kafka-reassign-partitions.
        #[command(subcommand)]
        Reassign(reassign::ReassignCommand),
        /// List and remove replication throttles
        ///
        /// Throttles are configs of brokers and topics that limit how fast replicas are copied.
        /// `kr reassign run --throttle` sets them, and an interrupted run can leave them behind. To limit
        /// clients, use `kr quota`.
        #[command(subcommand)]
        Throttle(throttle::ThrottleCommand),
        /// List log directories and move replicas between them
        ///
        /// A broker stores its replicas in one or more log directories, usually one per disk. Use
        /// `kr logdir list` to see the disk usage. To move replicas to another broker, use `kr reassign`.
        #[command(subcommand, alias = "logdirs")]
        Logdir(logdir::LogdirCommand),
        /// List transactions, find and abort hanging ones
        ///
        /// Consumers with read_committed cannot read past an open transaction. `kr txn hung` finds those that
        /// no coordinator will end. `kr txn terminate` aborts one that its coordinator still knows.
        #[command(subcommand, aliases = ["transaction", "transactions"])]
        Txn(txn::TxnCommand),
        /// List, upgrade and downgrade features such as metadata.version
        ///
        /// Feature levels enable new formats and protocols in the whole cluster. Installing a newer Kafka
        /// release does not raise them. Once all nodes run it, use `kr feature check` and then
        /// `kr feature upgrade`.
        #[command(subcommand, alias = "features")]
        Feature(feature::FeatureCommand),
        /// Manage subscriptions to client metrics
        ///
        /// A subscription tells matching clients which metrics to push to the brokers, and how often (KIP-714).
        /// Create one with `kr client-metrics set`. These commands do not show the metrics themselves.
        #[command(subcommand, name = "client-metrics")]
        ClientMetrics(client_metrics::ClientMetricsCommand),
        /// Guide a migration from ZooKeeper to KRaft
        ///
        /// These commands check a cluster and write the configs and steps for its migration, but never change
        /// it. The scripts that they write do that, one step at a time. Begin with
        /// `kr migrate dry-run`.
        #[command(subcommand)]
        Migrate(Box<migrate::MigrateCommand>),
        /// List, add and remove ACLs, and test what they allow
        ///
        /// An ACL allows or denies a principal an operation on a resource, and a denial takes precedence. The
        /// cluster needs an authorizer. Test access with `kr acl can`, or let `kr dev acls` find the ACLs that
        /// an application needs.
        #[command(subcommand, alias = "acls")]
        Acl(acl::AclCommand),
        /// Manage users with SCRAM credentials
        ///
        /// Users who authenticate with certificates, PLAIN or OAuth are not managed here. Credentials only let a user
        /// authenticate; grant access with `kr acl add`.
        #[command(subcommand, alias = "users")]
        User(user::UserCommand),
        /// Create, list, renew and expire delegation tokens
        ///
        /// A delegation token lets a client act as the token's owner for a limited time, without the owner's
        /// credentials. The brokers need delegation.token.secret.key. For passwords, use `kr user`.
        #[command(subcommand, aliases = ["tokens", "delegation-token"])]
        Token(token::TokenCommand),
        /// List, set and remove quotas
        ///
        /// Quotas limit the throughput and requests of users and client ids, and the connection rate of IP
        /// addresses. Each broker enforces them separately. `kr quota effective` shows which ones apply to a
        /// client.
        #[command(subcommand, alias = "quotas")]
        Quota(quota::QuotaCommand),
        /// Print the topics, ACLs, quotas and users as a cluster file
        ///
        /// Prints YAML that `kr apply`, `kr diff` and `kr dev up --file` accept. It contains neither passwords
        /// nor records; to save records, use `kr copy`. If a section cannot be read, the rest is printed and
        /// the command fails.
        Export(export::ExportArgs),
        /// Compare a cluster with a cluster file, or two clusters
        ///
        /// Compares definitions such as topics, configs, ACLs and quotas, but no records. Exits with 3 if there
        /// are differences. If a part cannot be read, the rest is compared and the command fails. `kr export`
        /// writes a cluster file, and `kr apply` makes a cluster match it.
        Diff(diff::DiffArgs),
        /// Make the cluster match a cluster file
        ///
        /// Creates and updates topics, ACLs, quotas and users, and deletes unlisted ones only with --prune.
        /// Nothing is changed if a part of the plan fails validation. `kr export` writes a cluster file, and
        /// `kr diff` compares it with the cluster. Strimzi's KafkaTopic and KafkaUser are accepted too.
        Apply(apply::ApplyArgs),
        /// List the changes made from this machine
        ///
        /// Shows the last 20 changes to all clusters, newest last; -c or -b selects one cluster. The journal is
        /// a local file, so it lacks changes made with other tools or by other people. Pass an id to
        /// `kr undo` to revert that change.
        #[command(after_help = "Examples:\n  kr journal\n  kr journal --limit 100")]
        Journal(journal::JournalArgs),
        /// Undo the last change, or another one from the journal
        ///
        /// Without an id, shows the last change and asks before undoing it; `kr journal` lists the ids. Restores
        /// configs, ACLs, quotas and committed offsets, and deletes the topics that the change created. Deleted
        /// records cannot be restored. If a part cannot be undone, it reverts the rest and exits with 1.
        Undo(undo::UndoArgs),
        /// Print the completion script for a shell
        ///
        /// Completes commands and options, and except in Nushell also names such as topics and groups. Install
        /// it as in the examples, then open a new shell. For manual pages, see `kr man`.
        Completion(completion::CompletionArgs),
        /// Print or install manual pages
        ///
        /// Prints the page of one command in roff format, or writes all pages to a directory with --install.
        /// The pages are generated from the same texts as the help. For shell completion, see `kr completion`.
        Man(man::ManArgs),
    }
}

/// Verbs of `kr topic`, with the other names of `kr produce` and `kr consume`.
#[derive(Debug, Subcommand)]
pub enum TopicOrRecordsCommand {
    #[command(flatten)]
    Topic(topic::TopicCommand),
    /// Same as `kr produce`
    ///
    /// Writes records from standard input or files, by default one per line.
    #[command(hide = true)]
    Produce(Box<produce::ProduceArgs>),
    /// Same as `kr consume`
    ///
    /// Prints records, by default from the oldest one to the current end.
    #[command(hide = true)]
    Consume(Box<consume::ConsumeArgs>),
}

/// Verbs of `kr offset`. Most are also verbs of `kr topic` or `kr group`, whose modules implement them.
#[derive(Debug, Subcommand)]
pub enum OffsetCommand {
    /// List the offsets of topics, or the committed offsets of groups
    ///
    /// Shows the start and the end of each partition, or the offset at the position in --at. With --group,
    /// shows the committed offsets with their lag, as `kr group lag --per-partition` does. Without a name, all
    /// topics are listed.
    #[command(aliases = ["ls", "get"], after_help = OFFSET_LIST_EXAMPLES)]
    List {
        #[command(flatten)]
        of_topics: topic::offsets::OffsetsArgs,
        /// Show the committed offsets of this group; may be repeated
        #[arg(short = 'g', long = "group", value_name = "GROUP", add = Names::GROUPS)]
        #[arg(conflicts_with_all = ["at", "partitions"])]
        groups: Vec<String>,
    },
    #[command(flatten)]
    Committed(group::committed::CommittedOffsetCommand),
}

const OFFSET_LIST_EXAMPLES: &str = "\
Examples:
  kr offset list orders
  kr offset list orders --at earliest,latest -p 0-2
  kr offset list orders --at -1h -o json
  kr offset list --group billing
  kr offset list orders --group billing";

async fn run_offset(command: OffsetCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        OffsetCommand::List { of_topics, groups } if groups.is_empty() => {
            topic::offsets::run(&of_topics, context).await
        }
        OffsetCommand::List { of_topics, groups } => {
            group::lag::of_partitions(groups, &of_topics.topics, context).await
        }
        OffsetCommand::Committed(command) => group::committed::run(command, context).await,
    }
}

/// Runs a command as a part of another one, with its context.
pub(crate) async fn run_nested(
    command: Command,
    matches: &ArgMatches,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let _rights = rights::declare(matches);
    context.declare_need_of_controller(matches);
    run(command, context).await
}

/// Runs a command. Unless it handles them itself, an interrupt stops it, and `--timeout` becomes its deadline.
pub async fn run(command: Command, context: &mut Context) -> Result<Exit, CliError> {
    let outcome = match command {
        // These commands handle interrupts themselves.
        Command::Dev(_)
        | Command::Consume(_)
        | Command::Tail(_)
        | Command::Decode(_)
        | Command::Perf(_)
        | Command::Produce(_)
        | Command::Topic(TopicOrRecordsCommand::Consume(_) | TopicOrRecordsCommand::Produce(_))
        | Command::Resend(_)
        | Command::Tui(_) => {
            crate::process::signals::expect_cleanup();
            run_to_the_end(command, context).await
        }
        command => {
            let is_watched = context.watch.items.is_some();
            let is_run_by_other_command = context.connections.known_options.is_some();
            let has_no_deadline = applies_timeout_itself(&command) || is_watched || is_run_by_other_command;
            let time_limit = if has_no_deadline { None } else { context.global.timeout };
            context.connections.deadline = time_limit.map(Deadline::after).unwrap_or_default();
            run_until_interrupted(command, context).await
        }
    };

    let outcome = outcome.map_err(|error| context.change.undo_hints.drain(..).fold(error, CliError::hint));
    context.end_command(outcome.as_ref().err());
    outcome
}

/// Returns true if `--timeout` is not the deadline of the whole command. Most commands only wait for responses.
fn applies_timeout_itself(command: &Command) -> bool {
    match command {
        // These commands wait for an event until their timeout.
        Command::Wait(_) | Command::Watch(_) | Command::Migrate(_) | Command::Reassign(_) => true,
        // The time of a copy depends on its size, so the timeout applies to each step.
        Command::Copy(_) => true,
        Command::Pulse(args) => args.serves(),
        Command::Topic(TopicOrRecordsCommand::Topic(command)) => command.waits(),
        _ => false,
    }
}

/// Runs a command until it ends or is interrupted.
async fn run_until_interrupted(command: Command, context: &mut Context) -> Result<Exit, CliError> {
    let deadline = context.connections.deadline.clone();
    let time_limit = context.global.timeout.unwrap_or_default();
    let broken_off = tokio::select! {
        outcome = run_to_the_end(command, context) => return outcome,
        () = crate::process::signals::interrupted() => CliError::new(Kind::Interrupted, "interrupted"),
        () = wait_past_deadline(&deadline) => {
            let message = format!("the command did not end within {time_limit:?}");
            CliError::new(Kind::Unreachable, message).hint("allow more time with --timeout")
        }
    };
    let is_unknown = true;
    context.break_off_journal_entry(&broken_off, is_unknown);
    Err(context.change.interruption_hints.drain(..).fold(broken_off, CliError::hint))
}

/// Completes shortly after the deadline. By then every request has failed with its own error, unless the command is
/// busy with something else.
async fn wait_past_deadline(deadline: &Deadline) {
    const GRACE: Duration = Duration::from_secs(1);
    loop {
        match deadline.left() {
            None => std::future::pending().await,
            Some(Duration::ZERO) => {
                tokio::time::sleep(GRACE).await;
                if deadline.left() == Some(Duration::ZERO) {
                    return;
                }
            }
            Some(left) => tokio::time::sleep(left).await,
        }
    }
}

/// Calls the function of a command, without handling interrupts.
///
/// The future of each command is allocated on the heap, because together they would exceed the stack of a thread.
async fn run_to_the_end(command: Command, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        Command::Topic(TopicOrRecordsCommand::Topic(command)) => Box::pin(topic::run(command, context)).await,
        Command::Partition(command) => Box::pin(partition::run(command, context)).await,
        Command::Group(command) => Box::pin(group::run(command, context)).await,
        Command::Offset(command) => Box::pin(run_offset(command, context)).await,
        Command::Broker(command) => Box::pin(broker::run(command, context)).await,
        Command::ClientMetrics(command) => Box::pin(client_metrics::run(command, context)).await,
        Command::Controller(command) => Box::pin(controller::run(command, context)).await,
        Command::Feature(command) => Box::pin(feature::run(command, context)).await,
        Command::Txn(command) => Box::pin(txn::run(command, context)).await,
        Command::Token(command) => Box::pin(token::run(command, context)).await,
        Command::Acl(command) => Box::pin(acl::run(command, context)).await,
        Command::User(command) => Box::pin(user::run(command, context)).await,
        Command::Quota(command) => Box::pin(quota::run(command, context)).await,
        Command::Cluster(command) => Box::pin(cluster::run(command, context)).await,
        Command::Quorum(command) => Box::pin(quorum::run(command, context)).await,
        Command::Reassign(command) => Box::pin(reassign::run(command, context)).await,
        Command::Throttle(command) => Box::pin(throttle::run(command, context)).await,
        Command::Logdir(command) => Box::pin(logdir::run(command, context)).await,
        Command::Diff(args) => Box::pin(diff::run(&args, context)).await,
        Command::Copy(args) => Box::pin(copy::run(&args, context)).await,
        Command::Export(args) => Box::pin(export::run(&args, context)).await,
        Command::Apply(args) => Box::pin(apply::run(&args, context)).await,
        Command::Pulse(args) => Box::pin(pulse::run(&args, context)).await,
        Command::Explain(args) => Box::pin(explain::run(&args, context)).await,
        Command::Doctor(args) => Box::pin(doctor::run(&args, context)).await,
        Command::Watch(args) => Box::pin(watch::run(&args, context)).await,
        Command::Migrate(command) => Box::pin(migrate::run(*command, dev::up_seeded, context)).await,
        Command::Wait(args) => Box::pin(wait::run(&args, context)).await,
        Command::Journal(args) => journal::run(&args, context),
        Command::Undo(args) => Box::pin(undo::run(args, context)).await,
        Command::Produce(args) | Command::Topic(TopicOrRecordsCommand::Produce(args)) => {
            Box::pin(produce::run(*args, context)).await
        }
        Command::Consume(args) | Command::Topic(TopicOrRecordsCommand::Consume(args)) => {
            Box::pin(consume::run(*args, context)).await
        }
        Command::Tail(args) => Box::pin(consume::tail(*args, context)).await,
        Command::Resend(args) => Box::pin(resend::run(&args, context)).await,
        Command::Tui(args) => Box::pin(tui::run(&args, migrate::screen::follow_folder, context)).await,
        Command::Decode(args) => Box::pin(run_decode(args, context)).await,
        Command::Perf(args) => Box::pin(perf::run(&args, context)).await,
        Command::Connect(command) => Box::pin(connect::run(command, context)).await,
        Command::Schema(command) => Box::pin(schema::run(command, context)).await,
        Command::Key(command) => Box::pin(key::run(command, context)).await,
        Command::Context(command) => Box::pin(self::context::run(command, context)).await,
        Command::Dev(command) => Box::pin(dev::run(command, context)).await,
        Command::Completion(args) => completion::run(&args, context),
        Command::Man(args) => man::run(&args, context),
    }
}

/// Runs `kr decode`. For the topics that consumers can read, it stands for `kr consume --decode`.
async fn run_decode(mut args: decode::DecodeArgs, context: &mut Context) -> Result<Exit, CliError> {
    args.expand_wildcards();
    let topic = match args.source()? {
        decode::Source::Files => return decode::files::run(&args, context).await,
        decode::Source::MetadataLog => return decode::metadata::run(&args, context).await,
        decode::Source::Topic(topic) => topic,
    };

    let decode::DecodeArgs { partitions, offset, until, tail, count, follow, json, .. } = args;
    let args = consume::ConsumeArgs {
        names: vec![topic],
        partitions,
        offset: Vec::from_iter(offset),
        until,
        tail,
        count,
        follow,
        json,
        decode: true,
        ..consume::ConsumeArgs::default()
    };
    consume::run(args, context).await
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    /// Options of a command must not have the names of global options, including hidden aliases.
    #[test]
    fn command_tree_is_consistent() {
        <Cli>::command().debug_assert();
    }
}
