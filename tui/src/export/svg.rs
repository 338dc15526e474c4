//! Exports a frame as SVG. Each run of cells with the same style is an element that is stretched to its columns, so
//! that columns are aligned in any font.

use std::fmt::Write as _;

use ratatui::buffer::Buffer;

use super::paint::{self, StyledRun, escaped, hex};

/// Width and height of a cell in SVG units. With more height, vertical lines would have gaps.
const CELL: (f64, f64) = (8.4, 16.5);
/// Distance from the top of a row to the text's baseline.
const BASE_LINE: f64 = 13.0;
/// Margin around the frame.
const MARGIN: f64 = 14.0;
/// Monospaced fonts of common systems.
const FONTS: &str = "ui-monospace, 'SF Mono', SFMono-Regular, Menlo, Consolas, 'DejaVu Sans Mono', 'Liberation Mono', monospace";

/// Returns the frame as an SVG picture.
pub fn picture(frame: &Buffer, is_light: bool) -> String {
    let (page_background, foreground) = paint::page(is_light);
    let width = f64::from(frame.area.width) * CELL.0 + 2.0 * MARGIN;
    let height = f64::from(frame.area.height) * CELL.1 + 2.0 * MARGIN;
    let edge = if is_light { "#d0d7de" } else { "#30363d" };
    let mut svg = format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {width:.1} {height:.1}\" width=\"{width:.0}\" \
         height=\"{height:.0}\" font-family=\"{FONTS}\" font-size=\"14\" fill=\"{}\">\n\
         <rect x=\"0.5\" y=\"0.5\" width=\"{:.1}\" height=\"{:.1}\" rx=\"8\" fill=\"{}\" stroke=\"{edge}\"/>\n",
        hex(foreground),
        width - 1.0,
        height - 1.0,
        hex(page_background),
    );
    for (row, runs) in paint::rows(frame, is_light).iter().enumerate() {
        let top = MARGIN + row as f64 * CELL.1;
        for run in runs {
            write_background(&mut svg, run, top);
        }
        for run in runs.iter().filter(|run| !run.text.trim().is_empty()) {
            write_run(&mut svg, run, top, hex(foreground));
        }
    }
    svg.push_str("</svg>\n");
    svg
}

fn write_background(svg: &mut String, run: &StyledRun, top: f64) {
    let x = MARGIN + run.column as f64 * CELL.0;
    let width = run.width as f64 * CELL.0;

    if let Some(background) = run.background {
        let height = CELL.1;
        let fill = hex(background);
        let _ = writeln!(
            svg,
            "<rect x=\"{x:.1}\" y=\"{top:.1}\" width=\"{width:.1}\" height=\"{height:.1}\" fill=\"{fill}\"/>"
        );
    }

    if run.is_underlined {
        let y = top + BASE_LINE + 2.5;
        let stroke = hex(run.foreground);
        let _ = writeln!(svg, "<path d=\"M{x:.1} {y:.1}h{width:.1}\" stroke=\"{stroke}\"/>");
    }
}

fn write_run(svg: &mut String, run: &StyledRun, top: f64, page_foreground: String) {
    // Leading and trailing blanks are omitted, and their width is subtracted.
    let blanks = run.text.len() - run.text.trim_start().len();
    let text = run.text.trim();
    let columns = run.width - (run.text.len() - text.len());
    let x = MARGIN + (run.column + blanks) as f64 * CELL.0;
    let y = top + BASE_LINE;
    let length = columns as f64 * CELL.0;

    let mut style = String::new();
    if hex(run.foreground) != page_foreground {
        let _ = write!(style, " fill=\"{}\"", hex(run.foreground));
    }
    if run.is_bold {
        style.push_str(" font-weight=\"bold\"");
    }

    let _ = writeln!(
        svg,
        "<text x=\"{x:.1}\" y=\"{y:.1}\" textLength=\"{length:.1}\" xml:space=\"preserve\"{style}>{}</text>",
        escaped(text)
    );
}
