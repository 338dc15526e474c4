//! Parses the text of a frame into panes and the rows of their tables.

use std::collections::BTreeMap;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Page {
    Overview = 1,
    Quorum,
    Brokers,
    Topics,
    Partitions,
    Groups,
}

impl Page {
    pub const ALL: [Self; 6] =
        [Self::Overview, Self::Quorum, Self::Brokers, Self::Topics, Self::Partitions, Self::Groups];

    pub fn key(self) -> String {
        (self as u8).to_string()
    }

    /// Returns the start of the title of the first pane.
    pub fn title(self) -> String {
        match self {
            Self::Overview => "Brokers".to_owned(),
            list => format!("{list:?}:"),
        }
    }
}

/// Cells of a row by their headings.
pub type TableRow<'a> = BTreeMap<&'a str, &'a str>;

pub struct Pane {
    pub title: String,
    pub lines: Vec<String>,
}

impl Pane {
    /// Returns the words of all lines, separated by single spaces.
    pub fn text(&self) -> String {
        Vec::from_iter(self.lines.iter().flat_map(|line| line.split_whitespace())).join(" ")
    }

    /// Returns the value that follows a label. A lower bound is returned as `>3`.
    pub fn word_after(&self, label: &str) -> Result<String, String> {
        let text = self.text().replace("at least ", ">");
        let word = text.split(' ').skip_while(|word| *word != label).nth(1);
        word.map(str::to_owned).ok_or_else(|| format!("{} lacks {label}", self.title))
    }

    /// Returns the rows of the table that has this heading.
    pub fn rows(&self, heading: &str) -> Vec<TableRow<'_>> {
        let mut lines = self.lines.iter().map(|line| cells(line));
        let Some(headings) = lines.find(|cells| cells.contains(&heading)) else { return Vec::new() };
        let rows = lines.take_while(|cells| cells.len() == headings.len());
        rows.map(|cells| headings.iter().copied().zip(cells).collect()).collect()
    }
}

pub struct Frame {
    /// Lines above the first pane, which include the verdict.
    pub head: String,
    pub panes: Vec<Pane>,
    /// Bottom borders of all panes, with their remarks.
    pub bottom_borders: String,
}

impl Frame {
    pub fn parse(text: &str) -> Self {
        let text = text.replace(['▌', '▼', '▲', '\u{a0}'], " ");
        let grid: Vec<Vec<char>> = text.lines().map(|line| line.chars().collect()).collect();

        let mut panes = Vec::new();
        for (top, line) in grid.iter().enumerate() {
            for left in (0..line.len()).filter(|column| line[*column] == '╭') {
                panes.push(pane(&grid[top..], left));
            }
        }
        let head = text.chars().take_while(|symbol| *symbol != '╭').collect();
        Self { head, panes, bottom_borders: text.lines().filter(|line| line.starts_with('╰')).collect() }
    }

    pub fn shows(&self, page: Page) -> bool {
        let has_title = |pane: &Pane| pane.title.starts_with(&page.title());
        // Only the brokers of the overview have no number in their title.
        self.panes
            .first()
            .is_some_and(|pane| has_title(pane) && (page == Page::Overview) == (pane.title == "Brokers"))
    }

    /// Returns true if the overview hides partitions, because their topics are idle or room is lacking.
    pub fn has_folded_topics(&self) -> bool {
        let topics = self.panes.iter().filter(|pane| pane.title == "Topics");
        topics.flat_map(|pane| &pane.lines).any(|line| line.contains('▸'))
    }

    /// Returns the first line of the verdict, which follows the header and the tabs.
    pub fn first_line(&self) -> &str {
        self.head.lines().nth(2).unwrap_or_default().trim()
    }

    /// Returns the rows of all tables that have this heading.
    pub fn rows(&self, heading: &str) -> Vec<TableRow<'_>> {
        self.panes.iter().flat_map(|pane| pane.rows(heading)).collect()
    }

    /// Returns the lines of the head and of all panes.
    pub fn lines(&self) -> impl Iterator<Item = &str> {
        self.head.lines().chain(self.panes.iter().flat_map(|pane| &pane.lines).map(String::as_str))
    }
}

fn pane(grid: &[Vec<char>], left: usize) -> Pane {
    let border: String = grid[0][left + 1..].iter().take_while(|symbol| **symbol != '╮').collect();
    let width = border.chars().count();
    let title = border.split('─').nth(1).unwrap_or_default().trim().to_owned();
    let body = grid[1..].iter().take_while(|line| line.get(left) == Some(&'│'));
    Pane { title, lines: body.map(|line| line.iter().skip(left + 1).take(width).collect()).collect() }
}

fn cells(line: &str) -> Vec<&str> {
    line.split("  ").map(str::trim).filter(|cell| !cell.is_empty()).collect()
}

/// Node or epoch as it is drawn: `2`, `none`, `?`, or a change such as `1→2`.
#[derive(Clone, Copy, Debug)]
pub struct Drawn {
    /// Value before the arrow. The inner `None` stands for no node.
    pub before: Option<Option<u64>>,
    pub value: Option<u64>,
    pub is_unknown: bool,
}

impl Drawn {
    pub fn parse(cell: &str) -> Self {
        let mut values = cell.rsplit('→').map(|part| part.trim_matches([' ', '?', '!']).parse().ok());
        let value = values.next().flatten();
        Self { before: values.next(), value, is_unknown: cell.contains('?') }
    }
}

/// Returns true if a cell has this count. With `allows_unknown`, it may have a lower bound or no number instead.
pub fn shows_count(cell: &str, count: usize, allows_unknown: bool) -> bool {
    let without_age = cell.split(" (").next().unwrap_or_default().replace("at least ", ">");
    match (without_age.as_str(), without_age.strip_prefix('>')) {
        ("?" | "-" | "unknown", _) => allows_unknown,
        (_, Some(bound)) => allows_unknown && bound.parse().is_ok_and(|bound: usize| bound <= count),
        (exact, None) => exact.parse() == Ok(count),
    }
}

/// Returns an error with this message unless the condition holds.
pub fn require(condition: bool, message: impl FnOnce() -> String) -> Result<(), String> {
    if condition { Ok(()) } else { Err(message()) }
}
