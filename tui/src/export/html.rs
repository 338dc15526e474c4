//! Exports a frame as HTML with colours, whose text can be selected and searched.

use std::fmt::Write as _;

use ratatui::buffer::Buffer;

use super::paint::{self, StyledRun, escaped, hex};

/// Returns the frame as an HTML page.
pub fn page(frame: &Buffer, is_light: bool, title: &str) -> String {
    let (page_background, foreground) = paint::page(is_light);
    let title = escaped(title);
    let mut html = format!(
        "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n<title>{title}</title>\n\
         <style>body{{background:{};color:{}}}pre{{font:14px/1.3 ui-monospace,Menlo,Consolas,monospace}}</style>\n<pre>",
        hex(page_background),
        hex(foreground),
    );
    for runs in paint::rows(frame, is_light) {
        let mut column = 0;
        for run in &runs {
            html.push_str(&" ".repeat(run.column.saturating_sub(column)));
            column = run.column + run.width;
            write_run(&mut html, run, foreground);
        }
        html.push('\n');
    }
    html.push_str("</pre>\n</html>\n");
    html
}

fn write_run(html: &mut String, run: &StyledRun, page_foreground: paint::Rgb) {
    let mut style = String::new();
    if run.foreground != page_foreground {
        let _ = write!(style, "color:{};", hex(run.foreground));
    }
    if let Some(background) = run.background {
        let _ = write!(style, "background:{};", hex(background));
    }
    if run.is_bold {
        style.push_str("font-weight:bold;");
    }
    if run.is_underlined {
        style.push_str("text-decoration:underline;");
    }
    let text = escaped(&run.text);
    let _ = match style.is_empty() {
        true => write!(html, "{text}"),
        false => write!(html, "<span style=\"{style}\">{text}</span>"),
    };
}
