//! Details of objects as lines, which are shown on a page or beside a list.

use kr_client::admin::TopicPartition;
use kr_health::Subject;
use kr_monitor::event::EventKind;
use kr_monitor::event::scope::Scope;
use kr_monitor::format::words::{ids, text_or};
use kr_monitor::snapshot::{Partition, Reachability, UnknownReason};
use kr_monitor::state::health::Health;
use kr_monitor::state::tally::{BrokerTallies, FailureTallies};
use kr_monitor::state::{ClusterState, event_groups};
use kr_monitor::{explain, format};
use kr_text::count::counted;
use kr_wire::ids::NodeId;
use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use super::causes;
use super::text::{TIE, changed, outdated, outdated_remark, section, shorten_middle, wrap};
use super::unrecorded::absent;
use super::widgets::{DataTable, Heading, Pane, paragraph};
use crate::layout::PANE_MARGIN;
use crate::model::{Model, Page};
use crate::tables::{Entity, brokers, events, partitions, recent};
use crate::theme::{Part, Tone};

/// Draws the details of an object, as a page or beside a list.
pub fn draw(frame: &mut Frame<'_>, model: &Model, entity: &Entity, area: Rect) {
    let theme = model.theme;
    let area = match entity {
        Entity::Partition(name) => super::replicas::draw_log(frame, model, name, area),
        _ => area,
    };
    let width = area.inner(PANE_MARGIN).width;
    let (title, lines) = match entity {
        Entity::Topic(name) => return super::topic::draw(frame, model, name, area),
        Entity::Group(id) => return super::group::draw(frame, model, id, area),
        // The records page draws these itself.
        Entity::Records(_) | Entity::Record(..) => Default::default(),
        Entity::Partition(topic_partition) => {
            (topic_partition.to_string(), partition(model, topic_partition, width))
        }
        Entity::Broker(id) => (format!("broker {id}"), broker(model, *id, width)),
        Entity::Voter(id) => (format!("node {id}"), voter(model, *id, width)),
        Entity::Transaction(key) => (key.to_string(), super::transaction::lines(model, key, width)),
        Entity::Acl(acl) => ("ACL".to_owned(), super::acl::lines(model, acl, width)),
        Entity::Event(number) => ("event".to_owned(), event(model, *number, width)),
    };

    let is_polled = matches!(entity, Entity::Partition(_) | Entity::Broker(_) | Entity::Voter(_));
    let age = if is_polled { crate::model::page_age::page_age(model) } else { None };
    let title = shorten_middle(&title, area.width.saturating_sub(6), theme.symbols().cut);
    let has_focus = model.in_detail || matches!(model.page(), Page::Detail(_));
    let inner = Pane::new(theme, title)
        .note(outdated(theme, age))
        .focused(has_focus && model.overlay.is_none())
        .draw(frame, area);
    paragraph(frame, theme, inner, lines, model.detail_top);
}

/// Adds a line, wrapped to the width.
pub fn add(lines: &mut Vec<Line<'static>>, line: Line<'static>, width: u16, indent: usize) {
    lines.extend(wrap(line, width, indent));
}

fn partition(model: &Model, topic_partition: &TopicPartition, width: u16) -> Vec<Line<'static>> {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let Some(partition) = cluster.partition(topic_partition) else {
        return vec![theme.line("does not exist, or has not been loaded yet", Tone::Dim)];
    };

    let mut lines = Vec::new();
    add(&mut lines, facts(model, topic_partition, &partition), width, 0);
    if let Some(text) = explain::next_failure(cluster, topic_partition) {
        add(&mut lines, theme.line(text, Tone::Dim), width, 2);
    }

    lines.push(section(theme, "Replicas, each with its own log end", width));
    lines.extend(super::replicas::lines(model, topic_partition, &partition, width));
    findings(model, topic_partition, width, &mut lines);
    lines.push(section(theme, "Leader epochs", width));
    lines.extend(super::replicas::epochs(model, topic_partition, width));
    lines.push(section(theme, "Events of this partition", width));
    add_newest_events(model, &Scope::Partition(topic_partition.clone()), width, &mut lines);
    lines
}

/// Returns the summary line of a partition: health, leader, epoch and replicas, and ELR and high watermark if loaded.
fn facts(model: &Model, topic_partition: &TopicPartition, partition: &Partition<'_>) -> Line<'static> {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let health = cluster.health(topic_partition).unwrap_or(Health::Well);
    let leader =
        partitions::doubtful_leader(cluster, partition).unwrap_or_else(|| text_or(partition.leader, "none"));
    let preferred = match (partition.leader, partition.replicas.first()) {
        (Some(leader), Some(first)) if leader == *first => format!("{TIE}(preferred)"),
        (_, Some(first)) => format!("{TIE}(preferred:{TIE}{first})"),
        _ => String::new(),
    };
    let epoch = partition.epoch.map_or("?".to_owned(), |epoch| epoch.to_string());
    let min = cluster.min_isr(topic_partition).map_or("?".to_owned(), |min| min.to_string());
    let isr = partitions::describe_isr(cluster, topic_partition).unwrap_or_default();
    let isr = isr.replace(' ', &TIE.to_string());

    let mut line = theme.span(health.label(), partitions::tone(health))
        + theme.dim(format!("  leader{TIE}"))
        + theme.span(changed(theme, recent::leader(cluster, topic_partition), leader), Tone::Leader)
        + theme.plain(preferred)
        + theme.dim(format!("  epoch{TIE}"))
        + theme.plain(changed(theme, recent::epoch(cluster, topic_partition), epoch))
        + theme.dim(format!("  ISR{TIE}"))
        + theme.span(isr, partitions::tone(health))
        + theme.dim(format!("  replicas{TIE}"))
        + theme.plain(ids(partition.replicas))
        + theme.dim(format!("  min.isr{TIE}"))
        + theme.plain(min)
        + outdated_remark(theme, cluster.config_age(&topic_partition.topic));

    if let Some(elr) = cluster.elr.get(topic_partition) {
        let eligible = match &elr.value.eligible {
            Ok(nodes) => ids(nodes),
            Err(gap) => format!("? ({gap})"),
        };
        line = line + theme.dim(format!("  ELR{TIE}")) + theme.plain(eligible);
        line += outdated_remark(theme, cluster.elr_age(topic_partition));
    }
    if let Some(track) = cluster.ends.get(topic_partition) {
        let mark = match &track.latest.value.high_watermark {
            Ok(mark) => format::count(mark.0),
            Err(gap) => format!("? ({gap})"),
        };
        line = line + theme.dim(format!("  HW{TIE}")) + theme.plain(mark);
        line += outdated_remark(theme, cluster.ends_age(topic_partition));
    }
    line
}

/// Adds the alarms of a partition and its findings, each with evidence, conclusion and next steps. Without findings,
/// states that the partition is healthy, or why that is uncertain.
fn findings(model: &Model, topic_partition: &TopicPartition, width: u16, lines: &mut Vec<Line<'static>>) {
    let theme = model.theme;
    let cluster = model.cluster_state();
    lines.extend(causes::titles(model, &Subject::Partition(topic_partition.clone()), width));

    let explanations = explain::explain(cluster, topic_partition);
    if explanations.is_empty()
        && let Some(partition) = cluster.partition(topic_partition)
    {
        lines.push(section(theme, "Why?", width));
        let text = match doubt_about_health(model, partition.isr) {
            Some(doubt) => format!("it has a leader and all replicas are in the ISR, but {doubt}"),
            None => "no problems: it has a leader and all replicas are in sync".to_owned(),
        };
        add(lines, theme.line(text, Tone::Plain), width, 0);
    }

    for (index, finding) in explanations.into_iter().enumerate() {
        let question = if index == 0 { "Why?" } else { "Why else?" };
        let title = format!("{question} ({})", finding.confidence.name());
        lines.push(section(theme, title, width));

        for (index, evidence) in finding.evidence.iter().enumerate() {
            let when = evidence.when.map_or(String::new(), |when| format!("{} ", cluster.zone.when(when)));
            let line = theme.span(format!("{} ", index + 1), Tone::Dim)
                + theme.dim(when)
                + theme.plain(evidence.text.clone());
            add(lines, line, width, 2);
        }

        let conclusion = theme.span("so   ", Part::Key) + theme.span(finding.conclusion, Tone::Note);
        add(lines, conclusion, width, 5);
        for (index, step) in finding.next.iter().enumerate() {
            let label = theme.span(if index == 0 { "next " } else { "     " }, Part::Key);
            add(lines, label + theme.plain(crate::cli_equivalent::in_advice(model, step)), width, 5);
        }
    }
}

/// Returns the reason why a partition with this ISR and without findings may still have a problem.
fn doubt_about_health(model: &Model, isr: &[NodeId]) -> Option<String> {
    let cluster = model.cluster_state();
    if let Some(id) = isr.iter().find(|id| cluster.is_silent(**id)) {
        return Some(format!("broker {id} does not answer"));
    }
    if cluster.is_quorum_lost() {
        return Some("no controller answers, so this may be outdated".to_owned());
    }
    let gap = cluster.diagnosis.transactions.gap.as_ref()?;
    Some(format!("hanging transactions are unknown: {gap}"))
}

/// Adds the newest events of a scope.
pub fn add_newest_events(model: &Model, scope: &Scope, width: u16, lines: &mut Vec<Line<'static>>) {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let before = lines.len();
    for event in cluster.events_about(scope).take(8) {
        add(lines, event_line(model, event, !matches!(scope, Scope::Partition(_))), width, 2);
    }
    if lines.len() == before {
        lines.push(theme.line("none since kr started", Tone::Dim));
    }
}

fn event_line(model: &Model, event: &kr_monitor::event::Event, with_subject: bool) -> Line<'static> {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let kind = event.change.kind();
    let subject = if with_subject { format!("{}: ", events::subject(&event.change)) } else { String::new() };
    theme.span(format!("{} ", cluster.zone.when(event.when)), Tone::Dim)
        + theme.span(format!("{} ", theme.symbols().bullet), events::tone(kind))
        + theme.plain(format!("{subject}{}", events::describe_event(&event.change)))
}

/// Returns the details of a broker: state, load, reachability, the effect of its failure, disks and events.
fn broker(model: &Model, id: NodeId, width: u16) -> Vec<Line<'static>> {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let mut lines = Vec::new();
    let Some(broker) = cluster.broker(id) else {
        lines.push(theme.line("not registered, or not loaded yet", Tone::Dim));
        lines.push(section(theme, "Events", width));
        add_newest_events(model, &Scope::Broker(id), width, &mut lines);
        return lines;
    };

    let (_, tone) = brokers::state(cluster, broker);
    let rack = broker.rack.as_deref().unwrap_or("none");
    let mut head = theme.span(brokers::label(cluster, broker), tone)
        + theme.plain(format!("  {}  rack {rack}", broker.address));
    if cluster.controller() == Some(id) {
        head += theme.span("  active controller", Tone::Leader);
    }
    if let Some(epoch) = broker.epoch {
        head += theme.dim(format!("  broker epoch {epoch}"));
    }
    add(&mut lines, head, width, 0);

    let BrokerTallies { leads, preferred, replicas, lagging } = cluster.broker_tallies(id);
    let text = format!(
        "leads {leads} (preferred leader of {preferred}), {}, {lagging} of them not in the ISR",
        replicas.counted("replica")
    );
    add(&mut lines, theme.line(text, Tone::Plain), width, 0);

    if let Some(pulse) = cluster.pulses.get(&id) {
        let applied = match &pulse.value.applied {
            Ok(offset) => format!("{offset}"),
            Err(gap) => format!("? ({gap})"),
        };
        let text = match &pulse.value.round_trip {
            Ok(took) => {
                let took = format::span(cluster.response_time(id).unwrap_or(*took));
                format!("metadata applied up to {applied}, round trip {took}")
            }
            Err(gap) => format!("does not answer: {gap}"),
        };
        add(&mut lines, theme.plain(text) + outdated_remark(theme, cluster.pulse_age(id)), width, 0);
    }

    if let Some(seen) = cluster.reach.get(&id) {
        let text = format!("connection from here: {}", describe_reachability(&seen.value));
        add(&mut lines, theme.plain(text) + outdated_remark(theme, cluster.reach_age(id)), width, 0);
    }
    let configs =
        crate::cli_equivalent::in_advice(model, &format!("configs: `kr broker config get {id} --all`"));
    add(&mut lines, theme.line(configs, Tone::Dim), width, 2);

    if broker.is_fenced || (cluster.has_no_controller() && cluster.is_silent(id)) {
        lines.push(section(theme, "Effect of its failure", width));
        add(&mut lines, theme.line(actual_effect(cluster, id), Tone::Plain), width, 0);
    } else {
        lines.push(section(theme, "If it fails now", width));
        lines.extend(predicted_effect(model, id).into_iter().flat_map(|line| wrap(line, width, 0)));
    }
    disks(model, id, width, &mut lines);
    lines.push(section(theme, "Events of this broker", width));
    add_newest_events(model, &Scope::Broker(id), width, &mut lines);
    lines
}

fn describe_reachability(reach: &Reachability) -> String {
    match reach {
        Reachability::Answers(took) => format!("answers in {}", format::span(*took)),
        Reachability::Refused => "refused: the host answers, the port is closed".to_owned(),
        Reachability::Silent(after) => format!("no answer for {}", format::span(*after)),
        Reachability::Stuck(after) => format!("connects, no answer for {}", format::span(*after)),
        Reachability::Failed(error) => error.to_string(),
    }
}

/// Describes the effect of a failed broker on the partitions.
fn actual_effect(cluster: &ClusterState, id: NodeId) -> String {
    let partitions = cluster.partition_tallies();
    format!(
        "missing from {}; in the whole cluster {} below min ISR, {} offline",
        cluster.broker_tallies(id).lagging.counted("ISR"),
        partitions.below_min.counted("partition"),
        partitions.offline
    )
}

/// Returns the effect that a broker's failure would have. It is green only if it is known to be harmless.
fn predicted_effect(model: &Model, id: NodeId) -> Vec<Line<'static>> {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let FailureTallies { new_leaders, below_min, offline, unknown_min } = cluster.failure_tallies(id);
    let keeps_quorum = explain::keeps_quorum(cluster, id);

    let tone = if offline.is_positive() {
        Tone::Bad
    } else if below_min.is_positive() {
        Tone::Warn
    } else if offline.is_zero() && below_min.is_zero() && keeps_quorum == Some(true) {
        Tone::Good
    } else {
        Tone::Plain
    };
    let verb = if new_leaders.at_least() == Some(1) { "moves" } else { "move" };
    let effect = format!("{} below min ISR and {offline} offline", below_min.counted("partition"));
    let mut lines = vec![
        theme.plain(format!("{} {verb}, leaving ", new_leaders.counted("leader"))) + theme.span(effect, tone),
    ];

    match (explain::no_failover(cluster, &[id]), keeps_quorum) {
        (Some(reason), _) => lines.push(theme.line(format!("but {reason}"), Tone::Bad)),
        (None, Some(false)) => {
            lines.push(theme.line("but the controller quorum has no voter to spare", Tone::Bad))
        }
        (None, None) => lines.push(theme.line("the effect on the controller quorum is unknown", Tone::Dim)),
        (None, Some(true)) => {}
    }

    if let Some(silent) = cluster.silent_brokers().find(|silent| *silent != id) {
        lines.push(
            theme.line(format!("broker {silent} does not answer, so the ISRs may be outdated"), Tone::Dim),
        );
    }
    if unknown_min.is_positive() {
        let mut failures = cluster.configs.values().filter_map(|config| config.value.min_isr.as_ref().err());
        let why = text_or(failures.find(|reason| **reason != UnknownReason::NotAsked), absent(model));
        let text = format!("min.insync.replicas of {}: {why}", unknown_min.counted("partition"));
        lines.push(theme.line(text, Tone::Dim));
    }
    lines.extend(cluster.diagnosis.hidden.topics.iter().map(|hidden| theme.line(&**hidden, Tone::Dim)));
    lines.push(theme.line("(with the present ISRs, without unclean elections)", Tone::Dim));
    lines
}

fn disks(model: &Model, id: NodeId, width: u16, lines: &mut Vec<Line<'static>>) {
    let theme = model.theme;
    let Some(disks) = model.cluster_state().disks.get(&id) else { return };
    lines.push(section(theme, "Log directories", width));
    match &disks.value.directories {
        Ok(directories) => {
            for directory in directories {
                let bytes: u64 = directory.replicas.iter().map(|(_, bytes)| *bytes).sum();
                let free = directory
                    .usable_bytes
                    .map_or(String::new(), |free| format!(", {} free", format::bytes(free)));
                let (content, tone) = match &directory.error {
                    Some(error) => (format!("{error} !"), Tone::Bad),
                    None => {
                        let replicas = counted(directory.replicas.len(), "replica");
                        (format!("{} in {replicas}{free}", format::bytes(bytes)), Tone::Plain)
                    }
                };
                let text = format!("{}  {content}", directory.path);
                add(
                    lines,
                    theme.span(text, tone) + outdated_remark(theme, model.cluster_state().disks_age(id)),
                    width,
                    2,
                );
            }
        }
        Err(gap) => add(lines, theme.line(format!("unknown: {gap}"), Tone::Dim), width, 0),
    }
}

fn voter(model: &Model, id: NodeId, width: u16) -> Vec<Line<'static>> {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let mut lines = Vec::new();
    add(&mut lines, super::quorum::margin(model), width, 0);

    lines.push(section(theme, "Controller epochs", width));
    let headings = vec![Heading::right("EPOCH"), Heading::right("ACTIVE"), Heading::left("SINCE")];
    let rows = cluster.terms.iter().map(|term| {
        vec![
            theme.plain(text_or(term.epoch, "?")),
            theme.span(text_or(term.leader, "none"), Tone::Leader),
            theme.plain(cluster.zone.when(term.since)),
        ]
    });
    lines.extend(DataTable::new(theme, headings, rows.collect()).into_lines(width));

    if cluster.broker(id).is_some() {
        lines.push(section(theme, format!("Broker {id}"), width));
        lines.extend(broker(model, id, width));
    } else {
        lines.push(section(theme, format!("Events of node {id}"), width));
        add_newest_events(model, &Scope::Broker(id), width, &mut lines);
    }
    lines
}

fn event(model: &Model, number: u64, width: u16) -> Vec<Line<'static>> {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let Some(event) = cluster.event(number) else {
        return vec![theme.line("no longer kept: too old", Tone::Dim)];
    };

    let mut lines = Vec::new();
    add(&mut lines, event_line(model, event, true), width, 2);
    let offset = event.offset.map_or(String::new(), |offset| format!(", offset {offset}"));
    add(&mut lines, theme.line(format!("source: {}{offset}", event.source.name()), Tone::Dim), width, 0);
    let key_hint = match Page::of_change(&event.change) {
        Some(_) => "enter opens the resource, t shows the cluster at that moment",
        None => "t shows the cluster at that moment",
    };
    if matches!(model.page(), Page::Detail(_)) {
        add(&mut lines, theme.line(key_hint, Tone::Dim), width, 0);
    }

    add_batch(model, event, number, width, &mut lines);
    if let Some(partition) = event.change.topic_partition() {
        findings(model, partition, width, &mut lines);
    }
    lines
}

/// Adds a summary of the batch of an event and its first other events, unless the event is alone in it.
fn add_batch(
    model: &Model,
    event: &kr_monitor::event::Event,
    number: u64,
    width: u16,
    lines: &mut Vec<Line<'static>>,
) {
    const OTHERS_MAX: usize = 12;
    let theme = model.theme;
    let cluster = model.cluster_state();
    let groups = || event_groups::of_batch(&cluster.event_groups, number);
    let count = |kind: EventKind| -> i64 {
        groups().filter(|group| group.kind == kind).map(|group| i64::from(group.count)).sum()
    };
    let all: i64 = EventKind::ALL.into_iter().map(count).sum();
    if all <= 1 {
        return;
    }

    lines.push(section(theme, "Changed together with it", width));
    let offline: u32 = groups().map(|group| group.offline).sum();
    let text = format!(
        "{} changes: {} leader changes, {} ISR shrinks, {} ISR expands, {} offline",
        format::count(all),
        format::count(count(EventKind::Leader)),
        format::count(count(EventKind::IsrShrink)),
        format::count(count(EventKind::IsrExpand)),
        format::count(offline.into())
    );
    add(lines, theme.line(text, Tone::Plain), width, 0);

    // Events of a batch have consecutive numbers, but the oldest may have been dropped.
    let batch_start = groups().next().map_or(number, |group| group.batch);
    let others =
        (batch_start.max(cluster.first_event())..cluster.events_seen).filter(|other| *other != number);
    let others = others.map_while(|number| cluster.event(number));
    for other in others.take_while(|other| other.batch == event.batch).take(OTHERS_MAX) {
        add(lines, event_line(model, other, true), width, 2);
    }
}
