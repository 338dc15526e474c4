//! Heights of the panes that show logs, and of the other parts of a scenario's picture.

use kr_monitor::lab::scenario::{Picture, PicturePane};
use kr_monitor::replicated_log::ReplicatedLog;

use super::frame::{PANE_MARGIN, table_rows};

/// Rows of the two borders of a pane.
const BORDER_ROWS: u16 = 2 * PANE_MARGIN.vertical;
/// Height below which a pane after the first one is left out.
const PANE_ROWS_MIN: u16 = BORDER_ROWS + 2;
/// Panes and the levels of their [`heights`] to which they grow before all panes grow in turn.
const FIRST_GROWTH: [(usize, usize); 3] = [(0, 1), (1, 1), (0, 2)];

/// Use of rows in the pane of a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Density {
    /// The epochs and the axis are written on the borders.
    Compact,
    /// The epochs and the axis have their own rows.
    Regular,
    /// Each bar has a free row below it, and there is a legend.
    Spaced,
    /// Each bar is also two rows high.
    Thick,
}

impl Density {
    /// All densities, the one with the fewest rows first.
    pub const ALL: [Self; 4] = [Self::Compact, Self::Regular, Self::Spaced, Self::Thick];

    /// Returns the height of a pane with this many bars, and this many notes below bars.
    pub fn height(self, bars: u16, notes: u16) -> u16 {
        BORDER_ROWS
            + match self {
                Self::Compact => bars + notes,
                Self::Regular => bars + notes + 2,
                Self::Spaced => 2 * bars + 3,
                Self::Thick => 3 * bars + 3,
            }
    }

    /// Returns the height of the pane of a log.
    pub fn height_of(self, log: &ReplicatedLog) -> u16 {
        let bars = (log.replicas.len() + log.readers.len()).clamp(1, 1_000);
        let tails = log
            .replicas
            .iter()
            .filter(|replica| replica.truncated.is_some() || log.diverged(replica).is_some());
        let repeats = (0..log.readers.len()).filter_map(|index| log.read_again(index));
        let notes = (tails.count() + repeats.count()).min(bars);
        self.height(bars as u16, notes as u16) + u16::from(log.group_offset.is_some())
    }
}

/// Heights of the parts of a picture.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PictureRows {
    /// Heights of the first panes. The others are left out.
    pub panes: Vec<u16>,
    /// Number of probes that are shown.
    pub probes: u16,
}

impl PictureRows {
    /// Shares a height. The first two panes and the probes come first, then the other panes, and then all panes grow.
    pub fn new(picture: &Picture, height: u16) -> Self {
        let mut spare = height;
        let mut take = |wanted: u16, at_least: u16| {
            let taken = if spare >= at_least { wanted.min(spare) } else { 0 };
            spare -= taken;
            taken
        };

        let choices: Vec<[u16; 4]> = picture.panes.iter().map(heights).collect();
        let mut smallest = choices.iter().map(|heights| heights[0]);
        let mut panes = Vec::from_iter(smallest.next().map(|first| take(first, 1)));
        panes.extend(smallest.next().map(|second| take(second, PANE_ROWS_MIN)));
        let probes = take(picture.probes.len() as u16, 1);
        panes.extend(smallest.map(|wanted| take(wanted, wanted)));
        let shown = panes.iter().take_while(|rows| **rows > 0).count();
        panes.truncate(shown);

        let mut spare = height - probes - panes.iter().sum::<u16>();
        let in_turn = (1..Density::ALL.len()).flat_map(|level| (0..shown).map(move |index| (index, level)));
        for (index, level) in FIRST_GROWTH.into_iter().chain(in_turn).filter(|(index, _)| *index < shown) {
            let lacking = choices[index][level].saturating_sub(panes[index]);
            // A table can use any number of rows.
            let is_table = matches!(picture.panes[index], PicturePane::Table(_));
            let added = if is_table || lacking <= spare { lacking.min(spare) } else { 0 };
            panes[index] += added;
            spare -= added;
        }
        if let Some(last) = panes.last_mut() {
            *last += spare;
        }
        Self { panes, probes }
    }
}

/// Returns the heights through which a pane grows.
fn heights(pane: &PicturePane) -> [u16; 4] {
    match pane {
        PicturePane::Log(log) => Density::ALL.map(|density| density.height_of(log)),
        PicturePane::Table(table) => {
            [3, 6, usize::MAX, usize::MAX].map(|rows| table_rows(table.rows.len().clamp(1, rows)))
        }
    }
}
