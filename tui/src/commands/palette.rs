//! Entries of the palette for typed text: commands, and topics, partitions, groups and brokers by their names.

use std::sync::Arc;

use kr_client::admin::TopicPartition;
use kr_monitor::event::scope::Scope;
use kr_monitor::format::counted;
use kr_monitor::format::words::text_or;
use kr_monitor::state::ClusterState;
use kr_wire::ids::{NodeId, PartitionId};

use super::{COMMANDS, Command, CommandAction};
use crate::model::{Model, Page, Screen};
use crate::tables::{Entity, RecordSource, brokers, partitions};

/// Maximum number of entries of each kind of object.
const OBJECTS_MAX: usize = 20;
/// Maximum number of partitions that follow their topic before a number is typed.
const FIRST_PARTITIONS: usize = 3;

/// Entry of the palette.
#[derive(Clone)]
pub enum PaletteEntry {
    /// Command.
    Command(&'static Command),
    /// Object of the cluster.
    Object {
        /// Name, as commands print it.
        name: String,
        /// Kind of the object, with a fact about it.
        about: String,
        /// Page that it opens.
        page: Page,
    },
}

impl PaletteEntry {
    /// Returns true for a command that injects a fault, which asks no question.
    pub fn is_fault(&self) -> bool {
        matches!(self, Self::Command(Command { what: CommandAction::InjectFault(_), .. }))
    }
}

/// Closeness of an entry to the typed text, the best first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Closeness {
    Whole,
    Start,
    Part,
    InTitle,
    /// The name has the typed letters with others in between.
    Scattered,
}

impl Closeness {
    /// Compares a name with lower-case text.
    fn new(name: &str, wanted: &str) -> Option<Self> {
        match name.to_lowercase().find(wanted)? {
            0 if name.len() == wanted.len() => Some(Self::Whole),
            0 => Some(Self::Start),
            _ => Some(Self::Part),
        }
    }
}

type Found = Vec<(Closeness, PaletteEntry)>;

/// Returns the entries for the typed text, the best first. Of equally close ones, commands come before objects. A fault
/// comes last, unless its whole name is typed and finds no object.
pub fn entries(model: &Model, input: &str) -> Vec<PaletteEntry> {
    let cluster = model.cluster_state();
    let wanted = input.trim().to_lowercase();

    let mut found = match wanted.split_once(' ').map(|(kind, name)| (kind, name.trim())) {
        Some(("topic", name)) => topics(cluster, name, Page::partitions_of),
        Some(("records", name)) => topics(cluster, name, |topic| {
            Page::Detail(Entity::Records(RecordSource::new(topic.clone(), None)))
        }),
        Some(("partition", name)) => partitions(cluster, &name.replace([' ', ':'], "-")),
        Some(("group", name)) => groups(cluster, name),
        Some(("broker", _)) => brokers(cluster, &wanted),
        _ if wanted.is_empty() => commands(model, ""),
        _ => {
            let topics = topics(cluster, &wanted, Page::partitions_of);
            let mut partitions = partitions(cluster, &wanted);
            if partitions.is_empty() {
                partitions = first_partitions(cluster, &topics);
            }
            [
                commands(model, &wanted),
                topics,
                groups(cluster, &wanted),
                brokers(cluster, &wanted),
                partitions,
            ]
            .concat()
        }
    };

    // Names that differ only in their case are other objects.
    let typed_name = input.trim().rsplit(' ').next().unwrap_or_default();
    let has_other_case = |entry: &PaletteEntry| match entry {
        PaletteEntry::Object { name, .. } => name != typed_name && name.eq_ignore_ascii_case(typed_name),
        PaletteEntry::Command(_) => false,
    };
    let is_unavailable = |entry: &PaletteEntry| match entry {
        PaletteEntry::Command(command) => !(command.is_possible)(model),
        PaletteEntry::Object { .. } => false,
    };
    let has_object = found.iter().any(|(_, entry)| matches!(entry, PaletteEntry::Object { .. }));
    found.sort_by_cached_key(|(closeness, entry)| {
        let is_doubtful_fault = entry.is_fault() && (has_object || *closeness != Closeness::Whole);
        (is_doubtful_fault, *closeness, is_unavailable(entry), has_other_case(entry))
    });
    found.into_iter().map(|(_, entry)| entry).collect()
}

/// Returns the commands whose name or title has the typed letters. Those that are not available are listed if they contain
/// the text, so that users can find them and no similar command runs instead.
fn commands(model: &Model, wanted: &str) -> Found {
    // These quit in vi and k9s.
    let wanted = if matches!(wanted, "q" | "q!") { "quit" } else { wanted };
    let entry = |command: &'static Command| {
        let mut letters = command.name.chars();
        let is_scattered = wanted.chars().all(|letter| letters.any(|other| other == letter));
        let closeness = Closeness::new(command.name, wanted)
            .or_else(|| command.title.to_lowercase().contains(wanted).then_some(Closeness::InTitle))
            .or(is_scattered.then_some(Closeness::Scattered))?;

        let is_listed =
            (command.is_possible)(model) || (!wanted.is_empty() && closeness != Closeness::Scattered);
        is_listed.then_some((closeness, PaletteEntry::Command(command)))
    };
    COMMANDS.iter().filter_map(entry).collect()
}

/// Returns the closest of some named objects.
fn closest<'a, T>(objects: impl Iterator<Item = (&'a str, T)>, wanted: &str) -> Vec<(Closeness, T)> {
    let mut found =
        Vec::from_iter(objects.filter_map(|(name, object)| Some((Closeness::new(name, wanted)?, object))));
    found.sort_by_key(|(closeness, _)| *closeness);
    found.truncate(OBJECTS_MAX);
    found
}

fn topics(cluster: &ClusterState, wanted: &str, page: fn(&Arc<str>) -> Page) -> Found {
    let topics = cluster.topics_in_order().map(|index| &cluster.topics[index].columns);
    let found = closest(topics.map(|topic| (&*topic.name, topic)), wanted).into_iter();
    found
        .map(|(closeness, topic)| {
            let about = format!("topic, {}", counted(topic.len() as i64, "partition"));
            (closeness, PaletteEntry::Object { name: topic.name.to_string(), about, page: page(&topic.name) })
        })
        .collect()
}

/// Returns the partitions for text that ends with a dash and the start of a number.
fn partitions(cluster: &ClusterState, wanted: &str) -> Found {
    let Some((end_of_topic, digits)) = partitions::split_name(wanted) else { return Vec::new() };
    let topics = cluster.topics_in_order().map(|index| &cluster.topics[index].columns);
    let topics = topics.filter(|topic| topic.name.to_lowercase().ends_with(end_of_topic));

    let mut found = Vec::new();
    for (_, topic) in closest(topics.map(|topic| (&*topic.name, topic)), end_of_topic) {
        let numbers = (0..topic.len() as i32).filter(|number| number.to_string().starts_with(digits));
        for number in numbers.take(OBJECTS_MAX.saturating_sub(found.len())) {
            let name = TopicPartition::new(Arc::clone(&topic.name), PartitionId(number));
            found.extend(
                Closeness::new(&name.to_string(), wanted)
                    .map(|closeness| (closeness, partition(cluster, name))),
            );
        }
    }
    found
}

/// Returns the first partitions of the only topic that was found, which show that partitions have names too.
fn first_partitions(cluster: &ClusterState, topics: &Found) -> Found {
    let [(closeness, PaletteEntry::Object { name, .. })] = &topics[..] else { return Vec::new() };
    let count = cluster.topic(name).map_or(0, |topic| topic.columns.len()).min(FIRST_PARTITIONS);
    let names = (0..count as i32).map(|number| TopicPartition::new(name.as_str(), PartitionId(number)));
    names.map(|name| (Closeness::Start.max(*closeness), partition(cluster, name))).collect()
}

fn partition(cluster: &ClusterState, name: TopicPartition) -> PaletteEntry {
    let leader = cluster.partition(&name).map(|partition| {
        partitions::doubtful_leader(cluster, &partition).unwrap_or_else(|| text_or(partition.leader, "none"))
    });
    let about = format!("partition, leader {}", text_or(leader, "?"));
    PaletteEntry::Object { name: name.to_string(), about, page: Page::Detail(Entity::Partition(name)) }
}

fn groups(cluster: &ClusterState, wanted: &str) -> Found {
    let ids = cluster.groups.iter().flat_map(|seen| &seen.value.0).map(|group| (&*group.id, &group.id));
    let entry = |id: &Arc<str>| PaletteEntry::Object {
        name: id.to_string(),
        about: "group".to_owned(),
        page: Page::Detail(Entity::Group(Arc::clone(id))),
    };
    closest(ids, wanted).into_iter().map(|(closeness, id)| (closeness, entry(id))).collect()
}

/// Returns the brokers for an id, or for the start of a name such as `broker 3`.
fn brokers(cluster: &ClusterState, wanted: &str) -> Found {
    let mut found = Vec::new();
    for broker in cluster.brokers() {
        let name = format!("broker {}", broker.id);
        let closeness = [Closeness::new(&name, wanted), Closeness::new(&broker.id.to_string(), wanted)];
        let Some(closeness) = closeness.into_iter().flatten().min().filter(|it| *it != Closeness::Part)
        else {
            continue;
        };

        let about = format!("{}, {}", brokers::label(cluster, broker), broker.address);
        found.push((
            closeness,
            PaletteEntry::Object { name, about, page: Page::Detail(Entity::Broker(broker.id)) },
        ));
    }
    found
}

/// Describes an input without entries.
pub fn explain_no_match(input: &str) -> String {
    let input = input.trim();
    if jump(input).is_some() || matches!(input.split_once(' '), Some(("ctx" | "context", _))) {
        return format!("enter opens {input}");
    }
    format!("no command, topic, partition, group or broker \"{input}\"")
}

/// Parses the name of an object, such as `topic orders`, `records orders`, `partition orders-7`, `broker 3` or `group billing`.
pub fn jump(input: &str) -> Option<Page> {
    let (kind, name) = input.trim().split_once(' ')?;
    let name = name.trim();
    Some(match kind {
        "topic" => Page::List { screen: Screen::Partitions, scope: Some(Scope::Topic(Arc::from(name))) },
        "records" => Page::Detail(Entity::Records(RecordSource::new(Arc::from(name), None))),
        "broker" => Page::Detail(Entity::Broker(NodeId(name.parse().ok()?))),
        "group" => Page::Detail(Entity::Group(Arc::from(name))),
        "partition" => {
            let (topic, number) = name.rsplit_once(['-', ' ', ':'])?;
            let number = PartitionId(number.parse().ok()?);
            Page::Detail(Entity::Partition(TopicPartition::new(topic, number)))
        }
        _ => return None,
    })
}
