//! Age of the data on the current page.

use std::time::Duration;

use kr_monitor::snapshot::Time;
use kr_monitor::state::age::{DETAILS_CURRENT, OFFSETS_CURRENT};

use super::{Model, Page, Screen};
use crate::tables::Entity;

/// Returns the age of the page's main data if it is outdated. Values with polls of their own have their own ages.
pub fn page_age(model: &Model) -> Option<Duration> {
    let cluster = model.cluster_state();
    if cluster.is_before_start() {
        return None;
    }
    let is_polled_rarely = matches!(model.screen(), Screen::Groups | Screen::Transactions | Screen::Acls)
        || matches!(model.page(), Page::Detail(Entity::Group(_)));
    cluster
        .outdated(oldest_data_time(model)?, if is_polled_rarely { DETAILS_CURRENT } else { OFFSETS_CURRENT })
}

/// Returns the time of the oldest displayed data.
pub fn oldest_data_time(model: &Model) -> Option<Time> {
    let state = model.cluster_state();
    let brokers_at = state.cluster.as_ref().map(|seen| seen.as_of);
    // A quorum that is absent or hidden from the user is asked rarely, and has no data that could age.
    let quorum_at = state.quorum.as_ref().filter(|seen| seen.value.is_ok()).map(|seen| seen.as_of);
    // Topics from the metadata log remain valid until its next record, so they are as current as the quorum.
    let follows_log = state.follows_log();
    let topics_at = if follows_log { quorum_at.or(brokers_at) } else { state.topics_as_of };
    let topic_at = |name: &str| state.topic(name).map(|topic| topic.as_of);

    match model.page() {
        Page::Detail(Entity::Topic(_) | Entity::Partition(_)) if follows_log => topics_at,
        Page::Detail(Entity::Topic(name)) => topic_at(name).or(topics_at),
        Page::Detail(Entity::Partition(partition)) => topic_at(&partition.topic),
        // Records are read only once and show their own time, so the latest poll of the cluster counts.
        Page::Detail(Entity::Records(_) | Entity::Record(..)) => quorum_at.max(brokers_at),
        Page::Detail(Entity::Group(id)) => state.group_details.get(id).map(|track| track.latest.as_of),
        // Lists and all other details show the data of their screen.
        page => match model.screen() {
            Screen::Pulse => [brokers_at, quorum_at, topics_at].into_iter().flatten().min(),
            Screen::Quorum => quorum_at.or(brokers_at),
            Screen::Brokers => [brokers_at, topics_at].into_iter().flatten().min(),
            Screen::Topics | Screen::Partitions if follows_log && matches!(page, Page::List { .. }) => {
                topics_at
            }
            Screen::Topics | Screen::Partitions => oldest_visible_topic_time(model).or(topics_at),
            Screen::Transactions => state.unrecorded.transactions.as_ref().map(|(as_of, _)| *as_of),
            Screen::Acls => state.unrecorded.acls.as_ref().map(|(as_of, _)| *as_of),
            Screen::Lab if model.is_temporary() => brokers_at,
            Screen::Lab => state.lab.as_of,
            Screen::Groups => state.groups.as_ref().map(|seen| seen.as_of),
            Screen::Events => quorum_at.or(topics_at).or(brokers_at),
        },
    }
}

/// Returns the time of the oldest topic among the visible rows of topics or partitions.
fn oldest_visible_topic_time(model: &Model) -> Option<Time> {
    // The sort key of the topic column is the index of the topic.
    let topic_index = model.screen().table().column("topic")?.order?;
    let list = model.list();
    let visible_rows = list.rows.iter().skip(list.top).take(usize::from(model.size.1));
    let topics = visible_rows.filter_map(|row| model.cluster_state().topics.get(topic_index(*row) as usize));
    topics.map(|topic| topic.as_of).min()
}
