//! Cache for the latest batches of all logs of a node.
//!
//! Followers and most consumers read the latest records. The cache returns them without a disk read, and without a copy
//! if a single append contains all of them. The oldest appends of all logs are evicted first. Each log has a maximum
//! share. Batches also expire, so that an idle node holds none.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use kr_wire::batch::Batches;
use kr_wire::frame;
use kr_wire::ids::Offset;

/// Approximate overhead of an entry in bytes.
const ENTRY_OVERHEAD: usize = 64;

/// Cache for recent batches. Clones share the same data.
#[derive(Clone, Debug)]
pub struct TailCache {
    shared: Arc<Mutex<Shared>>,
}

#[derive(Debug)]
struct Shared {
    max_bytes: usize,
    max_bytes_per_log: usize,
    bytes: usize,
    next_log: u64,
    /// Number of calls of [`TailCache::expire`].
    generation: u64,
    /// Number of appends in this generation. Their ids are at the end of `order`.
    appends: usize,
    logs: BTreeMap<u64, LogTail>,
    /// Log of each entry, in the order of the appends. If a log has already removed an entry, its id remains here. As a
    /// result, the log may lose another entry too early, which is harmless.
    order: VecDeque<u64>,
}

/// Latest appends of a log, without gaps.
#[derive(Debug, Default)]
struct LogTail {
    entries: VecDeque<Entry>,
    bytes: usize,
}

/// Data of one append.
#[derive(Debug)]
struct Entry {
    base: Offset,
    next: Offset,
    batches: Bytes,
    /// Generation of the cache at the time of the append.
    generation: u64,
}

/// Parameters of a read. It returns whole batches, starting with the one that contains `from`.
#[derive(Clone, Copy, Debug)]
pub struct Span {
    /// Offset inside the first batch.
    pub from: Offset,
    /// Batches that end above this offset are omitted.
    pub below: Offset,
    /// Maximum total size of the batches.
    pub max_bytes: usize,
    /// True if the first batch may exceed `max_bytes`.
    pub at_least_one: bool,
}

impl TailCache {
    /// Creates a cache for the logs of a node, limited to `max_bytes` in total and `max_bytes_per_log` for each log.
    pub fn new(max_bytes: usize, max_bytes_per_log: usize) -> Self {
        let shared = Shared {
            max_bytes,
            max_bytes_per_log: max_bytes_per_log.min(max_bytes),
            bytes: 0,
            next_log: 0,
            generation: 0,
            appends: 0,
            logs: BTreeMap::new(),
            order: VecDeque::new(),
        };
        Self { shared: Arc::new(Mutex::new(shared)) }
    }

    /// Returns the current size in bytes.
    pub fn bytes(&self) -> usize {
        self.shared().bytes
    }

    /// Removes the batches that were appended before the previous call.
    pub fn expire(&self) {
        let Shared { bytes, generation, appends, logs, order, .. } = &mut *self.shared();
        logs.retain(|_, tail| {
            let expired = tail.entries.partition_point(|entry| entry.generation < *generation);
            let cost: usize =
                tail.entries.drain(..expired).map(|entry| entry.batches.len() + ENTRY_OVERHEAD).sum();
            tail.bytes -= cost;
            *bytes -= cost;
            !tail.entries.is_empty()
        });
        let remaining = std::mem::take(appends);
        order.drain(..order.len().saturating_sub(remaining));
        order.shrink_to(2 * remaining);
        *generation += 1;
    }

    /// Adds a log to the cache.
    pub(crate) fn join(&self) -> Tail {
        let mut shared = self.shared();
        let log = shared.next_log;
        shared.next_log += 1;
        Tail { cache: self.clone(), log }
    }

    fn shared(&self) -> MutexGuard<'_, Shared> {
        // After a panic in another thread, at most the total size is wrong. The data itself is never modified.
        self.shared.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Part of the cache that belongs to one log. Dropping it releases the memory.
#[derive(Debug)]
pub(crate) struct Tail {
    cache: TailCache,
    log: u64,
}

impl Drop for Tail {
    fn drop(&mut self) {
        self.clear();
    }
}

impl Tail {
    /// Adds the batches of an append, from `base` up to `next`.
    pub(crate) fn push(&self, base: Offset, next: Offset, batches: Bytes) {
        let shared = &mut *self.cache.shared();
        let cost = batches.len() + ENTRY_OVERHEAD;
        if cost > shared.max_bytes_per_log {
            // The cache must not have gaps, so the earlier entries are removed.
            shared.drop_log(self.log);
            return;
        }
        let tail = shared.logs.entry(self.log).or_default();
        tail.entries.push_back(Entry { base, next, batches, generation: shared.generation });
        tail.bytes += cost;
        shared.bytes += cost;
        shared.order.push_back(self.log);
        shared.appends += 1;
        while shared.logs.get(&self.log).is_some_and(|tail| tail.bytes > shared.max_bytes_per_log) {
            shared.drop_oldest(self.log);
        }
        while shared.bytes > shared.max_bytes {
            let Some(log) = shared.order.pop_front() else { break };
            shared.drop_oldest(log);
        }
        // Limits the number of ids whose entries no longer exist.
        while shared.order.len() > 2 * shared.bytes / ENTRY_OVERHEAD + 16 {
            let Some(log) = shared.order.pop_front() else { break };
            shared.drop_oldest(log);
        }
    }

    /// Returns the id of the log, which is unique in its cache.
    pub(crate) fn id(&self) -> u64 {
        self.log
    }

    /// Removes the batches below an offset, because compaction has changed the files.
    pub(crate) fn forget_below(&self, offset: Offset) {
        let shared = &mut *self.cache.shared();
        while shared
            .logs
            .get(&self.log)
            .is_some_and(|tail| tail.entries.front().is_some_and(|e| e.base < offset))
        {
            shared.drop_oldest(self.log);
        }
    }

    /// Removes all batches of the log.
    pub(crate) fn clear(&self) {
        self.cache.shared().drop_log(self.log);
    }

    /// Reads batches from the cache. Returns `None` if it does not contain the start of the span.
    pub(crate) fn read(&self, span: Span) -> Option<Bytes> {
        let shared = self.cache.shared();
        let tail = shared.logs.get(&self.log)?;
        if tail.entries.front()?.base > span.from {
            return None;
        }
        let first = tail.entries.partition_point(|entry| entry.next <= span.from);
        let mut pieces: Vec<Bytes> = Vec::new();
        let mut left = Span { ..span };
        for entry in tail.entries.range(first..) {
            let (piece, ended) = entry.read(&left);
            left.max_bytes = left.max_bytes.saturating_sub(piece.len());
            left.at_least_one = left.at_least_one && piece.is_empty();
            if !piece.is_empty() {
                pieces.push(piece);
            }
            if ended {
                break;
            }
        }
        Some(frame::join(&pieces))
    }
}

impl Entry {
    /// Returns the requested batches in this entry, and true if the result is complete.
    fn read(&self, span: &Span) -> (Bytes, bool) {
        if span.from <= self.base && self.next <= span.below && self.batches.len() <= span.max_bytes {
            return (self.batches.clone(), false);
        }
        let (start, end, ended) = select(&self.batches, span);
        (self.batches.slice(start..end), ended)
    }
}

/// Returns the start and end of the requested batches in `bytes`, and true if a batch after them was omitted.
pub(crate) fn select(bytes: &[u8], span: &Span) -> (usize, usize, bool) {
    let mut start = None;
    let mut end = 0;
    for batch in Batches::new(bytes).map_while(Result::ok) {
        let next = batch.header.next_offset();
        let range = batch.range();
        if next <= span.from {
            end = range.end;
            continue;
        }

        let from = *start.get_or_insert(range.start);
        let is_first = from == range.start;
        let is_too_large = range.end - from > span.max_bytes && !(is_first && span.at_least_one);
        if next > span.below || is_too_large {
            return (from, range.start, true);
        }
        end = range.end;
    }
    (start.unwrap_or(end), end, false)
}

impl Shared {
    fn drop_oldest(&mut self, log: u64) {
        let Some(tail) = self.logs.get_mut(&log) else { return };
        if let Some(entry) = tail.entries.pop_front() {
            let cost = entry.batches.len() + ENTRY_OVERHEAD;
            tail.bytes -= cost;
            self.bytes -= cost;
        }
        if tail.entries.is_empty() {
            self.logs.remove(&log);
        }
    }

    fn drop_log(&mut self, log: u64) {
        if let Some(tail) = self.logs.remove(&log) {
            self.bytes -= tail.bytes;
        }
    }
}

#[cfg(test)]
mod tests {
    use kr_wire::batch::BatchBuilder;

    use super::*;

    fn batch(base: i64, records: usize) -> Bytes {
        let mut builder = BatchBuilder::new(Offset(base));
        for _ in 0..records {
            builder.push(0, None, Some(&[0; 50]), &[]);
        }
        builder.build()
    }

    fn push(tail: &Tail, base: i64, records: usize) {
        tail.push(Offset(base), Offset(base + records as i64), batch(base, records));
    }

    fn span(from: i64, below: i64, max_bytes: usize, at_least_one: bool) -> Span {
        Span { from: Offset(from), below: Offset(below), max_bytes, at_least_one }
    }

    fn bases(bytes: &Bytes) -> Vec<i64> {
        Batches::new(bytes).map(|batch| batch.unwrap().header.base_offset.0).collect()
    }

    /// Adds five batches with two records each, at offsets 0, 2, 4, 6 and 8.
    fn five(cache: &TailCache) -> Tail {
        let tail = cache.join();
        (0..5).for_each(|n| push(&tail, 2 * n, 2));
        tail
    }

    #[test]
    fn read_returns_whole_batches_within_its_limits() {
        let tail = five(&TailCache::new(1 << 20, 1 << 20));
        let one = batch(0, 2).len();
        let read =
            |from, below, max, at_least_one| bases(&tail.read(span(from, below, max, at_least_one)).unwrap());
        assert_eq!(read(0, 10, 1 << 20, false), [0, 2, 4, 6, 8]);
        assert_eq!(read(3, 10, 1 << 20, false), [2, 4, 6, 8]);
        assert_eq!(read(3, 7, 1 << 20, false), [2, 4], "the batch at 6 ends above");
        assert_eq!(read(2, 10, 2 * one + 1, false), [2, 4]);
        assert_eq!(read(2, 10, one - 1, false), [0; 0]);
        assert_eq!(read(2, 10, one - 1, true), [2]);
        assert_eq!(read(2, 3, one - 1, true), [0; 0], "nothing above the bound, whatever is asked");
        assert_eq!(read(10, 10, one, true), [0; 0]);
    }

    #[test]
    fn read_of_one_append_shares_its_bytes() {
        let cache = TailCache::new(1 << 20, 1 << 20);
        let tail = cache.join();
        let bytes = batch(0, 3);
        tail.push(Offset(0), Offset(3), bytes.clone());
        assert_eq!(tail.read(span(0, 3, 1 << 20, false)).unwrap().as_ptr(), bytes.as_ptr());
    }

    #[test]
    fn read_before_the_cached_batches_returns_none() {
        let cache = TailCache::new(1 << 20, 1 << 20);
        let tail = cache.join();
        assert!(tail.read(span(0, 10, 100, true)).is_none());
        push(&tail, 4, 2);
        assert!(tail.read(span(3, 10, 100, true)).is_none());
        assert!(tail.read(span(4, 10, 1000, true)).is_some());
        tail.clear();
        assert!(tail.read(span(4, 10, 1000, true)).is_none());
        assert_eq!(cache.bytes(), 0);
    }

    #[test]
    fn oldest_append_of_all_logs_is_evicted_first() {
        let one = batch(0, 2).len() + ENTRY_OVERHEAD;
        let cache = TailCache::new(3 * one, 3 * one);
        let (a, b) = (cache.join(), cache.join());
        push(&a, 0, 2);
        push(&b, 0, 2);
        push(&a, 2, 2);
        push(&b, 2, 2);
        assert_eq!(cache.bytes(), 3 * one);
        assert!(a.read(span(0, 4, 1000, true)).is_none());
        assert!(a.read(span(2, 4, 1000, true)).is_some());
        assert!(b.read(span(0, 4, 1000, true)).is_some());
        drop(b);
        assert_eq!(cache.bytes(), one);
    }

    #[test]
    fn batches_expire_at_the_second_call_after_their_append() {
        let cache = TailCache::new(1 << 20, 1 << 20);
        let tail = five(&cache);
        cache.expire();
        assert!(tail.read(span(0, 10, 1000, true)).is_some());
        push(&tail, 10, 2);
        cache.expire();
        assert!(tail.read(span(8, 12, 1000, true)).is_none());
        assert_eq!(bases(&tail.read(span(10, 12, 1000, true)).unwrap()), [10]);
        assert_eq!(cache.bytes(), batch(10, 2).len() + ENTRY_OVERHEAD);
        cache.expire();
        assert_eq!(cache.bytes(), 0);
        assert_eq!(cache.shared().order.capacity(), 0);
    }

    #[test]
    fn log_does_not_exceed_its_share() {
        let one = batch(0, 2).len() + ENTRY_OVERHEAD;
        let cache = TailCache::new(100 * one, 2 * one);
        let tail = five(&cache);
        assert_eq!(cache.bytes(), 2 * one);
        assert_eq!(bases(&tail.read(span(6, 10, 1000, true)).unwrap()), [6, 8]);
        push(&tail, 10, 1000);
        assert!(tail.read(span(8, 10, 1000, true)).is_none(), "too large an append leaves no tail");
        assert_eq!(cache.bytes(), 0);
    }

    #[test]
    fn ids_of_removed_entries_do_not_accumulate() {
        let cache = TailCache::new(1 << 20, 1 << 20);
        let tail = cache.join();
        for n in 0..10_000 {
            push(&tail, n, 1);
            tail.clear();
        }
        assert!(cache.shared().order.len() < 100);
    }
}
