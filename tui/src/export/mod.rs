//! Exports the page to a file: the screen as a picture or text, or the list with all its columns and raw values.
//!
//! Pictures are made from the cells of a frame, so they look like the terminal.

mod html;
mod paint;
mod records;
pub mod still;
pub mod svg;
mod table;

use kr_text::count::counted;
use ratatui::buffer::Buffer;
use unicode_width::UnicodeWidthStr;

use crate::model::export_format::ExportFormat;
use crate::model::{Model, Screen};
use crate::theme::Palette;
use crate::view;

/// Returns the page in this format, or `None` if the format needs a list and the page has none.
pub fn page(model: &Model, form: ExportFormat) -> Option<String> {
    if !model.can_export(form) {
        return None;
    }
    Some(match (form, model.listed_records()) {
        (ExportFormat::Svg, _) => svg::picture(&frame(model), is_light(model)),
        (ExportFormat::Html, _) => html::page(&frame(model), is_light(model), &title(model)),
        (ExportFormat::Text, _) => text(&frame(model)),
        (ExportFormat::Csv, Some(browser)) => records::csv(browser),
        (ExportFormat::Json, Some(browser)) => records::json(browser)?,
        (ExportFormat::Csv, None) => table::csv(model),
        (ExportFormat::Json, None) => table::json(model),
    })
}

/// Returns true if the text is an exported page, in any format.
pub fn is_page(text: &str) -> bool {
    let start: Vec<&str> = text.lines().take(5).collect();
    let begins = |line: usize, with: &str| start.get(line).is_some_and(|line| line.starts_with(with));

    let is_text = begins(0, " kr ");
    let is_picture = begins(0, "<svg ") && begins(1, r#"<rect x="0.5" y="0.5" "#);
    let is_html = begins(4, "<style>body{background:") && text.contains("pre{font:14px/1.3 ui-monospace");
    let is_list = begins(1, r#"  "kind": "kr.tui.list/"#);
    let has_records = begins(0, "[") && begins(1, r#"{"topic":"#) || text == "[\n\n]\n";
    let is_csv = text.split_once("\r\n").is_some_and(|(header, _)| {
        // A later release may add columns.
        let header: Vec<&str> = header.split(',').collect();
        let is_of = |screen: Screen| {
            header.iter().all(|id| screen.table().columns.iter().any(|column| column.id == *id))
        };
        header == records::COLUMNS || header.len() > 2 && Screen::ALL.into_iter().any(is_of)
    });
    is_text || is_picture || is_html || is_list || has_records || is_csv
}

fn is_light(model: &Model) -> bool {
    model.theme.palette == Palette::Light
}

fn title(model: &Model) -> String {
    let at = model.cluster_state().zone.with_offset(model.cluster_state().now);
    format!("{}: {} at {at}", model.settings.cluster, model.screen().name())
}

/// Returns the frame of the page without overlays and notices.
fn frame(model: &Model) -> Buffer {
    let mut model = model.clone();
    model.overlay = None;
    model.notice = None;
    view::render(&model)
}

/// Returns the text of a frame without trailing blanks.
pub fn text(frame: &Buffer) -> String {
    let mut text = String::new();
    for row in frame.content.chunks(usize::from(frame.area.width.max(1))) {
        let mut line = String::new();
        let mut column = 0;
        while let Some(cell) = row.get(column) {
            line.push_str(cell.symbol());
            // A wide character also occupies the next cell.
            column += cell.symbol().width().max(1);
        }
        text.push_str(line.trim_end());
        text.push('\n');
    }
    text
}

/// Returns the name and the content of the exported file, or `None` if the format needs a list and the page has none.
pub fn file(model: &Model, format: ExportFormat) -> Option<(String, String)> {
    let stamp = model.cluster_state().now.0 / 1_000;
    let subject = if model.shows_records() { "records" } else { model.screen().name() };
    let name = format!("kr-{}-{stamp}.{}", subject.to_lowercase(), format.ending());
    Some((name, page(model, format)?))
}

/// Returns the start of the notice about a written file. It says if records may be missing.
pub fn written(model: &Model, format: ExportFormat) -> String {
    match model.listed_records().filter(|browser| format.is_list() && browser.may_have_more()) {
        Some(browser) => {
            format!("written, with only the {} on this page", counted(browser.count(), "record"))
        }
        None => "written".to_owned(),
    }
}
