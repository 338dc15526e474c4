//! Queues from the threads of one session to the core. The poller and the recorder do not know the messages of the
//! screen, so each has a queue of its own type.

use kr_monitor::cluster_update::ClusterUpdate;
use kr_monitor::recording::playback::RecorderUpdate;
use tokio::sync::mpsc;

use crate::model::msg::Msg;

/// Capacity of a queue of messages to the core. Senders wait while it is full.
pub(crate) const MESSAGES: usize = 1_024;

/// Sending ends of the queues.
#[derive(Clone, Debug)]
pub struct Outbox {
    /// Queue for the poller, the probe and the Lab.
    pub cluster: mpsc::Sender<ClusterUpdate>,
    /// Queue for the recorder.
    pub recorder: mpsc::Sender<RecorderUpdate>,
    /// Queue for all other messages, such as the results of commands and searches.
    pub other: mpsc::Sender<Msg>,
}

/// Receiving ends of the queues.
#[derive(Debug)]
pub struct Inbox {
    cluster: mpsc::Receiver<ClusterUpdate>,
    recorder: mpsc::Receiver<RecorderUpdate>,
    other: mpsc::Receiver<Msg>,
}

/// Creates the queues of a session.
pub fn queues() -> (Outbox, Inbox) {
    let (to_cluster, cluster) = mpsc::channel(MESSAGES);
    let (to_recorder, recorder) = mpsc::channel(MESSAGES);
    let (to_other, other) = mpsc::channel(MESSAGES);
    (
        Outbox { cluster: to_cluster, recorder: to_recorder, other: to_other },
        Inbox { cluster, recorder, other },
    )
}

impl Inbox {
    /// Waits for the next message. Returns `None` if all senders were dropped.
    ///
    /// Updates of the cluster come first, so that a fault is shown before the end of the command that injected it.
    pub async fn recv(&mut self) -> Option<Msg> {
        tokio::select! {
            biased;
            Some(update) = self.cluster.recv() => Some(Msg::Cluster(update)),
            Some(update) = self.recorder.recv() => Some(Msg::Recorder(update)),
            Some(msg) = self.other.recv() => Some(msg),
            else => None,
        }
    }

    /// Returns the next message if one is waiting, in the order of [`Inbox::recv`].
    pub fn try_recv(&mut self) -> Option<Msg> {
        let cluster = self.cluster.try_recv().map(Msg::Cluster);
        cluster
            .or_else(|_| self.recorder.try_recv().map(Msg::Recorder))
            .or_else(|_| self.other.try_recv())
            .ok()
    }
}
