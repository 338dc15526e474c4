//! HTTP server for the mock Connect worker. It can do the work of a request, and then withhold the response.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Mutex, Weak};

use super::mock_worker::State;

/// Worker on a port of its own. Dropping it closes the port.
pub struct Worker {
    address: SocketAddr,
    server: Option<Arc<Mutex<Server>>>,
}

#[derive(Default)]
pub struct Server {
    state: State,
    /// Method and path of each request.
    pub requests: Vec<String>,
    /// Request whose response is still to be lost, and the number of equal ones that pass first.
    pub loss: Option<(String, usize)>,
    /// True if the connection of that request stays open until the client closes it.
    pub delays_response: bool,
}

impl Worker {
    pub fn start(cluster_id: &str) -> Self {
        let socket = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = socket.local_addr().unwrap();
        let state = State { cluster_id: cluster_id.to_owned(), ..State::default() };
        let server = Arc::new(Mutex::new(Server { state, ..Server::default() }));

        let served = Arc::downgrade(&server);
        std::thread::spawn(move || serve(&socket, &served));
        Self { address, server: Some(server) }
    }

    pub fn url(&self) -> String {
        format!("http://{}", self.address)
    }

    pub fn server(&self) -> std::sync::MutexGuard<'_, Server> {
        self.server.as_ref().expect("the worker runs").lock().unwrap()
    }
}

impl Drop for Worker {
    fn drop(&mut self) {
        self.server = None;
        // The thread notices the end at its next connection.
        let _ = TcpStream::connect(self.address);
    }
}

fn serve(socket: &TcpListener, server: &Weak<Mutex<Server>>) {
    for stream in socket.incoming().flatten() {
        let Some(server) = server.upgrade() else { return };
        // A client may close its connection at any time.
        std::thread::spawn(move || answer(&stream, &server).ok());
    }
}

fn answer(mut stream: &TcpStream, server: &Mutex<Server>) -> io::Result<()> {
    let (request, body) = read_request(stream)?;

    let mut server = server.lock().unwrap();
    let (status, body) = server.state.answer(&request, serde_json::from_slice(&body).unwrap_or_default());
    let earlier = server.requests.iter().filter(|earlier| **earlier == request).count();
    server.requests.push(request.clone());
    if server.loss == Some((request, earlier)) {
        server.loss = None;
        if server.delays_response {
            drop(server);
            stream.read_to_end(&mut Vec::new())?;
        }
        return Ok(());
    }

    let body = if body.is_null() { String::new() } else { body.to_string() };
    let headers =
        format!("content-type: application/json\r\ncontent-length: {}\r\nconnection: close", body.len());
    stream.write_all(format!("HTTP/1.1 {status} Mock\r\n{headers}\r\n\r\n{body}").as_bytes())
}

/// Returns the method with the path, and the body.
fn read_request(stream: &TcpStream) -> io::Result<(String, Vec<u8>)> {
    let mut reader = BufReader::new(stream);
    let head: Vec<String> =
        reader.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
    let (request, _version) =
        head.first().and_then(|line| line.rsplit_once(' ')).ok_or(io::ErrorKind::UnexpectedEof)?;

    let length =
        head.iter().find_map(|line| line.to_lowercase().strip_prefix("content-length: ")?.parse().ok());
    let mut body = vec![0; length.unwrap_or(0)];
    reader.read_exact(&mut body)?;
    Ok((request.to_owned(), body))
}
