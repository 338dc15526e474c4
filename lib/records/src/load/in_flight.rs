//! Records that wait for their acknowledgement.
//!
//! Each partition has its own queue, so that a stalled one does not delay the results of the others.

use std::collections::VecDeque;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use kr_client::Error;
use kr_client::produce::{Ack, Delivery};

/// Deliveries, each with a note of the caller.
#[derive(Debug)]
pub struct InFlight<T> {
    partitions: Vec<VecDeque<(Delivery, T)>>,
    count: usize,
    /// Task that must look at a queue when it is no longer empty.
    waker: Option<Waker>,
}

impl<T> InFlight<T> {
    /// Creates empty queues for a number of partitions.
    pub fn new(partitions: usize) -> Self {
        Self { partitions: (0..partitions).map(|_| VecDeque::new()).collect(), count: 0, waker: None }
    }

    /// Returns the number of records without a result.
    pub fn count(&self) -> usize {
        self.count
    }

    /// Adds a record that was sent to a partition.
    pub fn push(&mut self, partition: usize, delivery: Delivery, note: T) {
        self.partitions[partition].push_back((delivery, note));
        self.count += 1;
        if let Some(waker) = self.waker.take() {
            waker.wake();
        }
    }

    /// Passes each available result to `take`, with its partition and note. Is pending if there is none.
    pub fn poll_results(
        &mut self,
        context: &mut Context<'_>,
        mut take: impl FnMut(usize, T, Result<Ack, Arc<Error>>),
    ) -> Poll<()> {
        let before = self.count;
        for (partition, queue) in self.partitions.iter_mut().enumerate() {
            while let Some((delivery, _)) = queue.front_mut()
                && let Poll::Ready(result) = Pin::new(delivery).poll(context)
                && let Some((_, note)) = queue.pop_front()
            {
                self.count -= 1;
                take(partition, note, result);
            }
        }

        if self.count < before {
            return Poll::Ready(());
        }
        self.waker = Some(context.waker().clone());
        Poll::Pending
    }
}
