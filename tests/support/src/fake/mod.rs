//! Fake cluster: brokers on loopback that serve topics and groups from memory. Tests can script other responses.
//!
//! It runs in its own thread, so that a command with its own runtime can connect to it.

mod answers;
mod changes;
mod share;
pub mod state;

use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard};
use std::thread::JoinHandle;
use std::time::Duration;

use bytes::{Buf, Bytes, BytesMut};
use kr_client::safety::{Operation, operations_of};
use kr_wire::header::RequestHeader;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

use crate::{clock, machine};

pub use answers::Seen;
pub use state::{FakeState, batch};

/// Reaction of a script other than a regular response.
pub enum Reply {
    /// Send these bytes unchanged.
    Raw(Vec<u8>),
    /// Send these bytes one at a time.
    Drip(Vec<u8>),
    /// Wait for the signal, and then react. Later requests of the connection wait as well.
    After(tokio::sync::watch::Receiver<bool>, Box<Reply>),
    /// Never respond.
    Silence,
    /// Close the connection.
    Close,
    /// Process the request, then close the connection without a response.
    ActAndClose,
}

/// Overrides responses. `None` selects the default response.
pub type Script = Box<dyn FnMut(&Seen<'_>, &mut FakeState) -> Option<Reply> + Send>;

/// Changes a response before it is sent.
pub type Twist = Box<dyn FnMut(&Seen<'_>, Vec<u8>) -> Reply + Send>;

struct SharedState {
    state: FakeState,
    script: Option<Script>,
    twist: Option<Twist>,
    requests: Vec<(i32, i16, i16)>,
    writes: Vec<Operation>,
}

/// Running fake cluster. Dropping it stops the brokers.
pub struct FakeCluster {
    shared: Arc<Mutex<SharedState>>,
    addresses: Vec<SocketAddr>,
    stop: watch::Sender<bool>,
    runtime_id: tokio::runtime::Id,
    thread: Option<JoinHandle<()>>,
}

impl FakeCluster {
    /// Starts brokers 1 to `count`.
    pub fn start(count: i32) -> Self {
        machine::raise_file_limit();
        let listeners: Vec<std::net::TcpListener> =
            (0..count).map(|_| std::net::TcpListener::bind("127.0.0.1:0").unwrap()).collect();
        let addresses: Vec<SocketAddr> = listeners.iter().map(|l| l.local_addr().unwrap()).collect();
        let shared = SharedState {
            state: FakeState::new(&addresses),
            script: None,
            twist: None,
            requests: Vec::new(),
            writes: Vec::new(),
        };
        let shared = Arc::new(Mutex::new(shared));
        let (stop, stopped) = watch::channel(false);
        let for_thread = Arc::clone(&shared);
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let runtime_id = runtime.handle().id();
        clock::add_server(runtime.handle());
        let thread = std::thread::spawn(move || {
            runtime.block_on(async move {
                for (node, listener) in (1..).zip(listeners) {
                    listener.set_nonblocking(true).unwrap();
                    let listener = TcpListener::from_std(listener).unwrap();
                    tokio::spawn(accept(node, listener, Arc::clone(&for_thread)));
                }
                let mut stopped = stopped;
                let _ = stopped.wait_for(|stopped| *stopped).await;
            });
            runtime.shutdown_background();
        });
        Self { shared, addresses, stop, runtime_id, thread: Some(thread) }
    }

    /// Addresses of the brokers.
    pub fn bootstrap(&self) -> Vec<String> {
        self.addresses.iter().map(SocketAddr::to_string).collect()
    }

    /// Locks the state of the cluster, so that a test can read or change it.
    pub fn state(&self) -> impl std::ops::DerefMut<Target = FakeState> + '_ {
        struct Guard<'a>(MutexGuard<'a, SharedState>);
        impl std::ops::Deref for Guard<'_> {
            type Target = FakeState;
            fn deref(&self) -> &FakeState {
                &self.0.state
            }
        }
        impl std::ops::DerefMut for Guard<'_> {
            fn deref_mut(&mut self) -> &mut FakeState {
                &mut self.0.state
            }
        }
        Guard(self.shared.lock().unwrap())
    }

    /// Installs a script that overrides responses.
    pub fn script(&self, script: impl FnMut(&Seen<'_>, &mut FakeState) -> Option<Reply> + Send + 'static) {
        self.shared.lock().unwrap().script = Some(Box::new(script));
    }

    /// Installs a script that gets each request before the present script does.
    pub fn script_first(
        &self,
        mut first: impl FnMut(&Seen<'_>, &mut FakeState) -> Option<Reply> + Send + 'static,
    ) {
        let mut second = self.shared.lock().unwrap().script.take();
        self.script(move |seen, state| first(seen, state).or_else(|| second.as_mut()?(seen, state)));
    }

    /// Changes every response, scripted or not, before it is sent.
    pub fn twist(&self, twist: impl FnMut(&Seen<'_>, Vec<u8>) -> Reply + Send + 'static) {
        self.shared.lock().unwrap().twist = Some(Box::new(twist));
    }

    /// All requests so far: node, API key, version.
    pub fn requests(&self) -> Vec<(i32, i16, i16)> {
        self.shared.lock().unwrap().requests.clone()
    }

    /// Operations of all requests so far, in order, regardless of their responses.
    pub fn writes(&self) -> Vec<Operation> {
        self.shared.lock().unwrap().writes.clone()
    }

    /// Number of requests of an API so far.
    pub fn count(&self, key: i16) -> usize {
        self.requests().iter().filter(|request| request.1 == key).count()
    }
}

impl Drop for FakeCluster {
    fn drop(&mut self) {
        clock::remove_server(self.runtime_id);
        let _ = self.stop.send(true);
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

async fn accept(node: i32, listener: TcpListener, shared: Arc<Mutex<SharedState>>) {
    while let Ok((stream, _)) = listener.accept().await {
        // Without this, the second of two responses waits for a delayed acknowledgement.
        let _ = stream.set_nodelay(true);
        tokio::spawn(serve(node, stream, Arc::clone(&shared)));
    }
}

async fn serve(node: i32, mut stream: TcpStream, shared: Arc<Mutex<SharedState>>) -> Option<()> {
    let mut buffer = BytesMut::new();
    loop {
        while let Some(frame) = next_frame(&mut buffer) {
            let (header, length) = RequestHeader::decode(&frame).ok()?;
            let body = frame.slice(length..);
            let mut reply = {
                let mut shared = shared.lock().unwrap();
                shared.requests.push((node, header.api_key, header.api_version));
                shared.writes.extend(operations_of(header.api_key, header.api_version, &body));
                let SharedState { state, script, twist, .. } = &mut *shared;
                let seen = Seen { node, header: &header, body: &body };
                let scripted = script.as_mut().and_then(|script| script(&seen, state));
                let reply = match scripted {
                    None => answers::answer(state, &seen).map_or(Reply::Close, Reply::Raw),
                    Some(Reply::ActAndClose) => {
                        answers::answer(state, &seen);
                        Reply::Close
                    }
                    Some(reply) => reply,
                };
                match (reply, twist) {
                    (Reply::Raw(bytes), Some(twist)) => twist(&seen, bytes),
                    (reply, _) => reply,
                }
            };
            while let Reply::After(mut signal, then) = reply {
                signal.wait_for(|is_set| *is_set).await.ok()?;
                reply = *then;
            }
            match reply {
                Reply::Raw(bytes) => stream.write_all(&bytes).await.ok()?,
                Reply::Drip(bytes) => {
                    for byte in bytes {
                        stream.write_all(&[byte]).await.ok()?;
                        tokio::time::sleep(Duration::from_millis(50)).await;
                    }
                }
                Reply::Silence | Reply::After(..) => {}
                Reply::Close | Reply::ActAndClose => return None,
            }
        }
        if stream.read_buf(&mut buffer).await.ok()? == 0 {
            return None;
        }
    }
}

fn next_frame(buffer: &mut BytesMut) -> Option<Bytes> {
    let length = usize::try_from(i32::from_be_bytes(*buffer.first_chunk()?)).ok()?;
    if buffer.len() < 4 + length {
        return None;
    }
    buffer.advance(4);
    Some(buffer.split_to(length).freeze())
}
