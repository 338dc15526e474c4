//! Tests of whole clusters through the supervisor: life cycle, faults and startup errors.

use std::fs;
use std::io;
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::time::{Duration, Instant};

use kr_devcluster::{
    Action, Cluster, ClusterDir, Fault, Naming, Remote, Spec, State, Target, Up, UpError, up,
};

const TIMEOUT: Duration = Duration::from_secs(60);

fn spec() -> Spec {
    Spec { port: Some(0), ..Spec::named("test") }
}

/// Returns a cluster whose ports no other test takes while it is down.
fn lasting_spec() -> Spec {
    Spec { port: Some(kr_test_support::machine::reserve_ports()), ..spec() }
}

async fn start(root: &Path, spec: &Spec) -> Cluster {
    match up(root, spec).await.expect("it comes up") {
        Up::Started(cluster) => {
            cluster.ready(TIMEOUT).await.expect("it becomes ready");
            cluster
        }
        Up::Running(_) => panic!("the cluster was already running"),
    }
}

async fn fails(root: &Path, spec: &Spec) -> UpError {
    match up(root, spec).await {
        Err(error) => error,
        Ok(other) => panic!("unexpected {other:?}"),
    }
}

fn dial(cluster: &Cluster, node: i32) -> io::Result<TcpStream> {
    let state = cluster.state();
    let found = state.nodes.iter().find(|found| found.id == node).expect("it exists");
    TcpStream::connect(("127.0.0.1", found.broker_port))
}

fn targets(texts: &[&str]) -> Vec<Target> {
    texts.iter().map(|text| text.parse().expect("a target")).collect()
}

async fn act(cluster: &Cluster, action: Action, target: &str) -> String {
    let reports = cluster.act(action, &targets(&[target])).await.expect("the target exists");
    let [report] = &reports[..] else { panic!("unexpected {reports:?}") };
    assert_eq!(report.error, None);
    report.state.clone()
}

#[tokio::test]
async fn cluster_keeps_identity_and_ports_over_down_and_up() {
    let root = tempfile::tempdir().expect("a directory");
    let cluster = start(root.path(), &lasting_spec()).await;
    let first = cluster.state();
    assert_eq!(first.nodes.len(), 3);
    assert_eq!(cluster.status().await.state, "ready");
    cluster.down().await;
    assert!(!cluster.cluster_dir().is_running());
    for node in 1..=3 {
        let error = dial(&cluster, node).expect_err("nobody listens");
        assert_eq!(error.kind(), io::ErrorKind::ConnectionRefused);
    }
    drop(cluster);

    let cluster = start(root.path(), &Spec::named("test")).await;
    assert_eq!(cluster.state().cluster_id, first.cluster_id);
    assert_eq!(cluster.state().nodes, first.nodes);
    cluster.down().await;
}

#[tokio::test]
async fn cluster_that_crashed_comes_up_again() {
    let root = tempfile::tempdir().expect("a directory");
    let spec = lasting_spec();
    for _ in 0..3 {
        let cluster = start(root.path(), &spec).await;
        cluster.crash().await;
    }
}

#[tokio::test]
async fn second_up_returns_the_running_cluster() {
    let root = tempfile::tempdir().expect("a directory");
    let cluster = start(root.path(), &spec()).await;
    let Up::Running(remote) = up(root.path(), &spec()).await.expect("it runs") else {
        panic!("a second cluster was started");
    };
    let status = remote.status().await.expect("it answers");
    assert_eq!(status.cluster_id, cluster.state().cluster_id);
    assert_eq!(status.nodes.len(), 3);
    remote.ready(TIMEOUT).await.expect("it is ready");
    remote.down().await.expect("it goes down");
    cluster.ended().await;
    assert!(remote.status().await.is_err());
}

#[tokio::test]
async fn killed_node_refuses_connections_and_restarts_on_its_port() {
    let root = tempfile::tempdir().expect("a directory");
    let cluster = start(root.path(), &spec()).await;
    dial(&cluster, 2).expect("it listens");
    assert_eq!(act(&cluster, Action::Kill, "2").await, "killed");
    assert_eq!(dial(&cluster, 2).expect_err("down").kind(), io::ErrorKind::ConnectionRefused);
    assert_eq!(act(&cluster, Action::Kill, "2").await, "killed");
    assert_eq!(act(&cluster, Action::Start, "2").await, "running");
    cluster.ready(TIMEOUT).await.expect("it becomes ready");
    dial(&cluster, 2).expect("it listens");
    assert_eq!(act(&cluster, Action::Stop, "2").await, "stopped");
    assert_eq!(dial(&cluster, 2).expect_err("down").kind(), io::ErrorKind::ConnectionRefused);
    assert_eq!(act(&cluster, Action::Start, "2").await, "running");
    cluster.ready(TIMEOUT).await.expect("it becomes ready");
    cluster.down().await;
}

#[tokio::test]
async fn paused_node_is_frozen_but_connected() {
    let root = tempfile::tempdir().expect("a directory");
    let cluster = start(root.path(), &spec()).await;
    assert_eq!(act(&cluster, Action::Pause, "3").await, "paused");
    dial(&cluster, 3).expect("the kernel still accepts");
    let status = cluster.status().await;
    assert_eq!(status.nodes[2].state, "paused");
    assert_eq!(status.nodes[2].quorum, None, "a paused node does not respond");
    let reports = cluster.act(Action::Stop, &targets(&["3"])).await.expect("the target exists");
    assert!(reports[0].error.as_ref().is_some_and(|error| error.contains("paused")), "{reports:?}");
    assert_eq!(act(&cluster, Action::Resume, "3").await, "running");
    cluster.ready(TIMEOUT).await.expect("it becomes ready");
    cluster.down().await;
}

#[tokio::test]
async fn controller_target_selects_the_active_controller() {
    let root = tempfile::tempdir().expect("a directory");
    let cluster = start(root.path(), &spec()).await;
    let controller = cluster.status().await.controller.expect("one is active");
    let nodes = cluster.resolve(&targets(&["@controller"])).await.expect("one is active");
    assert_eq!(nodes.into_iter().collect::<Vec<_>>(), [controller]);
    let error = cluster.resolve(&targets(&["9"])).await.expect_err("no such node");
    assert_eq!(error.to_string(), "there is no node 9; use 1, 2, 3");
    cluster.down().await;
}

#[tokio::test]
async fn faults_reach_a_cluster_through_its_socket() {
    let root = tempfile::tempdir().expect("a directory");
    let cluster = start(root.path(), &spec()).await;
    let remote = Remote::new(cluster.cluster_dir().control_socket());
    let kill = |target| {
        remote
            .inject(kr_devcluster::Fault::Process { action: Action::Kill, targets: targets(&[target]) }, None)
    };
    let reports = kill("all").await.expect("done");
    assert!(reports.iter().all(|report| report.state == "killed" && report.changed), "{reports:?}");
    let error = kill("9").await.expect_err("no target");
    assert!(error.to_string().contains("no node 9"), "{error}");
    let status = remote.status().await.expect("it answers");
    assert_eq!((status.state.as_str(), status.reason.as_deref()), ("not ready", Some("no node is running")));
    cluster.down().await;
}

#[tokio::test]
async fn two_clusters_run_at_the_same_time() {
    let root = tempfile::tempdir().expect("a directory");
    let first = start(root.path(), &Spec { port: Some(0), ..Spec::named("first") }).await;
    let second = start(root.path(), &Spec { port: Some(0), nodes: Some(1), ..Spec::named("second") }).await;
    let ports: Vec<_> = first.state().ports().chain(second.state().ports()).collect();
    let unique: std::collections::BTreeSet<_> = ports.iter().collect();
    assert_eq!(unique.len(), ports.len());
    let names: Vec<_> =
        ClusterDir::all(root.path()).iter().map(|cluster_dir| cluster_dir.dir().to_owned()).collect();
    assert_eq!(names.len(), 2);
    first.down().await;
    assert_eq!(second.status().await.state, "ready");
    second.down().await;
}

#[tokio::test]
async fn port_in_use_is_reported_and_no_files_remain() {
    let root = tempfile::tempdir().expect("a directory");
    let holder = TcpListener::bind(("127.0.0.1", 0)).expect("a port");
    let port = holder.local_addr().expect("address").port();
    let error = fails(root.path(), &Spec { port: Some(port), nodes: Some(1), ..Spec::named("test") }).await;
    assert!(error.to_string().starts_with(&format!("port {port} is in use")), "{error}");
    assert!(error.hint().expect("a hint").contains("--port"));
    assert!(ClusterDir::all(root.path()).is_empty());
    drop(holder);
}

#[tokio::test]
async fn port_conflict_names_the_cluster_that_uses_the_port() {
    let root = tempfile::tempdir().expect("a directory");
    let first = start(root.path(), &Spec { port: Some(0), ..Spec::named("first") }).await;
    let port = first.state().nodes[0].broker_port;
    let error = fails(root.path(), &Spec { port: Some(port), nodes: Some(1), ..Spec::named("second") }).await;
    assert_eq!(error.to_string(), format!("port {port} is in use by cluster \"first\""));
    first.down().await;
}

#[tokio::test]
async fn foreign_directory_is_left_alone() {
    let root = tempfile::tempdir().expect("a directory");
    let dir = root.path().join("clusters/test");
    fs::create_dir_all(dir.join("node-1/photos")).expect("created");
    for fresh in [None, Some(Naming::Explicit)] {
        let error = fails(root.path(), &Spec { fresh, ..spec() }).await;
        assert!(error.to_string().contains("it contains node-1"), "{error}");
    }

    // Under a name that the cluster does not need, it is no obstacle.
    fs::rename(dir.join("node-1"), dir.join("private")).expect("renamed");
    start(root.path(), &Spec { fresh: Some(Naming::Explicit), nodes: Some(1), ..spec() }).await.down().await;
    assert!(dir.join("private/photos").exists());
}

#[tokio::test]
async fn damaged_state_file_is_reported_and_fresh_replaces_it() {
    let root = tempfile::tempdir().expect("a directory");
    let state = root.path().join("clusters/test/cluster.json");
    start(root.path(), &Spec { nodes: Some(1), ..spec() }).await.down().await;
    fs::write(&state, "{\"version\": 1").expect("written");
    let error = fails(root.path(), &spec()).await;
    assert!(error.to_string().starts_with(&format!("cannot read {}: ", state.display())), "{error}");
    assert!(error.hint().expect("a hint").contains("--fresh"));
    start(root.path(), &Spec { fresh: Some(Naming::Explicit), nodes: Some(1), ..spec() }).await.down().await;
}

#[tokio::test]
async fn node_directory_of_another_cluster_is_refused() {
    let root = tempfile::tempdir().expect("a directory");
    start(root.path(), &spec()).await.down().await;
    let meta = root.path().join("clusters/test/node-2/meta.properties");
    fs::create_dir_all(meta.parent().expect("parent")).expect("created");
    let other =
        "version=1\ncluster.id=0therClusterIdOf22chars\nnode.id=2\ndirectory.id=ljkBzKp1S4uRxG7mZ2yZlA\n";
    fs::write(&meta, other).expect("written");
    let error = fails(root.path(), &Spec::named("test")).await;
    assert!(error.to_string().contains("belongs to cluster id 0therClusterIdOf22chars"), "{error}");
}

#[tokio::test]
async fn unwritable_data_directory_is_reported() {
    let root = tempfile::tempdir().expect("a directory");
    let file = root.path().join("file");
    fs::write(&file, "").expect("written");
    let error = fails(&file, &spec()).await;
    assert!(error.to_string().starts_with("cannot create "), "{error}");
    assert!(error.hint().expect("a hint").contains("KR_DATA_DIR"));
}

#[tokio::test]
async fn fresh_creates_a_new_cluster_and_ephemeral_leaves_no_files() {
    let root = tempfile::tempdir().expect("a directory");
    let cluster = start(root.path(), &spec()).await;
    let old = cluster.state().cluster_id.clone();
    cluster.down().await;
    drop(cluster);
    let cluster =
        start(root.path(), &Spec { fresh: Some(Naming::Explicit), ephemeral: true, ..spec() }).await;
    assert_ne!(cluster.state().cluster_id, old);
    let dir = cluster.cluster_dir().dir().to_owned();
    assert!(State::read(&dir).expect("readable").expect("written").ephemeral);
    cluster.down().await;
    assert!(!dir.exists());
}

#[tokio::test]
async fn ephemeral_cluster_that_crashed_is_not_resumed() {
    let root = tempfile::tempdir().expect("a directory");
    let ephemeral = Spec { ephemeral: true, ..spec() };
    let cluster = start(root.path(), &ephemeral).await;
    let old = cluster.state().cluster_id.clone();
    // Nothing is cleaned up, as if the process had died.
    drop(cluster);
    let cluster = start(root.path(), &ephemeral).await;
    assert_ne!(cluster.state().cluster_id, old);
    cluster.down().await;
}

#[tokio::test]
async fn more_brokers_join_on_the_next_up() {
    let root = tempfile::tempdir().expect("a directory");
    start(root.path(), &Spec { nodes: Some(1), ..lasting_spec() }).await.down().await;
    let cluster = start(root.path(), &Spec { nodes: Some(2), ..Spec::named("test") }).await;
    let status = cluster.status().await;
    assert_eq!(status.nodes.len(), 2);
    assert_eq!(status.nodes[1].roles, "broker");
    cluster.down().await;
}

#[tokio::test]
async fn isolated_controller_is_replaced_and_rejoins_when_links_are_restored() {
    let root = tempfile::tempdir().expect("a directory");
    let cluster = start(root.path(), &spec()).await;
    let old = cluster.status().await.controller.expect("one is active");
    cluster
        .inject(&Fault::Partition { groups: vec![targets(&["@controller"])] }, None)
        .await
        .expect("there are others");
    let began = Instant::now();
    // The old controller considers itself active for a while, so wait for a new one with a higher epoch.
    let new = loop {
        let status = cluster.status().await;
        let others = status.nodes.iter().filter(|node| node.id != old);
        if let Some(new) = others.clone().find(|node| node.quorum.as_deref() == Some("leader")) {
            break new.id;
        }
        assert!(began.elapsed() < TIMEOUT, "no new active controller: {status:?}");
        tokio::time::sleep(Duration::from_millis(10)).await;
    };
    assert_ne!(new, old);
    let status = cluster.status().await;
    let lone = status.nodes.iter().find(|node| node.id == old).expect("it exists");
    assert_eq!((lone.state.as_str(), lone.cut_off.len()), ("running", 2), "{lone:?}");
    dial(&cluster, old).expect("clients reach it");

    let reports = cluster.heal().await;
    assert!(reports.iter().all(|report| report.state == "running" && report.changed), "{reports:?}");
    cluster.ready(TIMEOUT).await.expect("it becomes ready");
    assert!(cluster.status().await.nodes.iter().all(|node| node.cut_off.is_empty()));
    cluster.down().await;
}

#[tokio::test]
async fn heal_undoes_all_faults() {
    let root = tempfile::tempdir().expect("a directory");
    let cluster = start(root.path(), &spec()).await;
    act(&cluster, Action::Kill, "1").await;
    act(&cluster, Action::Pause, "2").await;
    let remote = Remote::new(cluster.cluster_dir().control_socket());
    let partition = |groups| remote.inject(Fault::Partition { groups }, None);
    partition(vec![targets(&["3"]), targets(&["1"])]).await.expect("both are there");
    let error = partition(vec![targets(&["all"])]).await.expect_err("the other side has no nodes");
    assert_eq!(error.to_string(), "no node is left for the other side");
    let reports = remote.heal().await.expect("it answers");
    assert!(reports.iter().all(|report| report.error.is_none()), "{reports:?}");
    cluster.ready(TIMEOUT).await.expect("it becomes ready");
    assert!(cluster.heal().await.iter().all(|report| !report.changed));
    cluster.down().await;
}
