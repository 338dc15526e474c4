//! Connections whose requests wait until a throttle time has passed (Kafka: `ThrottledChannel`).
//!
//! The driver stops reading from a muted connection. Requests that it had already read wait here.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use bytes::Bytes;
use kr_wire::time::Mono;

use crate::event::ConnId;
use crate::output::Output;

/// Muted connections of a node.
#[derive(Debug, Default)]
pub(crate) struct Mutes {
    conns: BTreeMap<ConnId, Mute>,
    deadlines: BTreeSet<(Mono, ConnId)>,
}

#[derive(Debug, Default)]
struct Mute {
    until: Mono,
    frames: VecDeque<Bytes>,
}

impl Mutes {
    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        self.deadlines.first().map(|(until, _)| *until)
    }

    /// Keeps a frame if its connection is muted. Otherwise returns it.
    pub(crate) fn hold(&mut self, conn: ConnId, frame: Bytes) -> Option<Bytes> {
        let Some(mute) = self.conns.get_mut(&conn) else { return Some(frame) };
        mute.frames.push_back(frame);
        None
    }

    /// Mutes a connection until this time, and keeps a frame as its next one.
    pub(crate) fn put_back(&mut self, conn: ConnId, frame: Bytes, until: Mono, out: &mut VecDeque<Output>) {
        self.mute(conn, until, out);
        self.conns.entry(conn).or_default().frames.push_front(frame);
    }

    /// Forgets a connection, and returns the frames that waited.
    pub(crate) fn remove(&mut self, conn: ConnId) -> VecDeque<Bytes> {
        let Some(mute) = self.conns.remove(&conn) else { return VecDeque::new() };
        self.deadlines.remove(&(mute.until, conn));
        mute.frames
    }

    /// Mutes a connection at least until this time.
    pub(crate) fn mute(&mut self, conn: ConnId, until: Mono, out: &mut VecDeque<Output>) {
        let mute = self.conns.entry(conn).or_insert_with(|| {
            out.push_back(Output::Mute { conn, is_muted: true });
            Mute::default()
        });
        self.deadlines.remove(&(mute.until, conn));
        mute.until = mute.until.max(until);
        self.deadlines.insert((mute.until, conn));
    }

    /// Returns the next frame whose wait is over. Unmutes the connections that have none left.
    pub(crate) fn next_unmuted(&mut self, now: Mono, out: &mut VecDeque<Output>) -> Option<(ConnId, Bytes)> {
        loop {
            let (_, conn) = *self.deadlines.first().filter(|(until, _)| *until <= now)?;
            if let Some(frame) = self.conns.get_mut(&conn)?.frames.pop_front() {
                return Some((conn, frame));
            }
            self.remove(conn);
            out.push_back(Output::Mute { conn, is_muted: false });
        }
    }
}
