//! Sends recorded requests of current client libraries to a dev cluster. `tests/interop/record-requests` records them.
//!
//! They refer to topics, members and ids of another cluster, so most responses contain an error code. The test checks
//! only that there is a valid response.

use std::path::Path;

use bytes::Bytes;
use kr_tests::dev_cluster::{DevCluster, TIMEOUT};
use kr_wire::header::{self, RequestHeader};
use kr_wire::message::{self, ResponseKind};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;

/// ApiVersions request in version 0 without a client id.
const API_VERSIONS: [u8; 10] = [0, 18, 0, 0, 0, 0, 0, 1, 0xff, 0xff];

/// Request of a library, without its length field.
struct Recorded {
    library: String,
    frame: Bytes,
}

impl Recorded {
    fn header(&self) -> RequestHeader {
        RequestHeader::decode(&self.frame).expect("a recorded request has a header").0
    }
}

/// Reads all recorded requests, ordered by library, key and version.
fn recorded() -> Vec<Recorded> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("data/requests");
    let mut files: Vec<_> =
        folder.read_dir().expect("recorded requests").map(|entry| entry.expect("a file").path()).collect();
    files.sort();
    let read = |path: &Path| {
        let library = path.file_name().expect("a name").to_string_lossy().into_owned();
        let text = std::fs::read_to_string(path).expect("a text file");
        let frames = text.lines().map(|line| bytes(line.rsplit(' ').next().expect("three columns")));
        frames.map(|frame| Recorded { library: library.clone(), frame }).collect::<Vec<_>>()
    };
    files.iter().flat_map(|path| read(path)).collect()
}

/// Parses hexadecimal digits.
fn bytes(text: &str) -> Bytes {
    let digits = text.as_bytes().chunks(2).map(|pair| std::str::from_utf8(pair).expect("ASCII"));
    digits.map(|pair| u8::from_str_radix(pair, 16).expect("hexadecimal digits")).collect()
}

/// Sends a request on a new connection and returns the response.
async fn ask(address: &str, frame: &[u8]) -> Result<ResponseKind, String> {
    let header = RequestHeader::decode(frame).expect("a header").0;
    let exchange = async {
        let mut connection = TcpStream::connect(address).await?;
        connection.write_i32(i32::try_from(frame.len()).expect("a short request")).await?;
        connection.write_all(frame).await?;
        let length = connection.read_i32().await?;
        let mut response = vec![0; usize::try_from(length).expect("a length")];
        connection.read_exact(&mut response).await?;
        Ok::<_, std::io::Error>(response)
    };
    let response = timeout(TIMEOUT, exchange)
        .await
        .map_err(|_| "no response".to_owned())?
        .map_err(|error| error.to_string())?;
    let (key, version) = (header.api_key, header.api_version);
    let readable = header::decode_response_header(key, version, &response)
        .and_then(|(_, size)| message::decode_response(key, version, Bytes::from(response).slice(size..)));
    readable.map_err(|error| error.to_string())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn requests_of_current_clients_get_readable_responses() {
    let cluster = DevCluster::start().await;
    let bootstrap = cluster.bootstrap();
    let node = bootstrap.split(',').next().expect("a node");
    let ResponseKind::ApiVersions(served) = ask(node, &API_VERSIONS).await.expect("ApiVersions") else {
        panic!("the response is not an ApiVersions response")
    };
    // Clients send only requests that the cluster supports, but some were recorded with brokers that support more.
    let is_served = |header: &RequestHeader| {
        served.api_keys.iter().any(|api| {
            api.api_key == header.api_key && (api.min_version..=api.max_version).contains(&header.api_version)
        })
    };
    let mut failures = Vec::new();
    let mut answered = 0;
    for request in recorded() {
        let header = request.header();
        if is_served(&header) {
            match ask(node, &request.frame).await {
                Ok(_) => answered += 1,
                Err(error) => failures.push(format!(
                    "{}: API {} version {}: {error}",
                    request.library, header.api_key, header.api_version
                )),
            }
        }
    }
    cluster.down().await;
    assert!(failures.is_empty(), "{}", failures.join("\n"));
    assert!(answered > 200, "only {answered} recorded requests are for supported APIs");
}
