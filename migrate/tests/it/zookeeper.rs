//! Reading a live ZooKeeper over the real protocol, from correct and faulty servers.

use std::time::Duration;

use kr_migrate::source::zookeeper::{IN_FLIGHT, Options, Reading, ZooKeeper, ZooKeeperError, parse_connect};
use kr_test_support::zookeeper::{Behaviour, Nodes, Server};

/// A small cluster below `/k`, and another application beside it.
fn nodes() -> Nodes {
    let paths = [
        ("/", None),
        ("/hbase", Some("x")),
        ("/k", None),
        ("/k/brokers", None),
        ("/k/brokers/ids", Some("")),
        ("/k/brokers/topics", None),
        ("/k/brokers/topics/a", Some(r#"{"partitions":{}}"#)),
        ("/k/brokers/topics/b", Some("x")),
        ("/k/config", None),
        ("/k/config/users", None),
        ("/k/config/users/secret", Some("hidden")),
    ];
    paths.iter().map(|(path, data)| ((*path).to_owned(), data.map(|data| data.as_bytes().to_vec()))).collect()
}

/// Request timeout for a correct server.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);

fn options(servers: &str) -> Options {
    let (servers, chroot) = parse_connect(servers).expect("good addresses");
    let connection = kr_client::Options { request_timeout: REQUEST_TIMEOUT, ..kr_client::Options::default() };
    Options { servers, chroot, connection, login: None, auth: Vec::new(), in_flight: IN_FLIGHT.into() }
}

async fn read(servers: &str) -> Result<Reading, ZooKeeperError> {
    let mut zookeeper = ZooKeeper::new(options(servers));
    let reading = zookeeper.tree(|_| {}).await;
    zookeeper.close().await;
    reading
}

fn paths(reading: &Reading) -> Vec<String> {
    reading.tree.walk().map(|(path, _)| path).collect()
}

#[tokio::test]
async fn tree_is_read_below_its_chroot_and_null_differs_from_empty() {
    let server = Server::of(nodes());
    let reading = read(&format!("{}/k", server.address)).await.expect("the server works");
    let expected =
        ["/", "/brokers", "/brokers/ids", "/brokers/topics", "/brokers/topics/a", "/brokers/topics/b"];
    assert_eq!(paths(&reading), [&expected[..], &["/config", "/config/users"]].concat());
    let data = |path: &str| reading.tree.get(path).expect(path).data.as_deref();
    assert_eq!((data("/brokers"), data("/brokers/ids")), (None, Some(&b""[..])));
    assert_eq!(reading.tree.get("/brokers").expect("it exists").stat.version, 5);
    assert!(reading.is_consistent);
    assert_eq!(reading.tree.unreadable().iter().collect::<Vec<_>>(), ["/config/users/secret"]);
    server.assert_only_read();
}

/// A partition's node normally has no data. If it has, the data is read as usual.
#[tokio::test]
async fn unexpected_data_of_a_partition_node_is_read() {
    const PARTITION: &str = "/brokers/topics/a/partitions/0";
    let mut nodes = nodes();
    nodes.insert("/k/brokers/topics/a/partitions".to_owned(), None);
    nodes.insert(format!("/k{PARTITION}"), Some(b"x".to_vec()));
    let reading = read(&format!("{}/k", Server::of(nodes).address)).await.expect("the server works");
    assert_eq!(reading.tree.get(PARTITION).expect("it exists").data.as_deref(), Some(&b"x"[..]));
}

/// The name of a partition's only child is assumed, but a child with another name is still found.
#[tokio::test]
async fn the_state_of_a_partition_is_read_without_asking_for_its_name() {
    const CHILDREN: i32 = 8;
    let read_with = async |children: &[&str]| {
        let mut nodes = nodes();
        for path in ["/k/brokers/topics/a/partitions", "/k/brokers/topics/a/partitions/0"] {
            nodes.insert(path.to_owned(), None);
        }
        for name in children {
            nodes.insert(format!("/k/brokers/topics/a/partitions/0/{name}"), None);
        }
        let server = Server::of(nodes);
        let reading = read(&format!("{}/k", server.address)).await.expect("the server works");
        let names: Vec<String> =
            reading.tree.children("/brokers/topics/a/partitions/0").map(str::to_owned).collect();
        assert_eq!(names, children);
        server.asked().into_iter().filter(|kind| *kind == CHILDREN).count()
    };
    let without = read_with(&[]).await;
    assert_eq!(read_with(&["state"]).await, without);
    assert_eq!(read_with(&["other"]).await, without + 1);
    assert_eq!(read_with(&["other", "state"]).await, without + 1);
}

#[tokio::test]
async fn other_applications_are_left_alone_without_a_chroot() {
    let mut nodes = nodes();
    nodes.insert("/brokers".to_owned(), None);
    let reading = read(&Server::of(nodes).address).await.expect("the server works");
    assert_eq!(paths(&reading), ["/", "/brokers"]);
    assert_eq!(reading.left_out, ["/hbase", "/k"]);
}

#[tokio::test]
async fn nodes_that_change_during_the_read_are_read_again() {
    let server = Server::start(nodes(), Behaviour::Correct, |answered, nodes| match answered {
        // Late enough that all of them were read before.
        17 => {
            nodes.insert("/k/brokers/topics/a".to_owned(), Some(b"new".to_vec()));
            nodes.remove("/k/brokers/topics/b");
            nodes.insert("/k/brokers/topics/c".to_owned(), None);
            vec!["/k/brokers/topics/a", "/k/brokers/topics/b", "/k/brokers/topics/c"]
        }
        _ => Vec::new(),
    });
    let reading = read(&format!("{}/k", server.address)).await.expect("the server works");
    assert!(reading.is_consistent, "{reading:?}");
    assert_eq!(reading.tree.children("/brokers/topics").collect::<Vec<_>>(), ["a", "c"]);
    let a = reading.tree.get("/brokers/topics/a").expect("it exists");
    assert_eq!(a.data.as_deref(), Some(&b"new"[..]));
    server.assert_only_read();
}

#[tokio::test]
async fn inconsistent_read_is_detected_without_recursive_watches() {
    let server = Server::start(nodes(), Behaviour::Old, |_, _| Vec::new());
    let reading = read(&format!("{}/k", server.address)).await.expect("the server works");
    assert_eq!(reading.tree.len(), 8);
    assert!(!reading.is_consistent, "zxids differ, and no event reported the change");
}

#[tokio::test]
async fn faulty_server_causes_an_error() {
    for (behaviour, words) in [
        (Behaviour::Length(i32::MAX), "it sent a response of 2147483647 bytes"),
        (Behaviour::Length(-5), "it sent a response of -5 bytes"),
        (Behaviour::Length(3), "ends inside a value"),
        (Behaviour::SlowResponse, "it did not respond within 2s"),
        (Behaviour::OnlyEvents, "it did not respond within 2s"),
        (Behaviour::WrongXid, "out of order"),
        (Behaviour::EndlessTree, "cannot read \"/k\""),
    ] {
        let server = Server::start(nodes(), behaviour, |_, _| Vec::new());
        let mut options = options(&format!("{}/k", server.address));
        options.connection.request_timeout = Duration::from_secs(2);
        let error = ZooKeeper::new(options).tree(|_| {}).await.expect_err("a lie");
        assert!(error.to_string().contains(words), "{behaviour:?}: {error}");
    }
}

#[tokio::test]
async fn the_next_server_is_asked_when_one_fails() {
    let faulty = Server::start(nodes(), Behaviour::WrongXid, |_, _| Vec::new());
    let (working, closed) = (Server::of(nodes()), "127.0.0.1:1");
    let reading =
        read(&format!("{closed},{},{}/k", faulty.address, working.address)).await.expect("one server works");
    assert_eq!(reading.server.to_string(), working.address);
    let error = read(closed).await.expect_err("nobody listens");
    assert!(matches!(error, ZooKeeperError::Connect(_)), "{error}");
}

#[tokio::test]
async fn missing_chroot_is_reported() {
    let server = Server::of(nodes());
    let error = read(&format!("{}/kafka", server.address)).await.expect_err("no such node");
    assert!(error.to_string().contains("\"/kafka\""), "{error}");
}

#[tokio::test]
async fn concurrent_requests_stay_within_the_limit() {
    let server = Server::of(nodes());
    let mut zookeeper = ZooKeeper::new(Options { in_flight: 3, ..options(&format!("{}/k", server.address)) });
    let mut most = 0;
    let reading = zookeeper.tree(|progress| most = most.max(progress.in_flight)).await;
    assert_eq!((reading.expect("the server works").tree.len(), most), (8, 3));
}
