//! Details of objects as lines, which are shown on a page or beside a list.

use kr_client::admin::TopicPartition;
use kr_text::count::counted;
use kr_wire::ids::NodeId;

use crate::event::EventKind;
use crate::model::cluster_state::ClusterState;
use crate::model::health::Health;
use crate::model::scope::Scope;
use crate::model::table::Entity;
use crate::model::{Model, Page, brokers, clock, event_groups, events, partitions};
use crate::snapshot::{Known, Partition, Reachability};
use crate::theme::{Part, Tone};
use crate::why;

use super::painter::{Line, TIE};

/// Returns the title and the lines of an object, wrapped to the width.
pub fn of(model: &Model, entity: &Entity, width: u16) -> (String, Vec<Line>) {
    let cluster = model.cluster_state();
    match entity {
        Entity::Partition(topic_partition) => {
            (topic_partition.to_string(), partition(model, topic_partition, width))
        }
        Entity::Broker(id) => (format!("broker {id}"), broker(model, *id, width)),
        Entity::Voter(id) => (format!("node {id}"), voter(model, *id, width)),
        Entity::Topic(name) => (name.to_string(), topic(model, name, width)),
        Entity::Group(id) => (id.to_string(), super::group::lines(cluster, id, width)),
        Entity::Records(topic_partition) => super::records::of(model, topic_partition, width),
        Entity::Event(number) => ("event".to_owned(), event(model, *number, width)),
    }
}

/// Returns the heading of a section.
pub fn section(model: &Model, title: impl AsRef<str>, width: u16) -> Line {
    let rule = model.theme.rule();
    let title = title.as_ref();
    let rest = usize::from(width).saturating_sub(title.len() + 4);
    Line::default()
        .part(rule.repeat(2), Part::Rule)
        .part(format!(" {title} "), Part::Title)
        .part(rule.repeat(rest), Part::Rule)
}

/// Adds a line, wrapped to the width.
pub fn add(lines: &mut Vec<Line>, line: Line, width: u16, indent: usize) {
    lines.extend(line.wrapped(width, indent));
}

fn partition(model: &Model, topic_partition: &TopicPartition, width: u16) -> Vec<Line> {
    let cluster = model.cluster_state();
    let mut lines = Vec::new();
    let Some(partition) = cluster.partition(topic_partition) else {
        return vec![Line::dim(" does not exist, or has not been loaded yet")];
    };
    add(&mut lines, facts(cluster, topic_partition, &partition), width, 1);
    if let Some(text) = why::next_failure(cluster, topic_partition) {
        add(&mut lines, Line::dim(format!(" {text}")), width, 3);
    }
    lines.push(section(model, "Replicas, each with its own log end", width));
    lines.extend(super::replicas::lines(cluster, topic_partition, &partition, width));
    findings(model, topic_partition, width, &mut lines);
    lines.push(section(model, "Leader epochs", width));
    lines.extend(super::replicas::epochs(cluster, topic_partition));
    lines.push(section(model, "Events of this partition", width));
    add_newest_events(model, &Scope::Partition(topic_partition.clone()), width, &mut lines);
    lines
}

fn facts(cluster: &ClusterState, topic_partition: &TopicPartition, partition: &Partition<'_>) -> Line {
    let health = cluster.health(topic_partition).unwrap_or(Health::Well);
    let leader = partition.leader.map_or("none".to_owned(), |id| id.to_string());
    let preferred = match (partition.leader, partition.replicas.first()) {
        (Some(leader), Some(first)) if leader == *first => format!("{TIE}(preferred)"),
        (_, Some(first)) => format!("{TIE}(preferred:{TIE}{first})"),
        _ => String::new(),
    };
    let epoch = partition.epoch.map_or("?".to_owned(), |epoch| epoch.to_string());
    let min = cluster.min_isr(topic_partition).map_or("?".to_owned(), |min| min.to_string());
    let mut line = Line::plain(" ")
        .and(health.word(), partitions::tone(health))
        .and(format!("  leader{TIE}"), Tone::Dim)
        .and(leader, Tone::Leader)
        .and(preferred, Tone::Plain)
        .and(format!("  epoch{TIE}"), Tone::Dim)
        .and(epoch, Tone::Plain)
        .and(format!("  ISR{TIE}"), Tone::Dim)
        .and(crate::model::words::ids(partition.isr), partitions::tone(health))
        .and(format!("{TIE}of{TIE}"), Tone::Dim)
        .and(crate::model::words::ids(partition.replicas), Tone::Plain)
        .and(format!("  min.isr{TIE}"), Tone::Dim)
        .and(min, Tone::Plain);
    if let Some(elr) = cluster.elr.get(topic_partition) {
        let told = |nodes: &Known<Vec<NodeId>>| match nodes {
            Ok(nodes) => crate::model::words::ids(nodes),
            Err(gap) => format!("? ({gap})"),
        };
        line = line.and(format!("  ELR{TIE}"), Tone::Dim).and(told(&elr.value.eligible), Tone::Plain);
    }
    if let Some(track) = cluster.ends.get(topic_partition) {
        let mark = match &track.latest.value.high_watermark {
            Ok(mark) => clock::count(mark.0),
            Err(gap) => format!("? ({gap})"),
        };
        line = line.and(format!("  HW{TIE}"), Tone::Dim).and(mark, Tone::Plain);
    }
    line
}

fn findings(model: &Model, topic_partition: &TopicPartition, width: u16, lines: &mut Vec<Line>) {
    let cluster = model.cluster_state();
    let all = why::explain(cluster, topic_partition);
    if all.is_empty() && cluster.partition(topic_partition).is_some() {
        lines.push(section(model, "Why?", width));
        let isr = cluster.partition(topic_partition).map_or(&[][..], |partition| partition.isr);
        let silent = isr.iter().find(|id| cluster.is_silent(**id));
        let doubt = match (silent, &cluster.diagnosis.transactions.gap) {
            (Some(id), _) => Some(format!("broker {id} does not answer")),
            _ if cluster.is_quorum_lost() => {
                Some("no controller answers, so this may be outdated".to_owned())
            }
            (None, gap) => gap.as_ref().map(|gap| format!("hanging transactions are unknown: {gap}")),
        };
        let text = match doubt {
            Some(doubt) => format!(" it has a leader and all replicas are in the ISR, but {doubt}"),
            None => " no problems: it has a leader and all replicas are in sync".to_owned(),
        };
        add(lines, Line::plain(text), width, 1);
    }
    for finding in all {
        let title = format!("Why? ({})", finding.confidence.name());
        lines.push(section(model, title, width));
        for (index, evidence) in finding.evidence.iter().enumerate() {
            let when = evidence.when.map_or(String::new(), |when| format!("{} ", cluster.zone.when(when)));
            let line = Line::default()
                .and(format!(" {} ", index + 1), Tone::Dim)
                .and(when, Tone::Dim)
                .and(evidence.text.clone(), Tone::Plain);
            add(lines, line, width, 3);
        }
        let so = Line::default().part(" so   ", Part::Key).and(finding.conclusion, Tone::Note);
        add(lines, so, width, 6);
        let next = Line::default().part(" next ", Part::Key).and(finding.next.join(" | "), Tone::Plain);
        add(lines, next, width, 6);
    }
}

/// Adds the newest events of a scope.
fn add_newest_events(model: &Model, scope: &Scope, width: u16, lines: &mut Vec<Line>) {
    let cluster = model.cluster_state();
    let before = lines.len();
    for event in cluster.events_about(scope).take(8) {
        lines.extend(event_line(cluster, event, matches!(scope, Scope::Broker(_))).wrapped(width, 3));
    }
    if lines.len() == before {
        lines.push(Line::dim(" none since kr started"));
    }
}

fn event_line(cluster: &ClusterState, event: &crate::event::Event, with_subject: bool) -> Line {
    let kind = event.change.kind();
    let subject = if with_subject { format!("{} ", events::subject(&event.change)) } else { String::new() };
    Line::default()
        .and(format!(" {:<14} ", cluster.zone.when(event.when)), Tone::Dim)
        .and(format!("{:<8} ", kind.word()), events::tone(kind))
        .and(format!("{subject}{}", events::describe_event(&event.change)), Tone::Plain)
}

fn broker(model: &Model, id: NodeId, width: u16) -> Vec<Line> {
    let cluster = model.cluster_state();
    let mut lines = Vec::new();
    let Some(broker) = cluster.broker(id) else {
        lines.push(Line::dim(" not registered, or not loaded yet"));
        lines.push(section(model, "Events", width));
        add_newest_events(model, &Scope::Broker(id), width, &mut lines);
        return lines;
    };
    let (state, tone) = brokers::state(cluster, broker);
    let rack = broker.rack.as_deref().unwrap_or("none");
    let mut head = Line::plain(" ")
        .and(state.text().unwrap_or_default(), tone)
        .and(format!("  {}  rack {rack}", broker.address), Tone::Plain);
    if cluster.controller() == Some(id) {
        head = head.and("  active controller", Tone::Leader);
    }
    if let Some(epoch) = broker.epoch {
        head = head.and(format!("  broker epoch {epoch}"), Tone::Dim);
    }
    add(&mut lines, head, width, 1);
    let load = cluster.loads.get(&id).copied().unwrap_or_default();
    let text = format!(
        " leads {} (preferred leader of {}), {}, {} of them not in the ISR",
        clock::count(load.leads),
        clock::count(load.preferred),
        clock::counted(load.replicas, "replica"),
        clock::count(load.lagging)
    );
    add(&mut lines, Line::plain(text), width, 1);
    if let Some(pulse) = cluster.pulses.get(&id) {
        let applied = match &pulse.value.applied {
            Ok(offset) => format!("{offset}"),
            Err(gap) => format!("? ({gap})"),
        };
        let text = match &pulse.value.round_trip {
            Ok(took) => format!(" metadata applied up to {applied}, round trip {}", clock::span(*took)),
            Err(gap) => format!(" does not answer: {gap}"),
        };
        add(&mut lines, Line::plain(text), width, 1);
    }
    if let Some(seen) = cluster.reach.get(&id) {
        let text = format!(" connection from here: {}", describe_reachability(&seen.value));
        add(&mut lines, Line::plain(text), width, 1);
    }
    let title = if broker.is_fenced { "Effect of its failure" } else { "If it fails now" };
    lines.push(section(model, title, width));
    blast(cluster, id, broker.is_fenced, width, &mut lines);
    disks(model, id, width, &mut lines);
    lines.push(section(model, "Events of this broker", width));
    add_newest_events(model, &Scope::Broker(id), width, &mut lines);
    lines
}

fn describe_reachability(reach: &Reachability) -> String {
    match reach {
        Reachability::Answers(took) => format!("answers in {}", clock::span(*took)),
        Reachability::Refused => "refused: the host answers, the port is closed".to_owned(),
        Reachability::Silent(after) => format!("silent for {}", clock::span(*after)),
        Reachability::Stuck(after) => format!("connects, no answer for {}", clock::span(*after)),
        Reachability::Failed(error) => error.to_string(),
    }
}

fn blast(cluster: &ClusterState, id: NodeId, is_fenced: bool, width: u16, lines: &mut Vec<Line>) {
    if is_fenced {
        let load = cluster.loads.get(&id).copied().unwrap_or_default();
        let text = format!(
            " missing from {} ISRs; in the whole cluster {} partitions below min ISR, {} offline",
            clock::count(load.lagging),
            cluster.counts.under_min,
            cluster.counts.offline
        );
        add(lines, Line::plain(text), width, 1);
        return;
    }
    let blast = why::blast(cluster, id);
    let tone = if blast.offline > 0 {
        Tone::Bad
    } else if blast.under_min > 0 {
        Tone::Warn
    } else {
        Tone::Good
    };
    let line = Line::plain(format!(" another leader for {}, ", clock::counted(blast.leaders, "partition")))
        .and(format!("{} fall below min ISR, {} go offline", blast.under_min, blast.offline), tone);
    add(lines, line, width, 1);
    if blast.unknown > 0 {
        let text = format!(
            " min.insync.replicas of {} is unknown so far",
            clock::counted(blast.unknown, "partition")
        );
        add(lines, Line::dim(text), width, 1);
    }
    add(lines, Line::dim(" (with the present ISRs, without unclean elections)"), width, 1);
}

fn disks(model: &Model, id: NodeId, width: u16, lines: &mut Vec<Line>) {
    let Some(disks) = model.cluster_state().disks.get(&id) else { return };
    lines.push(section(model, "Log directories", width));
    match &disks.value.directories {
        Ok(directories) => {
            for directory in directories {
                let bytes: u64 = directory.replicas.iter().map(|(_, bytes)| *bytes).sum();
                let free = directory
                    .usable_bytes
                    .map_or(String::new(), |free| format!(", {} free", clock::bytes(free)));
                let error = directory.error.as_deref().map_or(String::new(), |error| format!("  {error} !!"));
                let tone = if directory.error.is_some() { Tone::Bad } else { Tone::Plain };
                let text = format!(
                    " {}  {} in {}{free}{error}",
                    directory.path,
                    clock::bytes(bytes),
                    counted(directory.replicas.len(), "replica")
                );
                add(lines, Line::default().and(text, tone), width, 3);
            }
        }
        Err(gap) => add(lines, Line::dim(format!(" unknown: {gap}")), width, 1),
    }
}

fn voter(model: &Model, id: NodeId, width: u16) -> Vec<Line> {
    let cluster = model.cluster_state();
    let mut lines = Vec::new();
    add(&mut lines, super::quorum::margin(cluster), width, 1);
    lines.push(section(model, "Active controllers", width));
    lines.push(Line::default().part(format!(" {:>6}  {:>6}  since", "epoch", "leader"), Part::Head));
    for term in &cluster.terms {
        let epoch = term.epoch.map_or("?".to_owned(), |epoch| epoch.to_string());
        let leader = term.leader.map_or("none".to_owned(), |id| id.to_string());
        lines.push(
            Line::plain(format!(" {epoch:>6}  "))
                .and(format!("{leader:>6}"), Tone::Leader)
                .and(format!("  {}", cluster.zone.when(term.since)), Tone::Plain),
        );
    }
    if cluster.broker(id).is_some() {
        lines.push(section(model, format!("Broker {id}"), width));
        lines.extend(broker(model, id, width));
    } else {
        lines.push(section(model, format!("Events of node {id}"), width));
        add_newest_events(model, &Scope::Broker(id), width, &mut lines);
    }
    lines
}

fn topic(model: &Model, name: &str, width: u16) -> Vec<Line> {
    let cluster = model.cluster_state();
    let mut lines = Vec::new();
    let Some(topic) = cluster.topic(name) else {
        return vec![Line::dim(" does not exist, or is not loaded yet")];
    };
    let id = topic.columns.id.map_or("?".to_owned(), |id| id.to_string());
    let text = format!(" {}, id {id}", clock::counted(topic.columns.len() as i64, "partition"));
    add(&mut lines, Line::plain(text), width, 1);
    lines.push(section(model, "Partitions", width));
    // The state is more important than the replicas.
    let has_replicas = width >= 56;
    let replicas = if has_replicas { format!("{:<10} ", "replicas") } else { String::new() };
    let head = format!(" {:>4}  {:>5}  {:>5}  {:<10} {replicas}state", "part", "lead", "epoch", "ISR");
    lines.push(Line::default().part(head, Part::Head));
    let summary = cluster.topic_summary(name);
    for (number, partition) in topic.columns.partitions().take(200) {
        let health = summary.as_ref().map_or(Health::Well, |summary| summary.health(number));
        let leader = partition.leader.map_or("none".to_owned(), |id| id.to_string());
        let epoch = partition.epoch.map_or("?".to_owned(), |epoch| epoch.to_string());
        let replicas = match has_replicas {
            true => format!("{:<10} ", crate::model::words::ids(partition.replicas)),
            false => String::new(),
        };
        lines.push(
            Line::plain(format!(" {number:>4}  "))
                .and(format!("{leader:>5}"), Tone::Leader)
                .and(format!("  {epoch:>5}  "), Tone::Plain)
                .and(format!("{:<10} ", crate::model::words::ids(partition.isr)), partitions::tone(health))
                .and(replicas, Tone::Plain)
                .and(health.word(), partitions::tone(health)),
        );
    }
    if let Some(config) = cluster.configs.get(name) {
        lines.push(section(model, "Configs set on this topic", width));
        for (key, value) in &config.value.overrides {
            let value = value.as_deref().unwrap_or("(hidden)");
            add(&mut lines, Line::plain(format!(" {key} = {value}")), width, 3);
        }
        match &config.value.min_isr {
            _ if !config.value.overrides.is_empty() => {}
            Ok(_) => lines.push(Line::dim(" none")),
            Err(gap) => add(&mut lines, Line::dim(format!(" unknown: {gap}")), width, 1),
        }
    }
    lines.push(section(model, "Events of this topic", width));
    add_newest_events(model, &Scope::Topic(topic.columns.name.clone()), width, &mut lines);
    lines
}

fn event(model: &Model, number: u64, width: u16) -> Vec<Line> {
    let cluster = model.cluster_state();
    let Some(event) = cluster.event(number) else { return vec![Line::dim(" no longer kept: too old")] };
    let mut lines = Vec::new();
    add(&mut lines, event_line(cluster, event, true), width, 3);
    let offset = event.offset.map_or(String::new(), |offset| format!(", offset {offset}"));
    add(&mut lines, Line::dim(format!(" source: {}{offset}", event.source.name())), width, 1);
    let ways = match Page::of_change(&event.change) {
        Some(_) => " enter opens the resource, t shows the cluster at that moment",
        None => " t shows the cluster at that moment",
    };
    if matches!(model.page(), Page::Detail(_)) {
        add(&mut lines, Line::dim(ways), width, 1);
    }
    let count = |kind: EventKind| -> i64 {
        event_groups::of_batch(&cluster.event_groups, number)
            .filter(|event_group| event_group.kind == kind)
            .map(|event_group| i64::from(event_group.count))
            .sum()
    };
    let all: i64 = EventKind::ALL.into_iter().map(count).sum();
    if all > 1 {
        lines.push(section(model, "Changed together with it", width));
        let offline: u32 = event_groups::of_batch(&cluster.event_groups, number)
            .map(|event_group| event_group.offline)
            .sum();
        let text = format!(
            " {} changes: {} leader changes, {} ISR-, {} ISR+, {} offline",
            clock::count(all),
            clock::count(count(EventKind::Leader)),
            clock::count(count(EventKind::IsrShrink)),
            clock::count(count(EventKind::IsrExpand)),
            clock::count(offline.into())
        );
        add(&mut lines, Line::plain(text), width, 1);
        let first = event_groups::of_batch(&cluster.event_groups, number)
            .next()
            .map_or(number, |event_group| event_group.batch);
        let others = (first.max(cluster.first_event())..cluster.events_seen).filter(|other| *other != number);
        let others = others.map_while(|number| cluster.event(number));
        for other in others.take_while(|other| other.batch == event.batch).take(12) {
            add(&mut lines, event_line(cluster, other, true), width, 3);
        }
    }
    if let Some(partition) = event.change.topic_partition() {
        findings(model, partition, width, &mut lines);
    }
    lines
}
