//! Carries the results of records from the producer's task to the caller.
//!
//! Records that are passed together share one allocation and one part of the buffer. Those of them that go to the same
//! batch get their results in one step.

use std::collections::VecDeque;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Waker};

use tokio::sync::OwnedSemaphorePermit;

use super::batch::Ack;
use crate::error::Error;

/// Result of a record. One that has failed is not in its topic, unless the error is [`Error::Unconfirmed`].
pub type RecordResult = Result<Ack, Arc<Error>>;

/// Results of records that were passed together, by their positions.
#[derive(Clone, Debug)]
pub struct Receipt(Arc<Mutex<Results>>);

#[derive(Debug)]
struct Results {
    of_records: Vec<Option<RecordResult>>,
    /// Number of records without a result.
    open: usize,
    /// Part of the buffer, which is released with the last result.
    share: Option<OwnedSemaphorePermit>,
    wakers: Vec<Waker>,
}

impl Receipt {
    /// Returns both ends for a number of records.
    pub(super) fn new(count: usize, share: Option<OwnedSemaphorePermit>) -> (Self, Tickets) {
        let results = Results { of_records: vec![None; count], open: count, share, wakers: Vec::new() };
        let receipt = Self(Arc::new(Mutex::new(results)));
        (receipt.clone(), Tickets { receipt, positions: (0..count).collect() })
    }

    /// Returns the future of the record at a position.
    pub fn delivery(&self, position: usize) -> Delivery {
        Delivery { receipt: self.clone(), position }
    }

    /// Passes the results so far to a function. The producer waits while it runs.
    pub fn read<T>(&self, read: impl FnOnce(&[Option<RecordResult>]) -> T) -> T {
        read(&self.lock().of_records)
    }

    fn lock(&self) -> MutexGuard<'_, Results> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Reports the results of some records of a [`Receipt`]. Dropping it reports that the producer was closed.
#[derive(Debug)]
pub(super) struct Tickets {
    receipt: Receipt,
    positions: VecDeque<usize>,
}

impl Tickets {
    /// Returns the number of records.
    pub fn count(&self) -> usize {
        self.positions.len()
    }

    /// Returns the positions of the records.
    pub fn positions(&self) -> impl Iterator<Item = usize> {
        self.positions.iter().copied()
    }

    /// Takes the first records away.
    pub fn take_front(&mut self, count: usize) -> Self {
        let positions = if count == self.count() {
            std::mem::take(&mut self.positions)
        } else {
            self.positions.drain(..count).collect()
        };
        Self { receipt: self.receipt.clone(), positions }
    }

    /// Sorts the records by keys, one for each, and returns the keys in the new order. Equal ones keep their order.
    pub fn sort_by<K: Ord + Copy>(&mut self, keys: Vec<K>) -> Vec<K> {
        if keys.is_sorted() {
            return keys;
        }
        let mut pairs: Vec<(K, usize)> = keys.into_iter().zip(self.positions()).collect();
        pairs.sort_by_key(|(key, _)| *key);
        self.positions = pairs.iter().map(|(_, position)| *position).collect();
        pairs.into_iter().map(|(key, _)| key).collect()
    }

    /// Returns a ticket for each record.
    pub fn into_singles(mut self) -> impl Iterator<Item = Self> {
        (0..self.count()).map(move |_| self.take_front(1))
    }

    /// Reports the result of the first record. The others share it, at the following offsets.
    pub fn send(mut self, first: &RecordResult) {
        self.report(first);
    }

    /// Reports the same error for all records.
    pub fn fail(self, error: &Arc<Error>) {
        self.send(&Err(Arc::clone(error)));
    }

    fn report(&mut self, first: &RecordResult) {
        let results = &mut *self.receipt.lock();
        results.open -= self.positions.len();
        for (distance, position) in (0i64..).zip(self.positions.drain(..)) {
            results.of_records[position] = Some(match first {
                Ok(ack) => Ok(ack.after(distance)),
                Err(error) => Err(Arc::clone(error)),
            });
        }
        if results.open == 0 {
            results.share = None;
        }
        while let Some(waker) = results.wakers.pop() {
            waker.wake();
        }
    }
}

impl Drop for Tickets {
    fn drop(&mut self) {
        if !self.positions.is_empty() {
            self.report(&Err(Arc::new(Error::Closed("the producer"))));
        }
    }
}

/// Result of one record: resolves when it is acknowledged or has finally failed.
#[derive(Debug)]
pub struct Delivery {
    receipt: Receipt,
    position: usize,
}

impl Delivery {
    /// Returns the result if it is there, without waiting.
    pub fn try_result(&mut self) -> Option<RecordResult> {
        self.receipt.read(|results| results[self.position].clone())
    }
}

impl Future for Delivery {
    type Output = RecordResult;

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<RecordResult> {
        let mut results = self.receipt.lock();
        if let Some(result) = &results.of_records[self.position] {
            return Poll::Ready(result.clone());
        }
        if !results.wakers.iter().any(|waker| waker.will_wake(context.waker())) {
            results.wakers.push(context.waker().clone());
        }
        Poll::Pending
    }
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::{Offset, PartitionId};
    use tokio::sync::Semaphore;

    use super::*;

    #[test]
    fn buffer_is_released_with_the_last_result_even_if_nobody_takes_it() {
        let buffer = Arc::new(Semaphore::new(1));
        let (receipt, mut second) = Receipt::new(2, Arc::clone(&buffer).try_acquire_owned().ok());
        let first = second.take_front(1);
        second.send(&Ok(Ack { partition: PartitionId(0), offset: None }));
        assert_eq!((buffer.available_permits(), receipt.delivery(0).try_result().is_some()), (0, false));
        drop(first);
        assert_eq!(buffer.available_permits(), 1);
        assert_eq!([0, 1].map(|at| receipt.delivery(at).try_result().unwrap().is_ok()), [false, true]);
    }

    #[test]
    fn records_with_the_same_key_keep_their_order_and_get_consecutive_offsets() {
        let (receipt, mut tickets) = Receipt::new(5, None);
        assert_eq!(tickets.sort_by(vec![1, 0, 1, 0, 1]), [0, 0, 1, 1, 1]);
        tickets.take_front(2).send(&Ok(Ack { partition: PartitionId(0), offset: Some(Offset(10)) }));
        tickets.send(&Ok(Ack { partition: PartitionId(1), offset: Some(Offset(20)) }));
        let offsets = [0, 1, 2, 3, 4].map(|at| receipt.delivery(at).try_result().unwrap().unwrap().offset);
        assert_eq!(offsets, [20, 10, 21, 11, 22].map(|offset| Some(Offset(offset))));
    }
}
