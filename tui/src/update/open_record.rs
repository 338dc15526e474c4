//! Keys of an open record: the cursor, folds, matches, its schema, and the original of a dead letter.

use std::sync::Arc;

use kr_client::StartAt;
use kr_monitor::recording::input::Mouse;
use kr_ops::resend::headers::Origin;
use kr_records::search::{SearchRequest, SearchStart};
use kr_wire::fetch::IsolationLevel;

use crate::commands::InspectAction;
use crate::layout::PANE_MARGIN;
use crate::layout::records::RecordPanes;
use crate::model::msg::Cmd;
use crate::model::record_detail::RecordDetail;
use crate::model::record_window::LoadRequest;
use crate::model::records::Awaited;
use crate::model::{Model, Page};
use crate::tables::{Entity, RecordSource};
use crate::update::record_browser;

fn detail(model: &mut Model) -> Option<&mut RecordDetail> {
    model.records.as_mut()?.detail.as_mut()
}

/// Runs a command.
pub fn run(model: &mut Model, action: InspectAction) -> Vec<Cmd> {
    let Some(detail) = detail(model) else { return Vec::new() };
    match action {
        InspectAction::Fold => {
            if detail.toggle() {
                Vec::new()
            } else {
                model.notify("this line has nothing to fold")
            }
        }
        InspectAction::Match(_) if detail.matches.places.is_empty() => {
            model.notify("no match: / searches this record")
        }
        InspectAction::Match(by) => {
            detail.step_to_match(by);
            Vec::new()
        }
        InspectAction::CopyField => match detail.selected_field() {
            Some((name, text)) => record_browser::copy_text(model, &name, text),
            None => model.notify("not copied: it is null"),
        },
        InspectAction::Schema => {
            let request = LoadRequest::Schemas(Arc::clone(&detail.record));
            record_browser::load(model, request)
        }
        InspectAction::Original => open_original(model),
    }
}

/// Moves the cursor by rows.
pub fn step(model: &mut Model, by: isize) {
    if let Some(detail) = detail(model) {
        detail.step(by);
    }
}

/// Selects the row under the mouse, or folds it if it is selected already.
pub fn click(model: &mut Model, mouse: Mouse) {
    let area = RecordPanes::of(model).record.unwrap_or_default().inner(PANE_MARGIN);
    if !area.contains((mouse.column, mouse.row).into()) {
        return;
    }

    let row = model.detail_top + usize::from(mouse.row - area.y);
    if let Some(detail) = detail(model)
        && row < detail.rows.len()
        && std::mem::replace(&mut detail.cursor, row) == row
    {
        detail.toggle();
    }
}

/// Replaces the list by that of the original. The list of dead letters is kept for the way back.
fn open_original(model: &mut Model) -> Vec<Cmd> {
    let Some(Origin { topic, partition: partition @ Some(_), offset: Some(offset), .. }) =
        model.selected_origin()
    else {
        return model.notify("cannot open the original: no header has its partition and offset");
    };
    let Some(dead_letters) = model.records.take() else { return Vec::new() };
    model.dead_letters.get_or_insert(Arc::new((model.path.clone(), dead_letters)));

    record_browser::close_record(model);
    model.path.pop();
    model.path.push(Page::Detail(Entity::Records(RecordSource::new(Arc::clone(&topic), partition))));

    // The consumer that has failed may have read uncommitted records.
    let isolation = IsolationLevel::ReadUncommitted;
    let position = StartAt::Offset(offset);
    let request = SearchRequest {
        topic,
        partition,
        query: None,
        start: SearchStart::From(position),
        isolation,
        is_raw: false,
    };
    let wanted = record_browser::search(model, request, Some((offset.to_string(), position)), None);
    if let Some(browser) = &mut model.records {
        browser.awaited = Some(Awaited::Original(offset));
    }
    wanted
}
