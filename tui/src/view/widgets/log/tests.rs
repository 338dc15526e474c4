//! Tests of the scale and the pane, with generated logs and with logs that change over time.

use kr_monitor::replicated_log::{LogReader, ReplicaLog};
use kr_wire::ids::Offset;
use ratatui::Terminal;
use ratatui::backend::TestBackend;

use super::*;
use crate::theme::{Glyphs, Palette};

const THEME: Theme = Theme { palette: Palette::Mono, glyphs: Glyphs::Ascii, has_256: false };

/// Returns a replica with an end offset, and the first offsets of its epochs from epoch 1 on.
fn replica(end: i64, starts: &[i64]) -> ReplicaLog {
    ReplicaLog {
        node: "broker 1".to_owned(),
        role: "in sync",
        offsets: Some(Offset(0)..Offset(end)),
        epochs: (1..).map(LeaderEpoch).zip(starts.iter().copied().map(Offset)).collect(),
        ..ReplicaLog::default()
    }
}

fn leader(end: i64, starts: &[i64]) -> ReplicaLog {
    ReplicaLog { is_leader: true, ..replica(end, starts) }
}

fn zombie(end: i64) -> ReplicaLog {
    ReplicaLog { fault: Some("cut off"), ..leader(end, &[0]) }
}

fn log(high_watermark: i64, replicas: Vec<ReplicaLog>) -> ReplicatedLog {
    ReplicatedLog { high_watermark: Some(Offset(high_watermark)), replicas, ..ReplicatedLog::default() }
}

/// Linear congruential generator.
struct Random(u64);

impl Random {
    fn below(&mut self, limit: i64) -> i64 {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 16) as i64 % limit
    }

    /// Returns a number of records of any magnitude.
    fn records(&mut self) -> i64 {
        let limit = [2, 5, 50, 5_000, 20_000_000_000][self.below(5) as usize];
        self.below(limit)
    }

    fn maybe<T>(&mut self, value: impl FnOnce(&mut Self) -> T) -> Option<T> {
        (self.below(2) == 0).then(|| value(self))
    }

    fn offsets(&mut self) -> Range<Offset> {
        let start = Offset(self.records());
        start..start + self.records()
    }

    /// Returns a log whose first replica has diverged, and whose others have any state.
    fn log(&mut self) -> ReplicatedLog {
        let fork = 1 + self.records();
        let mut log =
            log(0, vec![zombie(fork + 1 + self.records()), leader(fork + self.records(), &[0, fork])]);
        log.high_watermark = self.maybe(|random| Offset(random.records()));
        log.group_offset = self.maybe(|random| Offset(random.records()));
        for _ in 0..self.below(3) {
            log.replicas.push(ReplicaLog {
                fault: self.maybe(|_| "down"),
                offsets: self.maybe(Self::offsets),
                truncated: self.maybe(Self::offsets),
                ..self.maybe(|_| replica(0, &[0])).unwrap_or_default()
            });
        }
        for _ in 0..self.below(3) {
            let fault = self.maybe(|_| "dead");
            log.readers.push(LogReader {
                name: "A".to_owned(),
                role: "",
                fault,
                read: self.maybe(Self::offsets),
            });
        }
        log
    }
}

fn generated(count: usize) -> impl Iterator<Item = (ReplicatedLog, Random)> {
    let seed = kr_test_support::sample::seed();
    (0..count as u64).map(move |case| {
        let mut random = Random(seed.wrapping_mul(1_000_003).wrapping_add(case));
        (random.log(), random)
    })
}

/// Draws a log with a margin of one cell, and returns the lines of the whole screen.
fn draw(log: &ReplicatedLog, width: u16, height: u16) -> Vec<String> {
    let Ok(mut terminal) = Terminal::new(TestBackend::new(width + 2, height + 2));
    LogPane::new(THEME, log)
        .bordered(height > 4)
        .draw(&mut terminal.get_frame(), Rect::new(1, 1, width, height));
    let rows = terminal.current_buffer_mut().content.chunks(usize::from(width + 2));
    rows.map(|row| row.iter().map(ratatui::buffer::Cell::symbol).collect()).collect()
}

#[test]
fn scale_is_monotonic_and_within_its_width() {
    for (log, mut random) in generated(3_000) {
        let width = random.below(120) as u16;
        let scale = Scale::new(&log, width);

        let near_anchors = scale.anchors.iter().flat_map(|anchor| [*anchor - 1, *anchor, *anchor + 1]);
        let mut offsets: Vec<Offset> = near_anchors.chain([Offset(i64::MAX)]).collect();
        offsets.extend((0..30).map(|_| Offset(random.records())));
        offsets.sort_unstable();
        let columns: Vec<u16> = offsets.into_iter().map(|offset| scale.column(offset)).collect();

        assert!(columns.is_sorted() && columns.last() <= Some(&width), "{width}: {scale:?} of {log:?}");
    }
}

#[test]
fn pane_stays_within_any_area() {
    for (log, mut random) in generated(1_500) {
        let lines = draw(&log, random.below(130) as u16, random.below(30) as u16);

        let has_margins = lines.iter().all(|line| line.starts_with(' ') && line.ends_with(' '));
        let is_outside_blank = lines[0].trim().is_empty() && lines[lines.len() - 1].trim().is_empty();
        assert!(has_margins && is_outside_blank, "{log:?}\n{}", lines.join("\n"));
    }
}

#[test]
fn diverged_tail_is_visible_and_begins_in_the_column_of_the_new_epoch() {
    for (log, mut random) in generated(500) {
        let lines = draw(&log, 60 + random.below(100) as u16, 3 + random.below(25) as u16);

        let tail = lines.iter().filter(|line| !line.contains("newest log")).find_map(|line| line.find('X'));
        assert!(tail.is_some(), "{log:?}\n{}", lines.join("\n"));

        let new_epoch = lines.iter().find_map(|line| line.find('='));
        assert!(new_epoch.is_none() || new_epoch == tail, "{log:?}\n{}", lines.join("\n"));
    }
}

#[test]
fn short_log_is_drawn_to_scale() {
    let scale = Scale::new(&log(15, vec![zombie(13), leader(15, &[0, 10])]), 50);

    assert!((0..=15).all(|offset| scale.column(Offset(offset)) == 3 * offset as u16), "{scale:?}");
}

#[test]
fn three_diverged_records_among_thousands_get_three_columns() {
    let scale = Scale::new(&log(9_000, vec![zombie(5_003), leader(9_000, &[0, 5_000])]), 37);

    assert_eq!(scale.columns(&(Offset(5_000)..Offset(5_003))).len(), 3);
}

#[test]
fn tail_of_a_cut_off_leader_grows_to_the_right() {
    let ends = [10, 100, 300, 800].map(|tail| {
        let log = log(2_000, vec![zombie(2_000 + tail), replica(2_000, &[0])]);
        Scale::new(&log, 37).column(Offset(2_000 + tail))
    });

    assert!(ends.is_sorted_by(|earlier, later| earlier < later), "{ends:?}");
}

#[test]
fn empty_replica_fills_evenly() {
    let ends = [0, 1_000, 2_000, 3_000, 4_000].map(|end| {
        Scale::new(&log(4_000, vec![leader(4_000, &[0]), replica(end, &[0])]), 32).column(Offset(end))
    });

    assert_eq!(ends, [0, 6, 12, 18, 24]);
}

#[test]
fn small_lag_of_followers_does_not_change_the_bars() {
    for end in (3_200..5_000).step_by(7) {
        let bars = [0, 1, 2].map(|lag| {
            let log = log(end - lag, vec![leader(end, &[0, 3_000]), replica(end - lag, &[0, 3_000])]);
            Scale::new(&log, 77).columns(&(Offset(3_000)..Offset(end - lag)))
        });

        assert!(bars.iter().all(|bar| *bar == bars[0]), "{end}: {bars:?}");
    }
}

#[test]
fn unknown_is_not_drawn_as_empty() {
    let unknown = ReplicaLog { offsets: None, ..replica(0, &[]) };
    let log =
        ReplicatedLog { high_watermark: None, ..log(0, vec![unknown, replica(0, &[]), replica(9, &[])]) };

    let lines = draw(&log, 80, 5);

    let expected =
        ["epoch unknown", "? offsets unknown", "empty", "------------------  9", "watermark unknown"];
    for (line, text) in lines[1..].iter().zip(expected) {
        assert!(line.contains(text), "{text:?} is not in\n{}", lines.join("\n"));
    }
}
