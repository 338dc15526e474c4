//! Redraws the output of repeated runs at the same place and marks changes.
//!
//! ```text
//!   2026-11-21 09:00:02+01:00, every 2s
//!   GROUP    LAG
//! * billing   12        <- the changed cell is shown in reverse
//!   audit      0
//! ```
//! The output is cut to the size of the terminal, so that each line takes exactly one row and the cursor can return to
//! the start. When the command is interrupted, there is nothing to restore.

use console::{strip_ansi_codes, truncate_str};

use crate::process::io::Screen as Size;

/// Prefix of changed lines.
const CHANGED: &str = "* ";
const SAME: &str = "  ";

/// Current content of the terminal.
#[derive(Debug, Default)]
pub(super) struct Screen {
    /// Lines of the previous run, without colours. `None` before the first run.
    last: Option<Vec<String>>,
    /// Number of rows that were drawn. The cursor is below them.
    drawn: usize,
}

impl Screen {
    /// Returns the text that draws a new run over the previous one, with changed lines marked. Remembers the run for
    /// the next comparison.
    pub(super) fn draw(&mut self, title: &str, text: &str, size: Option<Size>, coloured: bool) -> String {
        let size = size.unwrap_or(Size { rows: 24, columns: 80 });
        let lines: Vec<&str> = text.lines().collect();
        let mut rows = vec![format!("{SAME}{title}")];
        let mut unmatched: Vec<Option<&String>> = self.last.iter().flatten().map(Some).collect();
        // Comparing a line takes a pass over the previous run, so only visible lines are compared.
        for (line, row) in lines.iter().zip(0_usize..) {
            rows.push(match &self.last {
                Some(_) if row < usize::from(size.rows) => marked(line, &mut unmatched, coloured),
                _ => format!("{SAME}{line}"),
            });
        }

        // The cursor needs its own row below the output.
        let rows_max = usize::from(size.rows).saturating_sub(1).max(2);
        if rows.len() > rows_max {
            // The last row is needed for the number of hidden lines.
            let kept = rows_max - 1;
            let hidden = rows.len() - kept;
            rows.truncate(kept);
            rows.push(format!("{SAME}… {hidden} more lines"));
        }

        let frame = self.overwrite(&rows, size);
        self.drawn = rows.len();
        self.last = Some(lines.iter().map(|line| strip_ansi_codes(line).into_owned()).collect());
        frame
    }

    /// Returns the text that replaces the drawn rows by these, each cut to the width of the terminal.
    fn overwrite(&self, rows: &[String], size: Size) -> String {
        const CLEAR_REST_OF_LINE: &str = "\u{1b}[K";
        const CLEAR_REST_OF_SCREEN: &str = "\u{1b}[J";

        let mut frame = String::new();
        if self.drawn > 0 {
            let cursor_up = format!("\u{1b}[{}A", self.drawn);
            frame.push_str(&cursor_up);
        }
        frame.push('\r');
        for row in rows {
            frame.push_str(&truncate_str(row, usize::from(size.columns), "…"));
            frame.push_str(CLEAR_REST_OF_LINE);
            frame.push('\n');
        }
        frame.push_str(CLEAR_REST_OF_SCREEN);
        frame
    }
}

/// Returns the line with a mark if it changed. If colours are enabled, its changed cells are shown in reverse.
///
/// The line is compared with an equal line of the previous run or, if there is none, with one that has the same first
/// cell. `unmatched` has the lines of the previous run, and loses the one that is used.
fn marked(line: &str, unmatched: &mut [Option<&String>], coloured: bool) -> String {
    let bare = strip_ansi_codes(line);
    let same = unmatched.iter_mut().find(|old| old.is_some_and(|old| *old == bare));
    if let Some(old) = same {
        *old = None;
        return format!("{SAME}{line}");
    }

    let new_cells = cells(&bare);
    let first = new_cells.first().map(|cell| cell.trim());
    let has_same_first_cell = |old: &&mut Option<&String>| {
        old.is_some_and(|old| cells(old).first().map(|cell| cell.trim()) == first)
    };
    // The old line is taken even without colours, so that no later line is matched with it.
    let old = unmatched.iter_mut().find(has_same_first_cell).and_then(Option::take);
    if !coloured {
        return format!("{CHANGED}{line}");
    }

    let old_cells = old.map(|old| cells(old)).unwrap_or_default();
    let mut shown = CHANGED.to_owned();
    for (index, cell) in new_cells.iter().enumerate() {
        let is_same = old_cells.get(index).is_some_and(|old| old.trim() == cell.trim());
        if is_same || cell.trim().is_empty() {
            shown.push_str(cell);
        } else {
            shown.push_str(&in_reverse(cell));
        }
    }
    shown
}

/// Shows the text of a cell in reverse, but not the padding around it.
fn in_reverse(cell: &str) -> String {
    const REVERSE_ON: &str = "\u{1b}[7m";
    const REVERSE_OFF: &str = "\u{1b}[27m";

    let text = cell.trim();
    let begin = cell.len() - cell.trim_start().len();
    let end = begin + text.len();
    format!("{}{REVERSE_ON}{text}{REVERSE_OFF}{}", &cell[..begin], &cell[end..])
}

/// Returns the cells of a line, each with the blanks before it. Cells are separated by at least two blanks.
fn cells(line: &str) -> Vec<&str> {
    let mut cells = Vec::new();
    let mut rest = line;
    while !rest.is_empty() {
        let blanks = rest.len() - rest.trim_start_matches(' ').len();
        let end = rest[blanks..].find("  ").map_or(rest.len(), |at| blanks + at);
        let end = if end == blanks { rest.len() } else { end };
        cells.push(&rest[..end]);
        rest = &rest[end..];
    }
    cells
}

#[cfg(test)]
mod tests {
    use super::*;

    const SIZE: Option<Size> = Some(Size { rows: 6, columns: 30 });

    fn seen(frame: &str) -> String {
        frame
            .replace("\u{1b}[7m", "[")
            .replace("\u{1b}[27m", "]")
            .replace("\u{1b}[K", "")
            .replace("\u{1b}[J", "")
    }

    #[test]
    fn changed_cells_and_lines_are_marked() {
        let mut screen = Screen::default();
        let first = screen.draw("now", "GROUP    LAG\nbilling   12\naudit      0\n", SIZE, true);
        assert_eq!(seen(&first), "\r  now\n  GROUP    LAG\n  billing   12\n  audit      0\n");
        let second =
            screen.draw("now", "GROUP    LAG\nbilling    9\nnew        1\naudit      0\n", SIZE, true);
        assert_eq!(
            seen(&second),
            "\u{1b}[4A\r  now\n  GROUP    LAG\n* billing    [9]\n* [new]        [1]\n  audit      0\n"
        );
        let third = screen.draw("now", "GROUP    LAG\nbilling    8\n", SIZE, false);
        assert_eq!(seen(&third), "\u{1b}[5A\r  now\n  GROUP    LAG\n* billing    8\n");
    }

    #[test]
    fn output_is_cut_to_the_size_of_the_terminal() {
        let mut screen = Screen::default();
        let long = format!("{}\n", "x".repeat(100)).repeat(20);
        let frame = seen(&screen.draw("now", &long, SIZE, false));
        assert_eq!(frame.lines().count(), 5);
        assert!(frame.lines().all(|line| console::measure_text_width(line) <= 30), "{frame}");
        assert!(frame.ends_with("  … 17 more lines\n"), "{frame}");
    }

    #[test]
    fn different_colours_are_not_a_change() {
        let mut screen = Screen::default();
        screen.draw("now", "a  \u{1b}[32mok\u{1b}[0m\n", SIZE, true);
        let frame = screen.draw("now", "a  ok\n", SIZE, true);
        assert!(!frame.contains(CHANGED), "{frame:?}");
    }
}
