//! Carries the result of each record from the producer's task to the caller.
//!
//! Records that are passed together share one allocation and one part of the buffer. A channel and a permit for each
//! record would cost more than encoding it.

use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Waker};

use tokio::sync::OwnedSemaphorePermit;

use super::batch::Ack;
use crate::error::Error;

type RecordResult = Result<Ack, Arc<Error>>;

/// Results of records that were passed together.
#[derive(Clone, Debug, Default)]
pub(super) struct SharedResults(Arc<Mutex<Results>>);

#[derive(Debug, Default)]
struct Results {
    of_records: Vec<Option<RecordResult>>,
    /// Number of records without a result.
    open: usize,
    /// Part of the buffer, which is released with the last result.
    share: Option<OwnedSemaphorePermit>,
    wakers: Vec<Waker>,
}

impl SharedResults {
    /// Returns both ends for the record at a position.
    pub fn channel(&self, index: usize) -> (DeliverySender, Delivery) {
        (DeliverySender { results: Some(self.clone()), index }, Delivery { results: self.clone(), index })
    }

    /// Sets the number of records and their part of the buffer. No sender may be used or dropped before.
    pub fn seal(&self, count: usize, share: Option<OwnedSemaphorePermit>) {
        let results = &mut *self.lock();
        (results.of_records, results.open, results.share) = (vec![None; count], count, share);
    }

    fn set(&self, index: usize, result: RecordResult) {
        let mut results = self.lock();
        results.of_records[index] = Some(result);
        results.open -= 1;
        if results.open == 0 {
            results.share = None;
        }
        while let Some(waker) = results.wakers.pop() {
            waker.wake();
        }
    }

    fn lock(&self) -> MutexGuard<'_, Results> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Reports the result of a record. Dropping it reports that the producer was closed.
#[derive(Debug)]
pub(super) struct DeliverySender {
    results: Option<SharedResults>,
    index: usize,
}

impl DeliverySender {
    pub fn send(mut self, result: RecordResult) {
        if let Some(results) = self.results.take() {
            results.set(self.index, result);
        }
    }
}

impl Drop for DeliverySender {
    fn drop(&mut self) {
        if let Some(results) = &self.results {
            results.set(self.index, Err(Arc::new(Error::Closed("the producer"))));
        }
    }
}

/// Result of one record: resolves when it is acknowledged or has finally failed. A failed record is not in the topic,
/// unless the error is [`Error::Unconfirmed`].
#[derive(Debug)]
pub struct Delivery {
    results: SharedResults,
    index: usize,
}

impl Delivery {
    /// Returns the result if it is there, without waiting.
    pub fn try_result(&mut self) -> Option<RecordResult> {
        self.results.lock().of_records.get(self.index)?.clone()
    }
}

impl Future for Delivery {
    type Output = RecordResult;

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<RecordResult> {
        let mut results = self.results.lock();
        if let Some(Some(result)) = results.of_records.get(self.index) {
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
    use kr_wire::ids::PartitionId;
    use tokio::sync::Semaphore;

    use super::*;

    #[test]
    fn buffer_is_released_with_the_last_result_even_if_nobody_takes_it() {
        let (buffer, results) = (Arc::new(Semaphore::new(1)), SharedResults::default());
        let [(first, mut of_first), (second, mut of_second)] = [0, 1].map(|index| results.channel(index));
        results.seal(2, Arc::clone(&buffer).try_acquire_owned().ok());
        second.send(Ok(Ack { partition: PartitionId(0), offset: None }));
        assert_eq!((buffer.available_permits(), of_first.try_result().is_some()), (0, false));
        drop(first);
        assert_eq!(buffer.available_permits(), 1);
        assert!(of_first.try_result().unwrap().is_err() && of_second.try_result().unwrap().is_ok());
    }
}
