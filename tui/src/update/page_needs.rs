//! Data that the overview and the pages for topics, transactions and ACLs need from the poller.

use kr_monitor::poller::displayed::DisplayedContent;

use crate::change::form::FormKind;
use crate::layout::Areas;
use crate::model::{Model, Overlay, Page, Screen, overview};
use crate::tables::{Entity, TransactionKey, topics};

/// Maximum number of groups whose lag the page of a topic requests.
pub const READERS_MAX: usize = 30;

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
        shown.measured = overview::measured_topics(&model.live);
        shown.measures_sum = true;
    }

    let has_detail = matches!(model.page(), Page::Detail(_)) || layout.detail.is_some();
    match model.subject() {
        Some(Entity::Topic(topic)) if has_detail => {
            if !shown.measured.contains(topic) {
                shown.measured.push(topic.clone());
            }
            shown.configured = Some(topic.clone());
            shown.readers = true;
            shown.groups.extend(model.live.unrecorded.readers_of(topic).iter().take(READERS_MAX).cloned());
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
