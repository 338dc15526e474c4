//! Connection, inbound or outbound: turns received frames into events and writes the frames that the node sends.
//!
//! The node's loop writes directly to the socket. The connection's own task writes only the rest that the socket did
//! not accept immediately. Reading stops while the peer has too many unanswered requests, does not receive its
//! responses, exceeds a quota, or the node holds too many requests in total.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::future::poll_fn;
use std::io;
use std::net::IpAddr;
use std::pin::{Pin, pin};
use std::rc::Rc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::Bytes;
use kr_log::Piece;
use kr_node::{ConnId, Event, LinkId};
use tokio::io::{AsyncRead, AsyncReadExt as _, ReadBuf};
use tokio::net::tcp::OwnedReadHalf;
use tokio::sync::Notify;

use crate::net::assembler::Assembler;
use crate::net::hub::Hub;
use crate::net::login::{LoginRules, PendingLogin};
use crate::net::memory;
use crate::net::stream::{ReadHalf, WriteHalf};
use crate::net::tls::{Decrypted, Transport};

/// Time that a closing connection has to send its last responses.
const DRAIN: Duration = Duration::from_secs(5);
/// Maximum size of a request that a connection without unanswered requests may send while the node is at its memory
/// limit. Otherwise, replication could not proceed, and only replication frees the memory.
const ALWAYS_READ_BYTES: usize = 16 * 1024;
/// Time that a client has to read a TLS alert. Closing earlier would reset the connection and could discard the alert.
const LINGER: Duration = Duration::from_secs(1);

/// Cause of a handshake that the client has ended without an alert.
const SILENT_REFUSAL: &str = "TLS handshake: the client closed the connection after it received the broker's certificate; \
    check its authority, host names and expiry";

/// Connection or link that the frames of a channel belong to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Owner {
    Inbound(ConnId),
    Outbound(LinkId),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    Open,
    /// Closed by the node. Remaining data is still sent.
    Draining,
    /// The socket can no longer be used.
    Broken,
}

/// Reason why the task of a channel ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum End {
    /// Closed by the peer, an error or a limit. The node must be informed.
    Lost,
    /// Closed by the node.
    Closed,
}

/// State of a connection, shared by its task and the loop of the node.
pub(crate) struct Channel {
    pub(crate) owner: Owner,
    pub(crate) remote: IpAddr,
    /// True if the connection is not closed when idle.
    pub(crate) may_idle: bool,
    write: WriteHalf,
    transport: RefCell<Transport>,
    /// Limits until the client has logged in.
    pub(crate) login: Cell<Option<PendingLogin>>,
    unsent: RefCell<VecDeque<Piece>>,
    unsent_bytes: Cell<usize>,
    /// Sizes of the unanswered requests in bytes, oldest first (inbound only).
    unanswered: RefCell<VecDeque<usize>>,
    phase: Cell<Phase>,
    /// True if the link is cut: no data passes in either direction.
    is_cut: Cell<bool>,
    /// True if the client has exceeded a quota.
    is_muted: Cell<bool>,
    /// Wakes the channel's task.
    pub(crate) changed: Notify,
    /// True if the task has stopped reading because of a limit.
    held_back: Cell<bool>,
    /// True if the channel is in the list of channels to write to at the end of this turn.
    dirty: Cell<bool>,
    /// Number of complete frames received.
    pub(crate) requests: Cell<u64>,
    /// Time of the last traffic in seconds ([`Hub::seconds`]).
    pub(crate) last_traffic: Cell<u64>,
    /// Start time in seconds and received bytes of the current incomplete frame.
    pub(crate) partial: Cell<Option<(u64, usize)>>,
}

impl Channel {
    pub(crate) fn new(owner: Owner, remote: IpAddr, may_idle: bool, write: WriteHalf, hub: &Hub) -> Self {
        Self {
            owner,
            remote,
            may_idle,
            write,
            transport: RefCell::new(Transport::Plain),
            login: Cell::new(None),
            unsent: RefCell::default(),
            unsent_bytes: Cell::new(0),
            unanswered: RefCell::default(),
            phase: Cell::new(Phase::Open),
            is_cut: Cell::new(false),
            is_muted: Cell::new(false),
            changed: Notify::new(),
            held_back: Cell::new(false),
            dirty: Cell::new(false),
            requests: Cell::new(0),
            last_traffic: Cell::new(hub.seconds.get()),
            partial: Cell::new(None),
        }
    }

    /// Applies the rules of a listener to a new connection.
    pub(crate) fn require_login(&self, rules: &LoginRules, hub: &Hub) {
        self.login.set(rules.pending_login(hub.seconds.get()));
        self.transport.replace(rules.tls.clone().map_or(Transport::Plain, Transport::Expected));
    }

    /// Lifts the limits that apply before the login.
    pub(crate) fn end_login(&self, hub: &Hub) {
        let held = self.login.take().map_or(0, |login| login.held_bytes);
        hub.login_bytes.set(hub.login_bytes.get() - held);
    }

    /// Queues a frame. Returns true if the caller must add the channel to the list of channels to write to at the end
    /// of the turn.
    pub(crate) fn send(&self, frame: impl IntoIterator<Item = Piece>, hub: &Hub) -> bool {
        if matches!(self.owner, Owner::Inbound(_)) {
            let answered = self.unanswered.borrow_mut().pop_front();
            hub.release(answered.unwrap_or(0));
        }
        let mut unsent = self.unsent.borrow_mut();
        for piece in frame {
            if !piece.is_empty() {
                self.unsent_bytes.set(self.unsent_bytes.get() + piece.len());
                unsent.push_back(piece);
            }
        }
        !self.dirty.replace(true)
    }

    /// Writes as much as the socket accepts. Called at the end of a turn.
    pub(crate) fn write_turn(&self, hub: &Hub) {
        self.dirty.set(false);
        self.write_some(hub);
        let waits = self.has_output() || self.phase.get() != Phase::Open;
        if waits || (self.held_back.get() && !self.is_at_own_limit(hub)) {
            self.changed.notify_one();
        }
    }

    /// Cuts the link, or restores it. Data that was held back is then delivered.
    pub(crate) fn set_cut(&self, is_cut: bool) {
        if self.is_cut.replace(is_cut) != is_cut {
            self.changed.notify_one();
        }
    }

    /// Stops reading because of a quota, or continues.
    pub(crate) fn set_muted(&self, is_muted: bool) {
        self.is_muted.set(is_muted);
        self.changed.notify_one();
    }

    pub(crate) fn is_muted(&self) -> bool {
        self.is_muted.get()
    }

    /// Closes the connection after the remaining data has been sent.
    pub(crate) fn drain(&self) {
        if self.phase.get() == Phase::Open {
            self.phase.set(Phase::Draining);
        }
        self.changed.notify_one();
    }

    /// Closes the connection immediately.
    pub(crate) fn give_up(&self) {
        self.phase.set(Phase::Broken);
        self.changed.notify_one();
    }

    /// Returns true if the channel is at its own limits: a quota, too many unanswered requests, or responses that the
    /// peer does not receive.
    pub(crate) fn is_at_own_limit(&self, hub: &Hub) -> bool {
        self.is_muted()
            || self.unanswered.borrow().len() >= hub.limits.unanswered
            || self.unsent_bytes.get() >= hub.limits.unsent_max_bytes
    }

    fn has_output(&self) -> bool {
        !self.unsent.borrow().is_empty()
            || self.transport.borrow_mut().session().is_some_and(|tls| tls.has_output())
    }

    fn write_some(&self, hub: &Hub) {
        if self.is_cut.get() {
            return;
        }
        let mut unsent = self.unsent.borrow_mut();
        while self.phase.get() != Phase::Broken {
            let written = match self.transport.borrow_mut().session().zip(self.write.socket()) {
                Some((tls, socket)) => match tls.flush(socket) {
                    Ok(()) if unsent.is_empty() => return,
                    flushed => flushed.and_then(|()| tls.encrypt(&unsent, &mut hub.scratch.borrow_mut())),
                },
                None if unsent.is_empty() => return,
                None => self.write.try_write(&unsent),
            };
            match written {
                // The file was truncated in the meantime, so the announced number of bytes cannot be sent.
                Ok(0) => self.phase.set(Phase::Broken),
                Ok(written) => {
                    self.unsent_bytes.set(self.unsent_bytes.get() - written);
                    self.last_traffic.set(hub.seconds.get());
                    advance(&mut unsent, written);
                }
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => return,
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(_) => self.phase.set(Phase::Broken),
            }
        }
    }

    fn may_read(&self, partial: Option<usize>, hub: &Hub) -> bool {
        if matches!(self.owner, Owner::Outbound(_)) {
            // Responses to the node's own requests are always read, because other requests depend on them.
            return true;
        }
        !self.is_at_own_limit(hub) && (!hub.is_full() || self.is_light(partial))
    }

    fn is_light(&self, partial: Option<usize>) -> bool {
        self.unanswered.borrow().is_empty() && partial.unwrap_or(0) < ALWAYS_READ_BYTES
    }

    /// Handles data from the socket. Returns false if the client has ended its TLS session.
    ///
    /// # Errors
    /// The data violates TLS or a limit. Contains the cause.
    fn receive(&self, data: &[u8], frames: &mut Assembler, hub: &Hub) -> Result<bool, String> {
        let mut transport = self.transport.borrow_mut();
        transport.begin(data)?;
        let (Some(tls), Owner::Inbound(conn)) = (transport.session(), self.owner) else {
            self.assemble(data, frames, hub)?;
            return self.count_login_bytes(frames.partial().unwrap_or(0), hub).map(|()| true);
        };

        let is_open = tls.decrypt(data, |decrypted| match decrypted {
            Decrypted::Data(data) => self.assemble(data, frames, hub),
            Decrypted::Established(subject) => {
                if self.login.get().is_some_and(|login| login.ends_with_tls) {
                    self.end_login(hub);
                }
                hub.push(Event::TlsEstablished { conn, subject });
                Ok(())
            }
        })?;
        self.count_login_bytes(tls.handshake_bytes + frames.partial().unwrap_or(0), hub).map(|()| is_open)
    }

    /// Handles a write of another node of this process. Returns its number of bytes.
    fn receive_pieces(&self, pieces: Vec<Bytes>, frames: &mut Assembler, hub: &Hub) -> io::Result<usize> {
        let count = pieces.iter().map(Bytes::len).sum();
        match self.owner {
            // Requests of nodes are small, so they are copied and pass the same checks as those of clients.
            Owner::Inbound(_) => {
                for piece in pieces {
                    self.receive(&piece, frames, hub).map_err(invalid_data)?;
                }
            }
            Owner::Outbound(link) => {
                let deliver = |frame| hub.push(Event::LinkFrame { link, frame });
                memory::split_frames(pieces, hub.limits.frame_max_bytes, deliver)?;
            }
        }
        Ok(count)
    }

    fn assemble(&self, data: &[u8], frames: &mut Assembler, hub: &Hub) -> Result<(), String> {
        let login = self.login.get();
        frames.set_max(login.map_or(hub.limits.frame_max_bytes, |login| login.frame_max_bytes));
        frames.feed(data, |frame| self.received(frame, hub)).map_err(|bad| {
            if bad.is_tls() {
                "the client uses TLS, but the listener does not".to_owned()
            } else {
                format!("the client sent a {bad}")
            }
        })
    }

    /// Counts the memory of a connection that has not logged in. `incomplete` is the size of its unfinished messages.
    fn count_login_bytes(&self, incomplete: usize, hub: &Hub) -> Result<(), String> {
        let Some(login) = self.login.get() else { return Ok(()) };
        let held_bytes = incomplete + self.unanswered.borrow().iter().sum::<usize>();
        hub.login_bytes.set(hub.login_bytes.get() - login.held_bytes + held_bytes);
        self.login.set(Some(PendingLogin { held_bytes, ..login }));
        if held_bytes > ALWAYS_READ_BYTES && hub.login_bytes.get() > hub.limits.login_max_bytes {
            return Err("too many clients send large frames before they authenticate".to_owned());
        }
        Ok(())
    }

    /// Reports the cause to the node if the connection has not logged in.
    fn fail_login(&self, cause: String, hub: &Hub) {
        if let Owner::Inbound(conn) = self.owner
            && self.login.get().is_some()
        {
            hub.push(Event::LoginFailed { conn, cause });
        }
    }

    /// Ends the TLS session of a client that has closed the connection, and reports if it refused the certificate.
    fn handle_end_of_stream(&self, hub: &Hub) {
        if self.has_refused_certificate() {
            self.fail_login(SILENT_REFUSAL.to_owned(), hub);
        }
        self.close_tls();
    }

    /// Records the time of a read, and since when the current frame has been incomplete. The arguments are the received
    /// bytes of an incomplete frame before and after the read.
    fn record_read(&self, partial_before: Option<usize>, partial_after: Option<usize>, hub: &Hub) {
        let now = hub.seconds.get();
        self.last_traffic.set(now);
        self.partial.set(partial_after.map(|bytes| match (partial_before, self.partial.get()) {
            // The incomplete frame has grown, so it is still the same one.
            (Some(earlier), Some((since, _))) if bytes > earlier => (since, bytes),
            _ => (now, bytes),
        }));
    }

    /// Returns true if a client that has closed the connection read the certificate and did not go on. Some clients
    /// reject a certificate in this way. One that only lost interest, because another broker was faster, leaves the
    /// certificate unread, which resets the connection.
    fn has_refused_certificate(&self) -> bool {
        let Some(socket) = self.write.socket() else { return false };
        self.transport.borrow_mut().session().is_some_and(|tls| tls.awaits_acceptance() && !tls.has_output())
            && matches!(socket.as_ref().take_error(), Ok(None))
    }

    /// Ends the TLS session, if there is one. Returns true if its handshake was not complete.
    fn close_tls(&self) -> bool {
        self.transport.borrow_mut().session().zip(self.write.socket()).is_some_and(|(tls, socket)| {
            tls.close(socket);
            !tls.is_established
        })
    }

    /// Frees the memory of a failed handshake. Nothing can be sent afterwards.
    fn free_session(&self, hub: &Hub) {
        self.phase.set(Phase::Broken);
        self.transport.replace(Transport::Plain);
        self.end_login(hub);
    }

    fn received(&self, frame: Bytes, hub: &Hub) {
        self.requests.set(self.requests.get() + 1);
        match self.owner {
            Owner::Inbound(conn) => {
                hub.hold(frame.len());
                self.unanswered.borrow_mut().push_back(frame.len());
                hub.push(Event::Frame { conn, frame });
            }
            Owner::Outbound(link) => hub.push(Event::LinkFrame { link, frame: vec![frame] }),
        }
    }

    fn release_all(&self, hub: &Hub) {
        let held = self.unanswered.take().into_iter().sum();
        hub.release(held);
        self.end_login(hub);
    }
}

/// Serves a connection until it ends: reads frames while the limits allow it, and writes the output that is left.
/// Releases the memory that the connection has reserved at the end.
pub(crate) async fn serve(channel: &Rc<Channel>, mut read: ReadHalf, hub: &Hub) -> End {
    let mut frames = Assembler::new(hub.limits.frame_max_bytes);
    let end = loop {
        match channel.phase.get() {
            Phase::Open => {}
            Phase::Draining => {
                let _ = tokio::time::timeout(DRAIN, drained(channel, hub)).await;
                channel.close_tls();
                break End::Closed;
            }
            Phase::Broken => break End::Lost,
        }

        // No data passes over a cut link, until it is restored or closed.
        if channel.is_cut.get() {
            channel.changed.notified().await;
            continue;
        }

        let may_read = channel.may_read(frames.partial(), hub);
        channel.held_back.set(!may_read);
        let lacks_shared_memory = !may_read && !channel.is_at_own_limit(hub);
        if lacks_shared_memory {
            hub.wait_for_memory(channel);
        }

        let must_write = channel.has_output();
        tokio::select! {
            biased;
            () = channel.changed.notified() => {}
            ready = channel.write.writable(), if must_write => match ready {
                Ok(()) => channel.write_some(hub),
                Err(_) => break End::Lost,
            },
            count = poll_fn(|cx| read_some(cx, &mut read, &mut frames, channel, hub)), if may_read => {
                match count {
                    Err(error) => {
                        if error.kind() == io::ErrorKind::InvalidData {
                            reject_invalid_data(channel, &read, &error, hub).await;
                        }
                        break End::Lost;
                    }
                    Ok(0) => {
                        channel.handle_end_of_stream(hub);
                        break End::Lost;
                    }
                    // There may be more data, but other connections get their turn first.
                    Ok(count) if count >= hub.scratch.borrow().len() => tokio::task::yield_now().await,
                    Ok(_) => {}
                }
            }
        }
    };

    channel.release_all(hub);
    end
}

/// Reports data that violates TLS or a limit, and ends the TLS session.
async fn reject_invalid_data(channel: &Channel, read: &ReadHalf, error: &io::Error, hub: &Hub) {
    channel.fail_login(error.to_string(), hub);
    let was_handshaking = channel.close_tls();
    if was_handshaking && let ReadHalf::Socket(read) = read {
        // Closing with unread data would reset the connection before the client reads the alert.
        channel.free_session(hub);
        let _ = tokio::time::timeout(LINGER, discard(read, hub)).await;
    }
}

/// Reads once and queues the frames that are complete. Returns the number of bytes, or 0 at the end of the stream. Also
/// records the time of the last traffic, and since when the current frame has been incomplete.
fn read_some(
    cx: &mut Context<'_>,
    read: &mut ReadHalf,
    frames: &mut Assembler,
    channel: &Channel,
    hub: &Hub,
) -> Poll<io::Result<usize>> {
    let partial_before = frames.partial();
    let count = match read {
        ReadHalf::Socket(socket) => ready!(read_socket(cx, socket, frames, channel, hub))?,
        ReadHalf::Pipe(pipe) => match ready!(pipe.poll_recv(cx)) {
            Some(pieces) => channel.receive_pieces(pieces, frames, hub)?,
            None => 0,
        },
    };

    if count > 0 {
        channel.record_read(partial_before, frames.partial(), hub);
    }
    Poll::Ready(Ok(count))
}

fn read_socket(
    cx: &mut Context<'_>,
    read: &mut OwnedReadHalf,
    frames: &mut Assembler,
    channel: &Channel,
    hub: &Hub,
) -> Poll<io::Result<usize>> {
    let is_logged_in = channel.login.get().is_none();
    let is_plain = is_logged_in && matches!(*channel.transport.borrow(), Transport::Plain);

    // A large plain frame is read directly into its own buffer, which saves a copy. All else uses the shared one.
    let count = if is_plain && let Some(mut room) = frames.room() {
        let count = ready!(pin!(read.read_buf(&mut room)).poll(cx))?;
        if let Some(frame) = frames.take_whole() {
            channel.received(frame, hub);
        }
        count
    } else {
        let mut scratch = hub.scratch.borrow_mut();
        let mut buffer = ReadBuf::new(&mut scratch);
        ready!(Pin::new(read).poll_read(cx, &mut buffer))?;
        let is_open = !buffer.filled().is_empty()
            && channel.receive(buffer.filled(), frames, hub).map_err(invalid_data)?;
        if is_open { buffer.filled().len() } else { 0 }
    };
    Poll::Ready(Ok(count))
}

fn invalid_data(cause: String) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, cause)
}

async fn drained(channel: &Channel, hub: &Hub) {
    while channel.has_output() && channel.phase.get() != Phase::Broken {
        if channel.write.writable().await.is_err() {
            return;
        }
        channel.write_some(hub);
    }
}

/// Discards the data of a client until it closes the connection.
async fn discard(read: &OwnedReadHalf, hub: &Hub) {
    while read.readable().await.is_ok() {
        match read.try_read(&mut hub.scratch.borrow_mut()) {
            Ok(1..) => {}
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
            Ok(0) | Err(_) => return,
        }
        tokio::task::yield_now().await;
    }
}

/// Removes the first `written` bytes of the queue.
fn advance(queue: &mut VecDeque<Piece>, mut written: usize) {
    while written > 0 {
        let Some(front) = queue.front_mut() else { return };
        if front.len() > written {
            front.advance(written);
            return;
        }
        written -= front.len();
        queue.pop_front();
    }
}
