//! Captions about the way of a new topic through the metadata log.

use kr_wire::ids::NodeId;

use super::{how_many, listed, majority};
use crate::cast::{BROKERS, Role, TOPIC, VOTERS};
use crate::log_files::Record;
use crate::observed::{Log, Observed};

pub(crate) fn brokers_found(seen: &Observed) -> Option<String> {
    let (active, _) = seen.active_controller().filter(|_| !seen.brokers.is_empty())?;
    Some(format!(
        "The client knew one address, and its answer named brokers {}. Every broker can answer, because it fetches the \
         metadata log from controller {active}, the active one.",
        listed(&Vec::from_iter(seen.brokers.iter().map(|broker| broker.id))),
    ))
}

/// Returns the last record that the active controller has appended.
fn last_record(seen: &Observed) -> Option<&Record> {
    seen.new_metadata(seen.cast.controller).pop()
}

/// Returns the brokers that have applied the topic.
fn informed_brokers(seen: &Observed) -> Option<Vec<NodeId>> {
    seen.history.image.topic_by_name(TOPIC)?;
    let last = last_record(seen)?;
    Some(BROKERS.into_iter().filter(|broker| seen.has_applied(*broker, last.offset)).collect())
}

pub(crate) fn records_appended(seen: &Observed) -> Option<String> {
    let last = last_record(seen)?;
    let holders = |nodes: [NodeId; 3]| {
        Vec::from_iter(nodes.into_iter().filter(|id| seen.files(Log::Metadata, *id).has(last)))
    };
    let brokers = holders(BROKERS);
    if holders(VOTERS).len() > 1 || brokers.len() + 1 < BROKERS.len() {
        return None;
    }

    Some(format!(
        "Controller {} appended {}, and brokers {} fetched them. Nobody applies them yet, and the client waits: they are \
         committed only when {} have them.",
        seen.cast.controller,
        how_many(&seen.new_metadata(seen.cast.controller))?,
        listed(&brokers),
        majority(),
    ))
}

pub(crate) fn records_committed(seen: &Observed) -> Option<String> {
    let informed = informed_brokers(seen).filter(|brokers| brokers.len() + 1 >= BROKERS.len())?;
    let standby = seen.cast.node(Role::Standby);
    if !seen.files(Log::Metadata, standby).has(last_record(seen)?) {
        return None;
    }

    Some(format!(
        "Controller {standby} fetched the records, so a majority has them, and the high watermark passed them. Only then did \
         brokers {} apply them, and tell clients of the topic.",
        listed(&informed),
    ))
}

pub(crate) fn late_broker_applies(seen: &Observed) -> Option<String> {
    informed_brokers(seen).filter(|brokers| brokers.len() == BROKERS.len())?;
    Some(format!(
        "Broker {} fetched from the end of its own log, and applied the same records in the same order. The controller \
         sends nothing by itself, so a broker can be late, but never misses a change.",
        seen.cast.node(Role::Follower),
    ))
}
