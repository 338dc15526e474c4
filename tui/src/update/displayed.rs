//! Tells the poller which objects are on the screen.

use kr_monitor::poller::displayed::DisplayedContent;

use super::page_needs;
use crate::layout::Areas;
use crate::model::{Model, Page, Screen};
use crate::tables::Entity;

/// Maximum number of partitions whose end offsets are requested at once.
const FOCUS_MAX: usize = 200;

/// Returns the content of the screen, so that the poller keeps it current.
pub fn content(model: &Model) -> DisplayedContent {
    let mut content = DisplayedContent::default();
    let Some(layout) = Areas::of(model) else { return content };

    for entity in displayed_entities(model, &layout) {
        match entity {
            Entity::Partition(partition) => {
                content.topics.push(partition.topic.clone());
                content.partitions.push(partition);
            }
            Entity::Topic(name) => content.topics.push(name),
            Entity::Group(id) => content.groups.push(id),
            Entity::Transaction(_)
            | Entity::Acl(_)
            | Entity::Broker(_)
            | Entity::Voter(_)
            | Entity::Event(_)
            | Entity::Records(_)
            | Entity::Record(..) => {}
        }
    }
    content.topics.sort();
    content.topics.dedup();
    content.partitions.sort();
    content.partitions.dedup();

    content.group_list = model.screen() == Screen::Groups || model.shows_overview();
    content.sizes = shows_sizes(model, &layout);
    content.lab = model.screen() == Screen::Lab && model.settings.has_lab && !model.is_temporary();

    // The header counts alarms on every page. These depend on reassignments, because a replica that is being added is
    // no problem.
    content.alarms = true;
    content.moves = true;

    page_needs::add(model, &layout, &mut content);
    content
}

/// Returns the objects of the visible rows or of the detail page, and the partition and group that the page refers to.
fn displayed_entities(model: &Model, layout: &Areas) -> Vec<Entity> {
    let mut entities: Vec<Entity> = match model.page() {
        Page::List { .. } => {
            let list = model.list();
            let height = usize::from(layout.list(model).height).min(FOCUS_MAX);
            let visible_rows = list.rows.iter().skip(list.top).take(height);
            let entity_of = model.screen().table().entity;
            visible_rows.filter_map(|row| entity_of(model.cluster_state(), *row)).collect()
        }
        Page::Detail(entity) => vec![entity.clone()],
    };
    entities.extend(model.subject_partition().cloned().map(Entity::Partition));
    entities.extend(model.record_source().and_then(|source| source.group.clone()).map(Entity::Group));
    entities
}

/// Returns true if the page shows sizes of replicas or disks.
fn shows_sizes(model: &Model, layout: &Areas) -> bool {
    if let Page::Detail(entity) = model.page() {
        return matches!(entity, Entity::Partition(_) | Entity::Broker(_));
    }

    let list = model.list();
    let shows_column =
        |id: &str| model.screen().table().column(id).is_some_and(|column| !list.hidden.contains(column.id));
    let fits_size = layout.main.width >= 100 || list.sort.is_some_and(|(sorted, _)| sorted == "size");
    // The overview needs sizes only for its export, which has the partitions with problems.
    let counts = model.cluster_state().counts;
    let is_without_table =
        model.screen() == Screen::Pulse && counts.under_replicated + counts.under_min + counts.offline == 0;
    shows_column("disk") || (fits_size && !is_without_table && shows_column("size"))
}
