//! Spreads the work on a large ZooKeeper tree over several cores.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

use crate::tree::Tree;

/// Number of nodes for which one more thread pays off.
const NODES_PER_THREAD: usize = 20_000;
/// Maximum number of threads. Each needs memory, and more gain little.
const THREADS_MAX: usize = 4;

/// Returns the number of threads for work on this tree.
pub(crate) fn threads_for(tree: &Tree) -> usize {
    match tree.len() / NODES_PER_THREAD {
        ..2 => 1,
        useful => thread::available_parallelism().map_or(1, usize::from).min(useful).min(THREADS_MAX),
    }
}

/// Converts each item, and returns the results in the order of the items.
pub(crate) fn map<T: Sync, R: Send + Sync>(
    threads: usize,
    items: &[T],
    convert: impl Fn(&T) -> R + Sync,
) -> impl Iterator<Item = R> {
    let results: Vec<OnceLock<R>> = items.iter().map(|_| OnceLock::new()).collect();
    for_each_index(threads, items.len(), &|index| _ = results[index].set(convert(&items[index])));
    results.into_iter().map(|result| result.into_inner().expect("each index was visited"))
}

fn for_each_index(threads: usize, count: usize, visit: &(dyn Fn(usize) + Sync)) {
    let next = AtomicUsize::new(0);
    let work = || {
        std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed))
            .take_while(|index| *index < count)
            .for_each(visit)
    };
    thread::scope(|scope| {
        for _ in 1..threads.min(count) {
            // If a thread cannot start, the others do its share.
            _ = thread::Builder::new().spawn_scoped(scope, work);
        }
        work();
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn results_keep_their_order_with_any_number_of_threads() {
        for (threads, count) in [(1, 5), (4, 0), (4, 2), (4, 10_000)] {
            let items = Vec::from_iter(0..count);
            assert!(map(threads, &items, |item| item + 1).eq(1..=count), "{threads} threads, {count} items");
        }
    }
}
