//! Maps the offsets of a log to columns, equally for all its replicas. Pure.
//!
//! A short log is drawn to scale. A long one is divided at its *anchors*: offsets that matter and that stand still, such
//! as the start of an epoch or the end of a dead replica. The records after the last anchor grow into free room on the
//! right. The ends of healthy followers are no anchors, so their small, changing lag never moves the picture.

use std::ops::Range;

use kr_monitor::replicated_log::ReplicatedLog;
use kr_wire::ids::Offset;

/// Maximum number of columns for one record.
const RECORD_COLUMNS_MAX: f64 = 3.0;
/// Share of the width for the records up to the last anchor, while none follow.
const SETTLED_SHARE: f64 = 0.75;
/// Share of the width that the records after the last anchor approach.
const GROWING_SHARE: f64 = 0.65;
/// Minimum columns for a tail and for the records between two anchors. Later pairs are for narrower scales.
const COLUMNS_MIN: [(u16, u16); 4] = [(3, 2), (3, 1), (3, 0), (1, 0)];

/// Columns of the offsets of a log.
#[derive(Debug)]
pub struct Scale {
    /// Offsets with their columns, ascending. The scale is linear between them.
    knots: Vec<(Offset, u16)>,
    /// Anchors, ascending, from offset 0 on.
    pub anchors: Vec<Offset>,
    /// True if all records have the same width.
    pub is_linear: bool,
}

impl Scale {
    /// Creates the scale from offset 0 to the end of a log.
    pub fn new(log: &ReplicatedLog, width: u16) -> Self {
        let tails = tails(log);
        let end = end(log, &tails);
        let mut anchors = anchors(log);
        anchors.extend(tails.iter().map(|tail| tail.start));
        anchors.retain(|anchor| Offset::ZERO < *anchor && *anchor < end);
        anchors.push(Offset::ZERO);
        anchors.sort_unstable();
        anchors.dedup();

        let mut offsets = anchors.clone();
        offsets.extend(tails.iter().map(|tail| tail.end).chain([end]));
        offsets.sort_unstable();
        offsets.dedup();
        let knots = offsets.into_iter().map(|offset| (offset, position(&anchors, end, offset, width)));

        let is_linear = end.0 <= i64::from(width);
        let mut scale = Self { knots: knots.collect(), anchors, is_linear };
        if !is_linear {
            scale.widen(&tails, width);
        }
        scale
    }

    /// Returns the number of columns that the records before an offset take.
    pub fn column(&self, offset: Offset) -> u16 {
        let next = self.knots.partition_point(|(knot, _)| *knot < offset);
        let (from, left) = self.knots[next.saturating_sub(1)];
        let Some(&(to, right)) = self.knots.get(next).filter(|_| next > 0) else { return left };

        // Rounding up shows the first record, and hides a lag of less than a column.
        let columns = ((offset - from) as u128 * u128::from(right - left)).div_ceil((to - from) as u128);
        left + columns as u16
    }

    /// Returns the columns of some records.
    pub fn columns(&self, offsets: &Range<Offset>) -> Range<u16> {
        self.column(offsets.start)..self.column(offsets.end)
    }

    /// Moves knots apart, so that a few records that matter are visible among many.
    fn widen(&mut self, tails: &[Range<Offset>], width: u16) {
        let mut choices = COLUMNS_MIN.into_iter().map(|minimum| self.gaps(tails, minimum));
        let fits = |gaps: &Vec<u16>| gaps.iter().copied().map(usize::from).sum::<usize>() <= width.into();
        let Some(gaps) = choices.find(fits) else { return };

        for (index, gap) in gaps.iter().enumerate() {
            let earliest = self.knots[index].1.saturating_add(*gap).min(width);
            self.knots[index + 1].1 = self.knots[index + 1].1.max(earliest);
        }
        for (index, gap) in gaps.iter().enumerate().rev() {
            self.knots[index].1 = self.knots[index].1.min(self.knots[index + 1].1.saturating_sub(*gap));
        }
    }

    /// Returns the minimum number of columns after each knot but the last.
    fn gaps(&self, tails: &[Range<Offset>], (for_tail, for_anchor): (u16, u16)) -> Vec<u16> {
        let gap = |pair: &[(Offset, u16)]| {
            let (from, to) = (pair[0].0, pair[1].0);
            if tails.iter().any(|tail| tail.start == from) {
                for_tail
            } else if self.anchors.contains(&from) {
                (to - from).min(for_anchor.into()) as u16
            } else {
                0
            }
        };
        self.knots.windows(2).map(gap).collect()
    }
}

/// Returns the records that must be visible: diverged ones, truncated ones, and those that were read again.
fn tails(log: &ReplicatedLog) -> Vec<Range<Offset>> {
    let of_replicas =
        log.replicas.iter().flat_map(|replica| [log.diverged(replica), replica.truncated.clone()]);
    let of_readers = (0..log.readers.len()).map(|index| log.read_again(index));
    of_replicas.chain(of_readers).flatten().filter(|tail| !tail.is_empty() && tail.start.0 >= 0).collect()
}

/// Returns the highest offset of anything that is drawn.
fn end(log: &ReplicatedLog, tails: &[Range<Offset>]) -> Offset {
    let replicas = log.replicas.iter().filter_map(|replica| replica.offsets.as_ref());
    let readers = log.readers.iter().filter_map(|reader| reader.read.as_ref());
    let ends = replicas.chain(readers).chain(tails).map(|offsets| offsets.end);
    ends.chain(log.high_watermark).chain(log.group_offset).fold(Offset::ZERO, Offset::max)
}

fn anchors(log: &ReplicatedLog) -> Vec<Offset> {
    let mut anchors = Vec::new();
    for replica in &log.replicas {
        let Some(offsets) = &replica.offsets else { continue };
        anchors.push(offsets.start);
        anchors.extend(replica.epochs.iter().map(|(_, start)| *start));
        // A leader may go on writing although it has a fault.
        if replica.fault.is_some() && !replica.is_leader && log.diverged(replica).is_none() {
            anchors.push(offsets.end);
        }
    }
    if !log.replicas.iter().any(|replica| replica.is_leader && replica.fault.is_none()) {
        anchors.extend(log.high_watermark);
    }

    for reader in &log.readers {
        let Some(read) = &reader.read else { continue };
        anchors.push(read.start);
        anchors.extend(reader.fault.map(|_| read.end));
    }
    if !log.readers.iter().any(|reader| reader.read.is_some() && reader.fault.is_none()) {
        anchors.extend(log.group_offset);
    }
    anchors
}

/// Returns the column of an offset. While a log grows to twice the width, its scale changes gradually from the linear one.
fn position(anchors: &[Offset], end: Offset, offset: Offset, width: u16) -> u16 {
    if width == 0 || end == Offset::ZERO {
        return 0;
    }
    let width = f64::from(width);
    let records = end.0 as f64;

    let linear = offset.0 as f64 * (width / records).min(RECORD_COLUMNS_MAX);
    let piecewise = width * share_before(anchors, end, offset);
    let blend = (records / width - 1.0).clamp(0.0, 1.0);
    (linear + (piecewise - linear) * blend).round() as u16
}

/// Returns the share of the width that lies before an offset on the piecewise scale.
fn share_before(anchors: &[Offset], end: Offset, offset: Offset) -> f64 {
    let passed = |from: Offset, to: Offset| ((offset - from) as f64 / (to - from) as f64).clamp(0.0, 1.0);
    let last = anchors[anchors.len() - 1];
    if last == Offset::ZERO {
        return SETTLED_SHARE * passed(last, end);
    }

    // A thousand times as many records get about ten times the room.
    let weight = |pair: &[Offset]| ((pair[1] - pair[0]) as f64).ln_1p().powi(2);
    let total: f64 = anchors.windows(2).map(weight).sum();
    let before: f64 = anchors.windows(2).map(|pair| weight(pair) * passed(pair[0], pair[1])).sum();

    // The growth is half done after a few seconds, both in a slow, short log and in a fast, long one.
    let records_at_half = (last.0 as f64 / 2.0).clamp(12.0, 400.0);
    let growth = 1.0 / (1.0 + (records_at_half / (end - last) as f64).powf(0.75));

    let settled = SETTLED_SHARE - (SETTLED_SHARE + GROWING_SHARE - 1.0) * growth;
    settled * before / total + GROWING_SHARE * growth * passed(last, end)
}
