//! Picture of a step: the replicas of logs, and tables of what they contain. Pure.

use std::collections::BTreeMap;

use kr_client::produce::Acks;
use kr_log::layout::{FileKind, offset_file};
use kr_monitor::format::words::ids;
use kr_monitor::format::{count, counted};
use kr_monitor::lab::scenario::Emphasis::{self, Bad, Faded, Good, Pending, Plain};
use kr_monitor::lab::scenario::{FactTable, Picture, PicturePane};
use kr_monitor::probe::acks_setting;
use kr_text::list::comma_separated;
use kr_wire::ids::{NodeId, Offset, PartitionId, TopicId};
use kr_wire::metadata_records::{FencedChange, LeaderChange, MetadataRecord};

use crate::cast::{BROKERS, CONSUMERS, TOPIC, VOTERS, node_name};
use crate::cues::cues;
use crate::log_files::{Content, Record};
use crate::lookup::{LookedUpBatch, Lookup};
use crate::observed::{ConsumerState, Log, Observed};

/// Number of metadata records in their table.
const NEWEST_RECORDS: usize = 12;

/// Content of a pane.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Subject {
    /// The metadata log on the controllers.
    Controllers,
    /// The metadata log on all nodes.
    AllNodes,
    /// Its newest records.
    MetadataRecords,
    /// The replicas of the scenario's partition.
    Partition,
    /// The replicas of the group's partition of `__consumer_offsets`.
    Offsets,
    /// The records of the partition that only its first leader has got.
    Tail,
    /// The segments of the partition's leader.
    Segments,
    /// The batches of one segment, with the steps of a fetch.
    Index,
    /// The partitions of each consumer.
    Assignment,
    /// The brokers that a client has found.
    Addresses,
    /// The processes that have registered with the id of the first leader.
    Registrations,
    /// The failures that quorums of several sizes tolerate.
    Majorities,
}

type Row = Vec<(String, Emphasis)>;

/// Returns the picture with these panes. One that has nothing to show is left out.
pub(crate) fn picture(seen: &Observed, subjects: &[Subject]) -> Picture {
    let replicas = |log| seen.partition(log).map(|_| PicturePane::Log(seen.replicas(log, &BROKERS)));
    let table = |table: FactTable| (!table.rows.is_empty()).then_some(PicturePane::Table(table));
    let pane = |subject: &Subject| match subject {
        Subject::Controllers => Some(PicturePane::Log(seen.replicas(Log::Metadata, &VOTERS))),
        Subject::AllNodes => {
            Some(PicturePane::Log(seen.replicas(Log::Metadata, &[VOTERS, BROKERS].concat())))
        }
        Subject::MetadataRecords => table(metadata_records(seen, subjects)),
        Subject::Partition => replicas(Log::Partition),
        Subject::Offsets => replicas(Log::Offsets),
        Subject::Tail => table(tail(seen)),
        Subject::Segments => table(segments(seen)),
        Subject::Index => seen.lookup.as_ref().map(index).and_then(table),
        Subject::Assignment => table(assignment(seen)),
        Subject::Addresses => table(addresses(seen)),
        Subject::Registrations => table(registrations(seen)),
        Subject::Majorities => table(majorities()),
    };

    let mut probes = seen.probes.clone();
    if subjects.contains(&Subject::Tail) {
        // The probe notices a loss only when its consumer has passed it. The files show it at once, as does the table.
        let (_, records) = tail_records(seen);
        for probe in probes.iter_mut().filter(|probe| probe.acks != Acks::All) {
            probe.report.counts.lost = written_with(probe.acks, &records) as u64;
        }
    }
    Picture { cues: cues(seen), panes: subjects.iter().filter_map(pane).collect(), probes }
}

fn row<const N: usize>(cells: [String; N], emphasis: Emphasis) -> Row {
    cells.into_iter().map(|text| (text, emphasis)).collect()
}

/// Returns the newest records. Those that have diverged come last, so that a small screen has them.
fn metadata_records(seen: &Observed, subjects: &[Subject]) -> FactTable {
    let names_brokers = subjects.contains(&Subject::AllNodes);
    let mut records: Vec<(&Record, String, Emphasis)> = Vec::new();
    let newest = seen.newest(Log::Metadata).map(|node| seen.files(Log::Metadata, node));
    for record in newest.iter().flat_map(|files| files.records_from(Offset::ZERO)) {
        let (state, emphasis) = state_of(seen, record, names_brokers);
        records.push((record, state, emphasis));
    }
    for voter in VOTERS {
        let diverged = seen.diverged(Log::Metadata, voter).into_iter();
        records.extend(diverged.map(|record| (record, format!("only on {voter}: diverged"), Bad)));
        let truncated = seen.truncated(Log::Metadata, voter).into_iter();
        records.extend(truncated.map(|record| (record, "never committed: truncated".to_owned(), Bad)));
    }

    let topics = BTreeMap::from_iter(records.iter().filter_map(|(record, ..)| match &record.content {
        Content::Metadata(change) => match &**change {
            MetadataRecord::Topic(topic) => Some((topic.topic_id, topic.name.as_str())),
            _ => None,
        },
        _ => None,
    }));
    let cells = |(record, state, emphasis): &(&Record, String, Emphasis)| {
        let facts = [record.offset.to_string(), record.epoch.to_string(), describe(record, &topics)];
        let mut cells = row(facts, if *emphasis == Bad { Bad } else { Plain });
        cells.push((state.clone(), *emphasis));
        cells
    };
    let mut table = FactTable {
        title: "Newest records of the metadata log".to_owned(),
        headings: vec!["offset", "epoch", "record", "state"],
        rows: records[records.len().saturating_sub(NEWEST_RECORDS)..].iter().map(cells).collect(),
    };

    // Below the bars of a partition alone, the epochs of controllers would be taken for those of its leaders.
    if !names_brokers && !subjects.contains(&Subject::Controllers) {
        table.headings.remove(1);
        table.rows.iter_mut().for_each(|cells| drop(cells.remove(1)));
    }
    table
}

/// Says how far a record of the newest metadata log has come.
fn state_of(seen: &Observed, record: &Record, names_brokers: bool) -> (String, Emphasis) {
    if seen.high_watermark(Log::Metadata) <= Some(record.offset) {
        let holders = VOTERS.iter().filter(|voter| seen.files(Log::Metadata, **voter).has(record)).count();
        return (format!("not committed: {holders} of {} controllers", VOTERS.len()), Pending);
    }

    let behind =
        Vec::from_iter(BROKERS.into_iter().filter(|broker| !seen.has_applied(*broker, record.offset)));
    match &behind[..] {
        _ if !names_brokers => ("committed".to_owned(), Good),
        [] => ("committed, applied by all".to_owned(), Good),
        behind => (format!("committed, unknown to {}", ids(behind)), Pending),
    }
}

/// Says what a record of the metadata log changes.
fn describe(record: &Record, topics: &BTreeMap<TopicId, &str>) -> String {
    let change = match &record.content {
        Content::Metadata(change) => &**change,
        Content::Election(node, _) => return format!("{} is elected", node_name(*node)),
        Content::Key(_) | Content::Other => return "control record".to_owned(),
    };
    let name = |topic: TopicId| topics.get(&topic).copied().unwrap_or("?");

    match change {
        MetadataRecord::Topic(topic) => format!("new topic {}", topic.name),
        MetadataRecord::Partition(partition) => {
            format!("new partition {}-{}", name(partition.topic_id), partition.partition_id)
        }
        MetadataRecord::PartitionChange(change) => {
            let leader = match change.leader {
                LeaderChange::Set(leader) => Some(format!("leader {leader}")),
                _ => None,
            };
            let facts = Vec::from_iter(
                leader.into_iter().chain(change.isr.as_ref().map(|isr| format!("ISR {}", ids(isr)))),
            );
            let other = if change.directories.is_some() { "new log directory" } else { "changed" };
            let facts = if facts.is_empty() { other.to_owned() } else { facts.join(", ") };
            format!("{}-{}: {facts}", name(change.topic_id), change.partition_id)
        }
        MetadataRecord::Config(config) => format!("config {}", config.name),
        MetadataRecord::RegisterBroker(broker) => format!("broker {} registers", broker.broker_id),
        MetadataRecord::RegisterController(controller) => {
            format!("controller {} registers", controller.controller_id)
        }
        MetadataRecord::BrokerRegistrationChange(change) => match change.fenced {
            FencedChange::Fence => format!("broker {} is fenced", change.broker_id),
            FencedChange::Unfence => format!("broker {} is unfenced", change.broker_id),
            FencedChange::Keep => format!("broker {} changes", change.broker_id),
        },
        MetadataRecord::FeatureLevel(feature) => format!("feature {}", feature.name),
        MetadataRecord::ProducerIds(block) => format!("producer ids for broker {}", block.broker_id),
        other => other.name().to_owned(),
    }
}

/// Returns the records that the first leader has truncated, or else those that have diverged, with the verb for them.
fn tail_records(seen: &Observed) -> (&'static str, Vec<&Record>) {
    let truncated = seen.truncated(Log::Partition, seen.cast.leader);
    match truncated.is_empty() {
        true => ("alone has", seen.diverged(Log::Partition, seen.cast.leader)),
        false => ("has truncated", truncated),
    }
}

fn written_with(acks: Acks, records: &[&Record]) -> usize {
    records.iter().filter(|record| record.key() == Some(acks_setting(acks))).count()
}

/// Returns the diverged or truncated records of the first leader, by their producer.
fn tail(seen: &Observed) -> FactTable {
    let broker = seen.cast.leader;
    let (verb, records) = tail_records(seen);

    let cells = |acks: Acks| {
        let own = written_with(acks, &records);
        let (answer, outcome, emphasis) = match acks {
            Acks::All => ("no: it waited for copies", "sent again to the new leader", Good),
            _ => ("yes, without a copy", "lost: never sent again", Bad),
        };
        let cells = [acks_setting(acks).to_owned(), count(own as i64), answer.to_owned(), outcome.to_owned()];
        (own > 0).then(|| row(cells, emphasis))
    };
    FactTable {
        title: format!("Records that broker {broker} {verb}"),
        headings: vec!["producer", "records", "acknowledged", "outcome"],
        rows: [Acks::All, Acks::Leader].into_iter().filter_map(cells).collect(),
    }
}

/// Returns each segment that the first leader has had, with the offset and the key of each record.
fn segments(seen: &Observed) -> FactTable {
    let files = seen.files(Log::Partition, seen.cast.leader);
    let mut records: BTreeMap<Offset, BTreeMap<Offset, Option<&str>>> = BTreeMap::new();
    for segment in &files.segments {
        records.insert(
            segment.base,
            segment.records.iter().map(|record| (record.offset, record.key())).collect(),
        );
    }
    for (base, record) in &files.removed {
        records.entry(*base).or_default().insert(record.offset, None);
    }

    let cells = |(base, records): (Offset, BTreeMap<Offset, Option<&str>>)| {
        let (state, emphasis) = match files.segments.iter().position(|segment| segment.base == base) {
            None => ("deleted", Faded),
            Some(index) if index + 1 == files.segments.len() => ("active", Good),
            Some(_) if records.values().any(Option::is_none) => ("compacted", Plain),
            Some(_) => ("closed", Plain),
        };
        let mut cells = row([offset_file(base, FileKind::Log), state.to_owned()], emphasis);
        cells.extend(records.into_iter().map(|(offset, key)| match key {
            Some(key) => (format!("{:>2} {key}", offset.0), Plain),
            None => (format!("{:>2} -", offset.0), Faded),
        }));
        cells
    };
    FactTable {
        title: format!("Segments on broker {}, with offset and key of each record", seen.cast.leader),
        headings: vec!["file", "state"],
        rows: records.into_iter().map(cells).collect(),
    }
}

fn index(lookup: &Lookup) -> FactTable {
    let start = lookup.start().map(|batch| batch.offset);
    let cells = |batch: &LookedUpBatch| {
        let (step, emphasis) = match batch.offset {
            offset if offset == lookup.wanted => ("finds it, and sends from here on", Good),
            offset if Some(offset) == start => ("jumps here, and skips this batch", Pending),
            offset if Some(offset) > start && offset < lookup.wanted => ("skips this batch", Pending),
            _ => ("", Faded),
        };
        let entry = if batch.is_indexed {
            format!("{} -> {}", batch.offset, count(batch.position as i64))
        } else {
            "-".to_owned()
        };
        row([batch.offset.to_string(), count(batch.position as i64), entry, step.to_owned()], emphasis)
    };
    FactTable {
        title: format!("{} and its .index", offset_file(lookup.segment, FileKind::Log)),
        headings: vec!["offset", "at byte", "index entry", "the fetch"],
        rows: lookup.batches.iter().map(cells).collect(),
    }
}

fn assignment(seen: &Observed) -> FactTable {
    let listed = |partitions: &[PartitionId]| match partitions {
        [] => "-".to_owned(),
        _ => comma_separated(partitions),
    };
    let cells = |(index, consumer): (&usize, &ConsumerState)| {
        let (now, emphasis) = match &consumer.partitions {
            Some(own) if consumer.died.is_some() => (format!("dead; had {}", listed(own)), Bad),
            Some(own) => (listed(own), Good),
            None => ("none: it joins the group".to_owned(), Pending),
        };
        let mut cells =
            row([format!("consumer {}", CONSUMERS[*index]), listed(&consumer.former_partitions)], Plain);
        cells.push((now, emphasis));
        cells
    };
    FactTable {
        title: format!("Partitions of {TOPIC} in the group"),
        headings: vec!["member", "before its last rebalance", "now"],
        rows: seen.consumers.iter().map(cells).collect(),
    }
}

fn addresses(seen: &Observed) -> FactTable {
    let cells = |id: NodeId, address: String| match id == seen.cast.leader {
        true => row([node_name(id), address, "the user, as bootstrap server".to_owned()], Plain),
        false => row([node_name(id), address, format!("the answer of broker {}", seen.cast.leader)], Good),
    };
    FactTable {
        title: "Brokers that the client knows".to_owned(),
        headings: vec!["node", "address", "known from"],
        rows: seen.brokers.iter().map(|broker| cells(broker.id, broker.address.to_string())).collect(),
    }
}

fn registrations(seen: &Observed) -> FactTable {
    let accepted = |(index, epoch)| {
        let process = if index == 0 { "the first one" } else { "a new one, after its death" };
        row([process.to_owned(), format!("accepted, with broker epoch {epoch}")], Plain)
    };
    let mut rows =
        Vec::from_iter(seen.history.broker_epochs(seen.cast.leader).into_iter().enumerate().map(accepted));
    if let Some(code) = seen.twin_refusal.filter(|_| !rows.is_empty()) {
        rows.insert(1, row(["a second one, beside it".to_owned(), format!("refused: {}", code.name())], Bad));
    }
    FactTable {
        title: format!("Registrations as broker {}", seen.cast.leader),
        headings: vec!["process", "answer of the controller"],
        rows,
    }
}

fn majorities() -> FactTable {
    let cells = |voters: usize| {
        let majority = voters / 2 + 1;
        let tolerated = voters - majority;
        let (gain, emphasis) = match voters % 2 {
            0 => (format!("no gain over {}", voters - 1), Pending),
            _ => (String::new(), Good),
        };
        let drawing = [vec!["(up)"; majority], vec!["(--)"; tolerated]].concat().join("");
        row(
            [voters.to_string(), majority.to_string(), drawing, counted(tolerated as i64, "failure"), gain],
            emphasis,
        )
    };
    FactTable {
        title: "Sizes of a quorum".to_owned(),
        headings: vec!["controllers", "majority", "worst case", "tolerate"],
        rows: (3..=5).map(cells).collect(),
    }
}
