//! Characters for lines and marks, in Unicode and in ASCII. Each Unicode character is one column wide.

use ratatui::symbols::{bar, border};

/// Characters of a character set.
#[derive(Debug)]
pub struct Symbols {
    /// Border of a pane.
    pub border: border::Set<'static>,
    /// Bars of a sparkline.
    pub bars: bar::Set<'static>,
    /// Column of a sparkline without events.
    pub baseline: &'static str,
    /// Displayed moment in the timeline, on a coloured background.
    pub moment: &'static str,
    /// Visible part in a scrollbar.
    pub thumb: &'static str,
    /// Completed part of a progress bar.
    pub filled: &'static str,
    /// Left edge of the selected row.
    pub cursor: &'static str,
    /// Position in typed text.
    pub caret: &'static str,
    /// End of text that was cut off.
    pub cut: &'static str,
    /// Change from one value to another.
    pub arrow: &'static str,
    /// Step in the path to a page.
    pub step: &'static str,
    /// Mark for tabs that are left out on the left.
    pub step_back: &'static str,
    /// Start, bar and end of a period in a line of time.
    pub period: [&'static str; 3],
    /// Separator between facts in a line.
    pub separator: &'static str,
    /// Mark of a state or a row.
    pub bullet: &'static str,
    /// Ascending order, or a rising value.
    pub up: &'static str,
    /// Descending order, or a falling value.
    pub down: &'static str,
    /// Parts of a broker's bar: its leaders, its followers in sync, and its replicas out of sync.
    pub load: [&'static str; 3],
    /// Vote that was granted, and one that was not.
    pub votes: [&'static str; 2],
    /// Remaining and elapsed part of a timer.
    pub timer: [&'static str; 2],
    /// Replica outside the ISR.
    pub out_of_sync: &'static str,
    /// Step of a scenario that is running.
    pub head_right: &'static str,
    /// Topic whose partitions are hidden.
    pub folded: &'static str,
    /// Topic whose partitions are listed.
    pub unfolded: &'static str,
    /// Step of a scenario that is done.
    pub done: &'static str,
    /// Bars and marks of a log.
    pub log: LogSymbols,
}

/// Characters for the replicas of a log. Each kind of record has its own, so that colours are not needed.
#[derive(Debug)]
pub struct LogSymbols {
    /// Records of successive epochs.
    pub epochs: [&'static str; 3],
    /// Records whose epoch is unknown.
    pub unknown_epoch: &'static str,
    /// Records beyond the high watermark.
    pub uncommitted: &'static str,
    /// Records that differ from those of the newest replica.
    pub diverged: &'static str,
    /// Place of records that were truncated.
    pub truncated: &'static str,
    /// Records that a consumer has read.
    pub read: &'static str,
    /// Records that another consumer had read before.
    pub read_again: &'static str,
    /// Vertical line at the high watermark.
    pub guide: &'static str,
    /// Offset on the axis.
    pub tick: &'static str,
    /// Arrow from a note to the records above it.
    pub pointer: &'static str,
    /// Mark of a group's committed offset.
    pub group_offset: &'static str,
}

pub(super) static UNICODE: Symbols = Symbols {
    border: border::ROUNDED,
    bars: bar::NINE_LEVELS,
    baseline: "▁",
    moment: " ",
    thumb: "▐",
    filled: "━",
    cursor: "▌",
    caret: "▏",
    cut: "…",
    arrow: "→",
    step: "›",
    step_back: "‹",
    period: ["┣", "━", "┫"],
    separator: "·",
    bullet: "●",
    up: "▲",
    down: "▼",
    load: ["▇", "▃", "░"],
    votes: ["●", "○"],
    timer: ["▓", "░"],
    out_of_sync: "✕",
    head_right: "▶",
    folded: "▸",
    unfolded: "▾",
    done: "✓",
    log: LogSymbols {
        epochs: ["▇", "▄", "▆"],
        unknown_epoch: "▂",
        uncommitted: "░",
        diverged: "▚",
        truncated: "×",
        read: "━",
        read_again: "▒",
        guide: "┊",
        tick: "┴",
        pointer: "↑",
        group_offset: "△",
    },
};

pub(super) static ASCII: Symbols = Symbols {
    border: border::Set {
        top_left: "+",
        top_right: "+",
        bottom_left: "+",
        bottom_right: "+",
        vertical_left: "|",
        vertical_right: "|",
        horizontal_top: "-",
        horizontal_bottom: "-",
    },
    bars: bar::Set {
        full: "#",
        seven_eighths: "#",
        three_quarters: "|",
        five_eighths: "|",
        half: ":",
        three_eighths: ":",
        one_quarter: ".",
        one_eighth: "_",
        empty: " ",
    },
    baseline: "_",
    moment: "|",
    thumb: "#",
    filled: "#",
    cursor: ">",
    caret: "_",
    cut: "~",
    arrow: "->",
    step: ">",
    step_back: "<",
    period: ["[", "=", "]"],
    separator: "|",
    bullet: "*",
    up: "^",
    down: "v",
    load: ["#", "=", "x"],
    votes: ["*", "o"],
    timer: ["#", "."],
    out_of_sync: "x",
    head_right: ">",
    folded: "+",
    unfolded: "-",
    done: "+",
    log: LogSymbols {
        epochs: ["#", "=", "%"],
        unknown_epoch: "-",
        uncommitted: ":",
        diverged: "X",
        truncated: ".",
        read: ">",
        read_again: "+",
        guide: "|",
        tick: "+",
        pointer: "^",
        group_offset: "^",
    },
};
