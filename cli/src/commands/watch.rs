//! `kr watch`: prints each event in the cluster as a line of text, for scripts and screen readers. The events are the
//! same as in `kr tui`.
//!
//! It follows the metadata log if that is allowed, and otherwise compares polls. The format of the time shows the
//! source. If the cluster becomes unreachable, the command continues.

use kr_monitor::cluster_update::ClusterUpdate;
use kr_ops::topic::pattern::NamePattern;
use kr_text::list::remainder;
use std::collections::BTreeSet;
use std::time::Duration;

use jiff::Timestamp;
use kr_client::admin::TopicPartition;
use kr_monitor::event::scope::Scope;
use kr_monitor::event::{Change, Event, EventKind, EventTime};
use kr_monitor::format::line::{self, EventLine};
use kr_monitor::poller::PollerCommand;
use kr_monitor::poller::displayed::DisplayedContent;
use kr_monitor::poller::{self, PollOptions};
use kr_monitor::requests::Purpose;
use kr_monitor::snapshot::external::{ConnectionAdvice, ExternalObservation};
use kr_monitor::snapshot::{Observation, Source, UnknownReason};
use kr_text::duration::parse_duration;
use kr_text::local_time::show_exact_time;
use kr_wire::ids::{NodeId, PartitionId};
use serde_json::{Value, json};
use tokio::sync::mpsc;
use tokio::time::Instant;

use crate::commands::prelude::*;
use crate::inputs::selection::patterns::TopicFilter;
use crate::output::escape::escape;
use crate::output::json;

declare!("watch", selects: Cluster, needs: []);

const HELP: &str = "Examples:
  kr watch
  kr watch --kind leader,isr- --topic orders
  kr watch --broker 3
  kr watch --since-start --for 10s -o jsonl";

/// Capacity of the message queue.
const WAITING: usize = 1024;

/// Maximum number of different warnings about missing events.
const GAPS_MAX: usize = 100;

/// Time after the first event of a batch until the batch is printed, because its end is not marked.
const DEBOUNCE: Duration = Duration::from_millis(100);

/// Arguments of `kr watch`.
#[derive(Debug, Args)]
#[command(after_help = HELP)]
pub struct WatchArgs {
    /// Only these kinds of events, separated by commas
    #[arg(long = "kind", value_name = "KINDS", value_delimiter = ',')]
    kinds: Vec<KindArg>,
    #[command(flatten)]
    topics: TopicFilter,
    /// Only events of this partition of the topic
    #[arg(short = 'p', long, value_name = "N", requires = "topics")]
    partition: Option<i32>,
    /// Only events about this broker, its leaders and its ISR memberships
    #[arg(long, value_name = "ID", conflicts_with = "topics", add = Names::BROKERS)]
    broker: Option<i32>,
    /// Start with past events, as far back as the metadata log goes
    #[arg(long)]
    since_start: bool,
    /// Poll the cluster instead of following the metadata log
    #[arg(long, conflicts_with = "since_start")]
    poll: bool,
    /// Print every event instead of summarizing similar ones
    #[arg(long)]
    all: bool,
    /// Stop after this time, but not before the past events of --since-start are printed
    #[arg(long = "for", value_name = "DURATION", value_parser = parse_duration)]
    span: Option<Duration>,
    /// Stop after this many events
    #[arg(short = 'n', long = "limit", value_name = "N")]
    count: Option<u64>,
    /// Output format
    #[arg(short = 'o', long = "output", value_name = "FORMAT", value_enum, default_value_t = Form::Lines)]
    form: Form,
}

impl WatchArgs {
    fn wants_groups(&self) -> bool {
        self.kinds.is_empty() || self.kinds.contains(&KindArg::Group)
    }
}

/// Output formats of events.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Form {
    /// One line of text per event
    Lines,
    /// One JSON object per event
    Jsonl,
}

/// Event kinds on the command line.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum KindArg {
    /// Leader changes
    Leader,
    /// Replicas that left the ISR
    #[value(name = "isr-", alias = "isr-shrink")]
    IsrShrink,
    /// Replicas that joined the ISR
    #[value(name = "isr+", alias = "isr-expand")]
    IsrExpand,
    /// Replica assignments
    Replicas,
    /// Fenced brokers
    Fence,
    /// Unfenced brokers
    Unfence,
    /// Broker registrations
    Broker,
    /// Changes of the active controller
    Controller,
    /// Changes of the quorum's voters
    Voters,
    /// Created, changed and deleted topics
    Topic,
    /// Config and feature changes
    Config,
    /// Consumer group states
    Group,
    /// Times when the cluster did not answer
    Blind,
}

impl KindArg {
    fn kind(self) -> EventKind {
        match self {
            Self::Leader => EventKind::Leader,
            Self::IsrShrink => EventKind::IsrShrink,
            Self::IsrExpand => EventKind::IsrExpand,
            Self::Replicas => EventKind::Replicas,
            Self::Fence => EventKind::Fence,
            Self::Unfence => EventKind::Unfence,
            Self::Broker => EventKind::Broker,
            Self::Controller => EventKind::Controller,
            Self::Voters => EventKind::Voters,
            Self::Topic => EventKind::Topic,
            Self::Config => EventKind::Config,
            Self::Group => EventKind::Group,
            Self::Blind => EventKind::Blind,
        }
    }
}

/// Event as JSON.
#[derive(Debug, Serialize)]
struct EventRow {
    /// Always `kr.watch/v1`.
    kind: &'static str,
    /// Exact time, or the latest possible one.
    time: String,
    /// Earliest possible time; null if the time is exact.
    after: Option<String>,
    /// Kind of the event: leader, isr-, fence, ...
    event: String,
    /// True if the event comes from the metadata log, so that time and order are exact. False if it was found by
    /// comparing polls.
    is_exact: bool,
    /// Offset of its record in the metadata log.
    offset: Option<i64>,
    /// Number that events with the same cause share.
    batch: u64,
    topic: Option<String>,
    partition: Option<i32>,
    /// Details that depend on the kind of event.
    detail: Value,
    /// Description.
    text: String,
}

/// Runs `kr watch`.
pub async fn run(args: &WatchArgs, context: &mut Context) -> Result<Exit, CliError> {
    let topics = args.topics.parse()?;
    let mut options = PollOptions::new(context.client_options()?);
    options.adviser = context.adviser();
    options.follow_log = !args.poll;
    options.needs_log = args.since_start;
    let (sender, mut messages) = mpsc::channel(WAITING);
    let (wants, intents) = mpsc::unbounded_channel();
    // The list of groups is requested only if events of groups are wanted.
    let focus = DisplayedContent { group_list: args.wants_groups(), ..DisplayedContent::default() };
    // Sending cannot fail, because the poller runs until this function ends.
    let _ = wants.send(PollerCommand::Focus(focus));
    let poller = tokio::spawn(poller::run(options, intents, sender));
    let began = Timestamp::now().as_millisecond();
    let mut watch = Watch {
        args,
        topics,
        began,
        awaits_past: args.since_start,
        waiting: PendingEvents::default(),
        printed: 0,
        last_problem: None,
        advice: ConnectionAdvice::default(),
        gaps: BTreeSet::new(),
    };
    let ended = watch.listen(&mut messages, context).await;
    poller.abort();
    ended
}

/// Events of a batch that may be incomplete.
#[derive(Debug, Default)]
struct PendingEvents {
    events: Vec<Event>,
    /// Time at which the events are printed. Later events do not extend it, otherwise a continuous stream would never
    /// be printed.
    due: Option<Instant>,
}

impl PendingEvents {
    fn add(&mut self, events: impl IntoIterator<Item = Event>, now: Instant) {
        self.events.extend(events);
        if !self.events.is_empty() {
            self.due.get_or_insert(now + DEBOUNCE);
        }
    }
}

struct Watch<'a> {
    args: &'a WatchArgs,
    /// Selected topics, which may be created later.
    topics: Vec<NamePattern>,
    began: i64,
    /// True until the past events have arrived, or are known to be unavailable.
    awaits_past: bool,
    waiting: PendingEvents,
    printed: u64,
    /// Advice of the last failure that was printed.
    last_problem: Option<ConnectionAdvice>,
    /// Advice for the next failure.
    advice: ConnectionAdvice,
    /// Reasons for missing events that were printed.
    gaps: BTreeSet<String>,
}

impl Watch<'_> {
    async fn listen(
        &mut self,
        messages: &mut mpsc::Receiver<ClusterUpdate>,
        context: &mut Context,
    ) -> Result<Exit, CliError> {
        let end = self.args.span.map(|span| Instant::now() + span);
        loop {
            tokio::select! {
                update = messages.recv() => match update {
                    Some(update) => self.handle_message(update, context)?,
                    None => return Err(CliError::internal("the poller ended")),
                },
                () = wait_until(self.waiting.due) => self.print(context)?,
                () = wait_until(end), if !self.awaits_past => {
                    self.print(context)?;
                    return Ok(Exit::DONE);
                }
            }
            if self.args.count.is_some_and(|count| self.printed >= count) {
                return Ok(Exit::DONE);
            }
        }
    }

    /// Queues the wanted events of an update for printing. Also reports each gap once, and when the cluster stops or starts
    /// answering.
    fn handle_message(&mut self, update: ClusterUpdate, context: &mut Context) -> Result<(), CliError> {
        const WAITING_EVENTS_MAX: usize = 10_000;

        for gap in self.gaps_in(&update) {
            if self.gaps.len() < GAPS_MAX && self.gaps.insert(gap.clone()) {
                context.warning(gap);
            }
        }

        self.awaits_past &= !ends_past(&update);
        match update {
            ClusterUpdate::Events(events) => {
                let wanted = |event: &Event| self.wants(event);
                let events: Vec<Event> = events.into_iter().filter(wanted).collect();
                self.waiting.add(events, Instant::now());
                // Only events within a batch are combined, so earlier batches can be printed.
                if self.waiting.events.len() > WAITING_EVENTS_MAX {
                    self.print(context)?;
                }
            }
            ClusterUpdate::External(ExternalObservation::Advice(advice)) => self.advice = advice,
            // Problems are compared by their advice. The error text changes with the order in which brokers were asked.
            ClusterUpdate::Failed(failure)
                if failure.is_total && self.last_problem.as_ref() != Some(&self.advice) =>
            {
                let problem =
                    if self.advice.is_login { "cannot authenticate" } else { "no answer from the cluster" };
                context.status(format!("{problem}: {}", escape(&failure.error)));
                self.advice.hints.iter().for_each(|hint| context.tip(hint));
                self.last_problem = Some(self.advice.clone());
            }
            // Only this observation proves that the cluster answers. Others may consist of failures.
            ClusterUpdate::Observed(Observation::Cluster(_)) if self.last_problem.take().is_some() => {
                context.status("the cluster answers again")
            }
            _ => {}
        }
        Ok(())
    }

    /// Returns the reasons in a message why events may be missing.
    fn gaps_in(&self, update: &ClusterUpdate) -> Vec<String> {
        match update {
            ClusterUpdate::Observed(Observation::Hidden(seen)) => {
                let groups = if self.args.wants_groups() { seen.value.groups.as_ref() } else { None };
                seen.value.topics.iter().chain(groups).map(|hidden| format!("events of {hidden}")).collect()
            }
            ClusterUpdate::Observed(Observation::Groups(seen)) => {
                seen.value.1.iter().map(|gap| format!("events of groups may be missing: {gap}")).collect()
            }
            ClusterUpdate::Observed(Observation::Quorum(seen)) => match &seen.value {
                Err(gap @ UnknownReason::Denied(_)) => vec![format!("controller changes are unknown: {gap}")],
                _ => Vec::new(),
            },
            ClusterUpdate::Failed(failure)
                if failure.purpose == Purpose::MetadataLog && self.args.since_start =>
            {
                vec![format!("past events may be missing: {}", failure.error)]
            }
            _ => Vec::new(),
        }
    }

    fn wants(&self, event: &Event) -> bool {
        let is_new = self.args.since_start || event.when.latest().0 >= self.began;
        let kinds = &self.args.kinds;
        let is_of_kind = kinds.is_empty() || kinds.iter().any(|kind| kind.kind() == event.change.kind());
        is_new && is_of_kind && self.is_about(&event.change)
    }

    /// Returns true if a change concerns the selected objects, or if none were selected.
    fn is_about(&self, change: &Change) -> bool {
        let WatchArgs { partition, broker, .. } = self.args;
        if let Some(broker) = broker {
            return Scope::Broker(NodeId(*broker)).contains(change);
        }
        if self.topics.is_empty() {
            return true;
        }

        let Some(topic) = change.topic() else { return false };
        let scope = match partition {
            Some(partition) => Scope::Partition(TopicPartition::new(topic, PartitionId(*partition))),
            None => Scope::Topic(topic.into()),
        };
        self.topics.iter().any(|pattern| pattern.matches(topic)) && scope.contains(change)
    }

    fn print(&mut self, context: &mut Context) -> Result<(), CliError> {
        let events = std::mem::take(&mut self.waiting).events;
        let folds = self.args.form == Form::Lines && !self.args.all;
        let lines = if folds {
            line::fold(&events)
        } else {
            events.iter().map(|event| EventLine { event, alike: 0 }).collect()
        };
        for folded in lines {
            if self.args.count.is_some_and(|count| self.printed >= count) {
                break;
            }
            self.printed += 1;
            match self.args.form {
                Form::Lines => context.io.print(describe_line(folded))?,
                Form::Jsonl => {
                    let line = json::line(&row(folded.event));
                    context.io.print(line.map_err(CliError::json)?)?;
                }
            }
        }
        context.io.flush()
    }
}

/// Returns true if no past events can follow an update: the state at the end of the log has come, or the log cannot be read.
fn ends_past(update: &ClusterUpdate) -> bool {
    match update {
        ClusterUpdate::Observed(Observation::Topics(topics)) => topics.source == Source::MetadataLog,
        ClusterUpdate::Failed(failure) => failure.is_total || failure.purpose == Purpose::MetadataLog,
        _ => false,
    }
}

async fn wait_until(end: Option<Instant>) {
    match end {
        Some(end) => tokio::time::sleep_until(end).await,
        None => std::future::pending().await,
    }
}

fn describe_line(folded: EventLine<'_>) -> String {
    let event = folded.event;
    let label = event.change.kind().label();

    let mut text = format!(
        "{}  {:<8}  {}",
        show_exact_time(event.when.latest().0),
        label,
        line::describe_change(&event.change)
    );
    if let Some(more) = remainder(folded.alike) {
        text.push_str(&format!("  {more} like this"));
    }
    let within = line::within(event.when);
    if !within.is_empty() {
        text.push_str(&format!("  ({within})"));
    }
    format!("{}\n", escape(&text))
}

fn time(ms: i64) -> String {
    Timestamp::from_millisecond(ms).map_or_else(|_| ms.to_string(), |time| format!("{time:.3}"))
}

fn topic_of(change: &Change) -> Option<&str> {
    match change {
        Change::TopicCreated { topic, .. }
        | Change::TopicDeleted { topic }
        | Change::PartitionsAdded { topic, .. } => Some(topic),
        Change::Config { resource, .. } => resource.strip_prefix("topic "),
        other => other.topic_partition().map(|partition| &*partition.topic),
    }
}

fn row(event: &Event) -> EventRow {
    let after = match event.when {
        EventTime::At(_) => None,
        EventTime::Between(from, _) => Some(time(from.0)),
    };
    let topic_partition = event.change.topic_partition();
    EventRow {
        kind: "kr.watch/v1",
        time: time(event.when.latest().0),
        after,
        event: event.change.kind().word().to_lowercase(),
        is_exact: event.source == Source::MetadataLog,
        offset: event.offset.map(|offset| offset.0),
        batch: event.batch,
        topic: topic_of(&event.change).map(str::to_owned),
        partition: topic_partition.map(|topic_partition| topic_partition.partition.0),
        detail: detail(&event.change),
        text: line::describe_change(&event.change),
    }
}

/// Returns the JSON fields that are specific to the kind of a change.
fn detail(change: &Change) -> Value {
    let ids = |ids: &[kr_wire::ids::NodeId]| ids.iter().map(|id| id.0).collect::<Vec<_>>();
    let id = |id: &Option<kr_wire::ids::NodeId>| id.map(|id| id.0);
    let epoch = |epoch: &Option<kr_wire::ids::LeaderEpoch>| epoch.map(|epoch| epoch.0);

    match change {
        Change::Leader { from, to, from_epoch, to_epoch, is_unclean, .. } => json!({
            "from": id(from), "to": id(to), "from_epoch": epoch(from_epoch), "to_epoch": epoch(to_epoch),
            "hidden_steps": line::hidden_steps(*from_epoch, *to_epoch).unwrap_or(0), "is_unclean": is_unclean,
        }),
        Change::IsrShrink(change) | Change::IsrExpand(change) => json!({
            "from": ids(&change.from), "to": ids(&change.to), "epoch": epoch(&change.epoch),
        }),
        Change::Replicas { from, to, .. } | Change::Voters { from, to } => {
            json!({ "from": ids(from), "to": ids(to) })
        }
        Change::Fence(change)
        | Change::Unfence(change)
        | Change::Shutdown(change)
        | Change::Registered(change)
        | Change::Unregistered(change) => json!({
            "broker": change.broker.0, "broker_epoch": change.epoch.map(|epoch| epoch.0),
        }),
        Change::Controller { from, to, from_epoch, to_epoch, without } => json!({
            "from": id(from), "to": id(to), "from_epoch": epoch(from_epoch), "to_epoch": epoch(to_epoch),
            "without_ms": without.map(|span| span.as_millis()),
        }),
        Change::TopicCreated { partitions, .. } => json!({ "partitions": partitions }),
        Change::PartitionsAdded { from, to, .. } => json!({ "from": from, "to": to }),
        Change::TopicDeleted { .. } | Change::Migration(_) => json!({}),
        Change::Config { resource, key, value } => {
            json!({ "resource": &**resource, "key": &**key, "value": value.as_deref() })
        }
        Change::Feature { name, from, to } => json!({ "name": &**name, "from": from, "to": to }),
        Change::Group { id, from, to } => {
            json!({ "group": &**id, "from": from.as_deref(), "to": to.as_deref() })
        }
        Change::Blind { reason } => json!({ "reason": &**reason }),
        Change::Fault { verb, node } => json!({ "verb": &**verb, "node": id(node) }),
    }
}

#[cfg(test)]
mod tests {
    use kr_monitor::snapshot::Time;

    use super::*;

    #[test]
    fn continuous_events_do_not_delay_each_other() {
        let event = || Event {
            when: EventTime::At(Time(1)),
            source: Source::MetadataLog,
            offset: None,
            batch: 0,
            change: Change::TopicDeleted { topic: "orders".into() },
        };
        let (mut waiting, began) = (PendingEvents::default(), Instant::now());
        waiting.add([], began);
        assert_eq!(waiting.due, None);
        for step in 0..20 {
            waiting.add([event()], began + step * DEBOUNCE / 2);
        }
        assert_eq!((waiting.events.len(), waiting.due), (20, Some(began + DEBOUNCE)));
    }
}
