//! Proxy that passes the requests to a schema registry or a Connect worker through an [`Injector`].

use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;
use std::time::Duration;

use kr_registry_server::http::{self, Limits, Request, Response, Service, StatusCode};
use kr_test_support::clock;
use tokio::sync::oneshot;

use super::faults::{self, Failure, Injector};

/// Proxy on a port of its own. Dropping it closes the port.
pub struct HttpProxy {
    pub url: String,
    runtime_id: tokio::runtime::Id,
    _stop: oneshot::Sender<()>,
}

impl HttpProxy {
    /// Starts a proxy for the server with this URL.
    pub fn start(server: &str, injector: &Injector) -> Self {
        let socket = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", socket.local_addr().unwrap());
        let forwarder = Forwarder { address: server.replace("http://", ""), injector: injector.clone() };
        let (stop, stopped) = oneshot::channel();

        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let runtime_id = runtime.handle().id();
        clock::add_server(runtime.handle());
        std::thread::spawn(move || {
            runtime.block_on(async {
                tokio::select! {
                    Err(error) = http::serve(Arc::new(forwarder), socket) => panic!("{error}"),
                    _ = stopped => {}
                }
            });
        });
        Self { url, runtime_id, _stop: stop }
    }
}

impl Drop for HttpProxy {
    fn drop(&mut self) {
        clock::remove_server(self.runtime_id);
    }
}

struct Forwarder {
    address: String,
    injector: Injector,
}

impl Forwarder {
    /// Blocks until the server has answered, so that virtual time stands still meanwhile.
    fn forward(&self, line: &str, body: &[u8]) -> Response {
        let mut stream = TcpStream::connect(&self.address).unwrap();
        let head = format!(
            "{line} HTTP/1.0\r\nhost: {}\r\ncontent-type: application/json\r\ncontent-length: {}\r\n\r\n",
            self.address,
            body.len()
        );
        stream.write_all(&[head.as_bytes(), body].concat()).unwrap();

        let mut answer = String::new();
        stream.read_to_string(&mut answer).unwrap();
        let (head, body) = answer.split_once("\r\n\r\n").unwrap();
        let status = head.split(' ').nth(1).unwrap().parse().unwrap();
        http::response(status, "application/json", body.to_owned())
    }
}

impl Service for Forwarder {
    const LIMITS: Limits = Limits { body_bytes: 1 << 20, connections: 64, wait: Duration::from_secs(600) };
    type Session = ();

    async fn answer(&self, (): &(), request: Request) -> Response {
        let line = format!("{} {}", request.method(), request.uri());
        let only_reads = line.starts_with("GET ") || line.starts_with("POST /compatibility/");
        let writes = if only_reads { Vec::new() } else { vec![line.clone()] };
        let received = faults::Request { api: None, content: line.clone(), can_be_denied: true };
        match self.injector.receive(received, 0, writes) {
            None => self.forward(&line, request.body()),
            Some(Failure::Denied) => self.refusal(StatusCode::FORBIDDEN, "denied"),
            Some(Failure::Unsupported) => self.refusal(StatusCode::METHOD_NOT_ALLOWED, "unsupported"),
            Some(Failure::Unanswered) => std::future::pending().await,
        }
    }

    fn refusal(&self, status: StatusCode, reason: &str) -> Response {
        http::response(status, "text/plain", reason.to_owned())
    }
}
