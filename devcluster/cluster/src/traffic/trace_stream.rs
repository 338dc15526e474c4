//! Trace on the control socket: after its request, the connection carries one [`TraceEvent`] per line.
//!
//! The reader ends a trace with [`wake_reader`], and then receives the lines that are left.

use std::io;
use std::sync::atomic::Ordering;

use kr_os::local_socket::{LocalStream, wake_reader};
use kr_traffic::TraceLine;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader};

use crate::traffic::{QueuedRequest, Subscription};

/// Maximum number of requests to convert at once.
const BATCH_REQUESTS: usize = 64;
/// Maximum length of a line. The metadata of a million partitions needs less.
const LINE_MAX_BYTES: usize = 256 << 20;

/// Line of a trace.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum TraceEvent {
    /// A request has ended.
    Request(Box<TraceLine>),
    /// This number of requests was dropped, because the reader was too slow.
    Dropped(u64),
}

/// Writes the requests of a trace until the reader stops it, or until `cluster_ended` is ready.
pub(crate) async fn send(
    mut subscription: Subscription,
    with_messages: bool,
    (mut read, mut write): (impl AsyncRead + Unpin, impl AsyncWrite + Unpin),
    cluster_ended: impl Future<Output = ()>,
) -> io::Result<()> {
    // Any byte from the reader stops the trace, as does the end of its input.
    let stopped = async {
        tokio::select! {
            _ = read.read_u8() => {}
            () = cluster_ended => {}
        }
    };
    let mut stopped = std::pin::pin!(stopped);
    let mut is_running = true;

    loop {
        let mut batch = Vec::new();
        tokio::select! {
            biased;
            () = &mut stopped, if is_running => {
                is_running = false;
                subscription.stop();
                continue;
            }
            _ = subscription.queue.recv_many(&mut batch, BATCH_REQUESTS) => {}
        }

        // A batch is empty only if the queue is closed and drained.
        let is_last = batch.is_empty();
        let bytes = batch.iter().map(QueuedRequest::bytes).sum();
        // Converting is slow and may read files, so it must not run on the thread of the supervisor.
        let lines = tokio::task::spawn_blocking(move || lines(batch, with_messages)).await?;
        write.write_all(&lines).await?;
        subscription.backlog.bytes.fetch_sub(bytes, Ordering::Relaxed);

        match subscription.backlog.dropped.swap(0, Ordering::Relaxed) {
            0 => {}
            count => write.write_all(&line(&TraceEvent::Dropped(count))).await?,
        }
        if is_last {
            return Ok(());
        }
    }
}

fn lines(batch: Vec<QueuedRequest>, with_messages: bool) -> Vec<u8> {
    let event = |queued| {
        TraceEvent::Request(match queued {
            QueuedRequest::OfNode { node, served, ended } => {
                Box::new(TraceLine::new(node, &served, ended, with_messages))
            }
            QueuedRequest::OfRegistry(line) => line,
        })
    };
    batch.into_iter().map(|queued| line(&event(queued))).collect::<Vec<_>>().concat()
}

fn line(event: &TraceEvent) -> Vec<u8> {
    let mut line = serde_json::to_vec(event).expect("this data can always be written as JSON");
    line.push(b'\n');
    line
}

/// Running trace of a cluster in another process.
#[derive(Debug)]
pub struct Trace {
    stream: BufReader<LocalStream>,
    /// Start of the next line. Keeping it here makes [`Trace::next`] safe to cancel.
    line: Vec<u8>,
}

impl Trace {
    pub(crate) fn new(stream: BufReader<LocalStream>) -> Self {
        Self { stream, line: Vec::new() }
    }

    /// Waits for the next event. Returns `None` if the cluster has ended, or after the last event of a stopped trace.
    pub async fn next(&mut self) -> io::Result<Option<TraceEvent>> {
        let room = LINE_MAX_BYTES.saturating_sub(self.line.len());
        (&mut self.stream).take(room as u64).read_until(b'\n', &mut self.line).await?;
        let line = std::mem::take(&mut self.line);
        if !line.ends_with(b"\n") && line.len() < LINE_MAX_BYTES {
            return Ok(None);
        }
        Ok(Some(serde_json::from_slice(&line)?))
    }

    /// Returns true if more events have arrived already.
    pub fn has_more(&self) -> bool {
        self.stream.buffer().contains(&b'\n')
    }

    /// Stops the trace. [`Trace::next`] still returns all requests that have ended until now.
    pub async fn stop(&mut self) -> io::Result<()> {
        wake_reader(self.stream.get_mut()).await
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use kr_node::{ConnId, Listener, Observation, RequestOutcome, ServedRequest, Source};
    use kr_server::Clock;
    use kr_wire::header::RequestHeader;
    use kr_wire::ids::NodeId;

    use super::*;
    use crate::traffic::{TraceOptions, Traffic};

    fn served(correlation_id: i32, request_bytes: usize) -> Observation {
        Observation::Served(Box::new(ServedRequest {
            conn: ConnId(1),
            address: ([127, 0, 0, 1], 5000).into(),
            listener: Listener::Broker,
            source: Source::Client,
            user: None,
            header: RequestHeader { api_key: 16, api_version: 0, correlation_id, client_id: None },
            received: Clock::now(),
            request: Default::default(),
            request_bytes,
            response: Vec::new(),
            errors: Vec::new(),
            faults: Vec::new(),
            outcome: RequestOutcome::Answered,
            reason: None,
            subjects: Vec::new(),
            topic_names: Arc::default(),
        }))
    }

    #[tokio::test]
    async fn requests_beyond_the_queue_of_a_stalled_reader_are_dropped_and_counted() {
        let traffic = Arc::new(Traffic::default());
        let subscription = traffic.subscribe(TraceOptions::default());
        let mut sink = traffic.sink(NodeId(1));
        for number in 0..100 {
            (sink.observe)(served(number, 1 << 20), Clock::now());
        }
        let (ours, theirs) = LocalStream::pair().unwrap();
        let mut trace = Trace::new(BufReader::new(ours));
        trace.stop().await.unwrap();
        let sender = tokio::spawn(send(subscription, false, theirs.into_split(), std::future::pending()));
        let (mut shown, mut dropped) = (Vec::new(), 0);
        while let Some(event) = trace.next().await.unwrap() {
            match event {
                TraceEvent::Request(line) => shown.extend(line.correlation_id),
                TraceEvent::Dropped(count) => dropped += count,
            }
        }
        assert_eq!((shown, dropped), ((0..64).collect(), 36));
        sender.await.unwrap().unwrap();
        assert_eq!((sink.detail)(), kr_node::ObservedDetail::Clients);
    }
}
