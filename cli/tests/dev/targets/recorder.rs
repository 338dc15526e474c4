//! Server in front of a dev cluster that accepts any SASL/PLAIN password, and records it.

use std::collections::BTreeSet;
use std::io::{self, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex, Weak};

const SASL_HANDSHAKE: [u8; 2] = [0, 17];
const SASL_AUTHENTICATE: [u8; 2] = [0, 36];

/// Body of a SaslHandshake response: no error, and no list of mechanisms.
const HANDSHAKE_ACCEPTED: [u8; 6] = [0; 6];
/// Body of a SaslAuthenticate response in version 2: no error, an empty token, and no session lifetime.
const AUTHENTICATED: [u8; 14] = [0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0];

type Passwords = Mutex<BTreeSet<String>>;

/// Dropping the recorder closes its port.
pub struct Recorder {
    pub address: String,
    passwords: Arc<Passwords>,
}

impl Recorder {
    /// Starts a server that passes all other requests on to the broker at this port, and poses as that broker.
    pub fn start(broker_port: u16) -> Self {
        let socket = TcpListener::bind("127.0.0.1:0").unwrap();
        let recorder = Self { address: socket.local_addr().unwrap().to_string(), passwords: Arc::default() };
        let passwords = Arc::downgrade(&recorder.passwords);
        std::thread::spawn(move || serve(&socket, broker_port, &passwords));
        recorder
    }

    /// Returns the passwords that have arrived since the last call.
    pub fn take_passwords(&self) -> BTreeSet<String> {
        std::mem::take(&mut self.passwords.lock().unwrap())
    }
}

impl Drop for Recorder {
    fn drop(&mut self) {
        self.passwords = Arc::default();
        // The thread notices the end at its next connection.
        let _ = TcpStream::connect(&self.address);
    }
}

fn serve(socket: &TcpListener, broker_port: u16, passwords: &Weak<Passwords>) {
    for client in socket.incoming().flatten() {
        let Some(passwords) = passwords.upgrade() else { return };
        // A client may close its connection at any time.
        std::thread::spawn(move || relay(&client, broker_port, &passwords).ok());
    }
}

fn relay(client: &TcpStream, broker_port: u16, passwords: &Passwords) -> io::Result<()> {
    let broker = TcpStream::connect(("127.0.0.1", broker_port))?;
    let own_port = client.local_addr()?.port();
    loop {
        let request = read_frame(client)?;
        let correlation_id = &request[4..8];
        let response = if request.starts_with(&SASL_HANDSHAKE) {
            [correlation_id, &HANDSHAKE_ACCEPTED].concat()
        } else if request.starts_with(&SASL_AUTHENTICATE) {
            // The token ends with a zero and the password. Only an empty list of tagged fields follows it.
            let password = request.rsplit(|byte| *byte == 0).nth(1).unwrap();
            passwords.lock().unwrap().insert(String::from_utf8_lossy(password).into_owned());
            [correlation_id, &AUTHENTICATED].concat()
        } else {
            write_frame(&broker, &request)?;
            with_port(read_frame(&broker)?, broker_port, own_port)
        };
        write_frame(client, &response)?;
    }
}

/// Replaces the advertised port in a response.
fn with_port(mut response: Vec<u8>, old: u16, new: u16) -> Vec<u8> {
    let [old, new] = [old, new].map(|port| [&b"127.0.0.1"[..], &i32::from(port).to_be_bytes()].concat());
    while let Some(start) = response.windows(old.len()).position(|bytes| bytes == old) {
        response[start..start + new.len()].copy_from_slice(&new);
    }
    response
}

fn read_frame(mut stream: &TcpStream) -> io::Result<Vec<u8>> {
    let mut size = [0; 4];
    stream.read_exact(&mut size)?;
    let mut frame = vec![0; u32::from_be_bytes(size) as usize];
    stream.read_exact(&mut frame)?;
    Ok(frame)
}

fn write_frame(mut stream: &TcpStream, frame: &[u8]) -> io::Result<()> {
    let size = u32::try_from(frame.len()).unwrap();
    stream.write_all(&[&size.to_be_bytes(), frame].concat())
}
