//! Connections whose requests wait until a throttle time has passed (Kafka: `ThrottledChannel`).
//!
//! The driver stops reading from a muted connection. Requests that it had already read wait here.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use bytes::Bytes;
use kr_wire::time::Mono;

use crate::env::Env;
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

    /// Forgets a connection, and returns the frames that waited.
    pub(crate) fn remove(&mut self, conn: ConnId) -> VecDeque<Bytes> {
        let Some(mute) = self.conns.remove(&conn) else { return VecDeque::new() };
        self.deadlines.remove(&(mute.until, conn));
        mute.frames
    }
}

impl Env {
    /// Mutes a connection for at least this time.
    pub(crate) fn mute(&mut self, conn: ConnId, time: Duration) {
        if time.is_zero() {
            return;
        }
        let mute = self.mutes.conns.entry(conn).or_insert_with(|| {
            self.out.push_back(Output::Mute { conn, is_muted: true });
            Mute::default()
        });
        self.mutes.deadlines.remove(&(mute.until, conn));
        mute.until = mute.until.max(self.now.mono + time);
        self.mutes.deadlines.insert((mute.until, conn));
    }

    /// Returns the next frame whose wait is over. Unmutes the connections that have none left.
    pub(crate) fn next_unmuted(&mut self) -> Option<(ConnId, Bytes)> {
        loop {
            let (_, conn) = *self.mutes.deadlines.first().filter(|(until, _)| *until <= self.now.mono)?;
            if let Some(frame) = self.mutes.conns.get_mut(&conn)?.frames.pop_front() {
                return Some((conn, frame));
            }
            self.mutes.remove(conn);
            self.out.push_back(Output::Mute { conn, is_muted: false });
        }
    }
}
