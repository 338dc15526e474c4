//! Functions that several groups of checks use to collect and format their evidence.

use std::collections::BTreeSet;
use std::fmt::Display;

use kr_text::list::first_few;

use crate::model::Model;

/// Formats a list for a message, truncated after a few items.
pub(crate) fn some<T: Display>(items: impl IntoIterator<Item = T>) -> String {
    const SHOWN: usize = 10;
    first_few(items, SHOWN)
}

/// Formats milliseconds since 1970 as a timestamp.
pub(crate) fn time(ms: i64) -> String {
    let time = jiff::Timestamp::from_millisecond(ms).and_then(|time| time.round(jiff::Unit::Second));
    time.map_or_else(|_| format!("{ms} ms after 1970"), |time| time.to_string())
}

/// Returns true if a KRaft controller has taken over and copied the metadata: brokers leave ZooKeeper from then on.
pub(crate) fn is_copied(model: &Model) -> bool {
    model.is_led_by_kraft()
        && matches!(&model.migration, Some(Ok(migration)) if migration.metadata_offset > 0)
}

/// Ids of the brokers that run, by their registrations in ZooKeeper.
pub(crate) fn registered(model: &Model) -> BTreeSet<i32> {
    model.brokers.keys().filter_map(|name| kr_kafka::java::parse_int(name)).collect()
}
