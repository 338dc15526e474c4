//! Data that the overview and the pages for brokers, topics, transactions and ACLs need from the poller.

use kr_monitor::poller::displayed::DisplayedContent;
use kr_monitor::state::health::Health;

use super::overview_keys;
use crate::change::form::FormKind;
use crate::layout::Areas;
use crate::model::{Model, Overlay, Page, Screen, overview};
use crate::tables::{Entity, TransactionKey, topics};

/// Number of groups whose lag the overview requests.
const OVERVIEW_GROUPS: u16 = 20;

/// Adds the needs of the current page. `shown` already contains the topics of the displayed rows.
pub fn add(model: &Model, layout: &Areas, shown: &mut DisplayedContent) {
    if matches!(model.page(), Page::List { screen: Screen::Topics, .. }) {
        let list = model.list();
        shown.measured = shown.topics.clone();
        // Sorting or filtering by a measured column needs the values of all topics, not only the displayed ones.
        shown.measures_all = topics::MEASURED.iter().any(|column| {
            list.sort.is_some_and(|(sorted, _)| sorted == *column) || list.filter.compares(column)
        });
    }
    if model.shows_overview() {
        add_overview(model, shown);
    }

    let has_detail = matches!(model.page(), Page::Detail(_)) || layout.detail.is_some();
    match model.subject() {
        Some(Entity::Topic(topic)) if has_detail => {
            if !shown.measured.contains(topic) {
                shown.measured.push(topic.clone());
            }
            shown.configured = Some(topic.clone());
            shown.readers = true;
            shown
                .groups
                .extend(model.live.unrecorded.readers_of(topic).iter().take(topics::READERS_MAX).cloned());
        }
        Some(Entity::Broker(id) | Entity::Voter(id)) if has_detail => {
            shown.failure_effect = model.live.broker(*id).is_some();
        }
        Some(Entity::Transaction(TransactionKey::Id(id))) => shown.transaction = Some(id.clone()),
        _ => {}
    }

    if let Some(Overlay::Form(form)) = &model.overlay
        && let FormKind::EditConfig(topic) = &form.kind
    {
        shown.configured = Some(topic.clone());
    }
    shown.transactions = model.screen() == Screen::Transactions;
    shown.acls = model.screen() == Screen::Acls;
}

fn add_overview(model: &Model, shown: &mut DisplayedContent) {
    let cluster = model.cluster_state();
    if overview::measures_all(&model.live) {
        shown.measured = overview::measured_topics(&model.live);
    } else if overview::measures_rows(&model.live) {
        shown.measured = shown.topics.clone();
        shown.measures_all = true;
    }
    shown.measures_sum = true;
    shown.move_sizes = !model.live.reassignments().is_empty();

    // The regular polls cover everything that the map shows of a healthy partition.
    shown.partitions.retain(|partition| cluster.health(partition).is_some_and(Health::is_problem));
    shown.topics.retain(|topic| shown.partitions.iter().any(|partition| partition.topic == *topic));

    for entity in overview_keys::worst_groups(model, OVERVIEW_GROUPS) {
        if let Entity::Group(id) = entity {
            shown.groups.push(id);
        }
    }
    // A new order must not restart their polls.
    shown.groups.sort();
}
