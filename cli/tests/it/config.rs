//! Tests of contexts and the source of the broker address.

use kr_test_support::machine::{CLOSED_ADDRESS, connection_refused};

use super::{FakeCluster, Setting, kr, kr_on, run_in};

#[test]
fn unreachable_cluster_exits_with_4_and_shows_the_source_of_its_address() {
    let address = CLOSED_ADDRESS.to_string();
    let ran = kr(&["topic", "list", "-b", &address]);
    assert_eq!((ran.code, ran.stdout.as_str()), (4, ""));
    insta::assert_snapshot!(ran.stderr.replace(&address, "ADDRESS").replace(&connection_refused(), "REFUSED"), @"
    error: cannot reach a broker at ADDRESS: cannot connect to ADDRESS: REFUSED
    hint: the address was set by --bootstrap-server
    hint: if the broker is still starting, add --timeout 2m, or first run `kr wait --for brokers=1 -b ADDRESS`
    ");
}

#[test]
fn contexts_are_listed_chosen_and_used() {
    let cluster = FakeCluster::start(1);
    cluster.state().add_topic("here", 1);
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("config.toml");
    let servers = cluster.bootstrap().join(",");
    std::fs::write(&file, format!("[contexts.one]\nbootstrap_servers = \"{servers}\"\n")).unwrap();
    let run = |args: &[&str]| {
        let environment = vec![("KR_CONFIG".to_owned(), file.display().to_string())];
        let ran = run_in(Setting { environment, ..Setting::clean() }, args);
        ran.page().replace(&servers, "SERVERS").replace(&file.display().to_string(), "FILE")
    };
    insta::assert_snapshot!(run(&["context", "use", "two"]), @r#"
    [exit 2]
    [stderr]
    error: there is no context "two" in FILE
    hint: available contexts: one
    "#);
    insta::assert_snapshot!(run(&["context", "use", "one"]), @r#"
    [exit 0]
    [stderr]
    using context "one"
    "#);
    insta::assert_snapshot!(run(&["context", "list"]), @"
    [exit 0]
    CURRENT  NAME  BOOTSTRAP SERVERS
    *        one   SERVERS
    ");
    insta::assert_snapshot!(run(&["topic", "list", "-o", "json"]), @r#"
    [exit 0]
    {
      "kind": "kr.topic.list/v1",
      "context": "one",
      "items": [
        {
          "name": "here",
          "id": "AAAAAAAAAAAAAAAAAAAACA",
          "internal": false,
          "partitions": 1,
          "replication_factor": 1,
          "under_replicated": 0,
          "offline": 0,
          "reassigning": 0,
          "highest_replication_factor": null
        }
      ],
      "errors": []
    }
    "#);
    insta::assert_snapshot!(run(&["consume", "here", "-c", "5"]), @r#"
    [exit 2]
    [stderr]
    error: there is no context "5" in FILE
    hint: did you mean `kr consume here --limit 5`?
    hint: available contexts: one
    "#);
}

#[test]
fn stopped_dev_cluster_has_a_hint_how_to_start_it() {
    let dir = tempfile::tempdir().unwrap();
    let home = [("HOME".to_owned(), dir.path().display().to_string())];
    let address = CLOSED_ADDRESS.to_string();
    let config =
        format!("current = 'two'\n[contexts.two]\nbootstrap_servers = '{address}'\nmanaged_by = 'kr dev'");
    kr::config::secrets::store(&dir.path().join(".config/kr/config.toml"), &config).unwrap();
    let ran = run_in(Setting { environment: home.to_vec(), ..Setting::clean() }, &["topic", "list"]);
    let page = ran
        .page()
        .replace(&address, "ADDRESS")
        .replace(&connection_refused(), "REFUSED")
        .replace(&dir.path().display().to_string(), "HOME");
    insta::assert_snapshot!(page, @r#"
    [exit 4]
    [stderr]
    error: cannot reach a broker at ADDRESS: cannot connect to ADDRESS: REFUSED
    hint: the address was set by context "two" in HOME/.config/kr/config.toml
    hint: if the cluster is stopped, start it with `kr dev up --name two`; `kr dev status --name two` shows its nodes
    hint: if the broker is still starting, add --timeout 2m, or first run `kr wait --for brokers=1`
    "#);
}

#[test]
fn unsupported_properties_cause_a_warning() {
    let cluster = FakeCluster::start(1);
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("client.properties");
    std::fs::write(&file, "client.id=tester\nkey.serializer=x\nvalue.deserializer=x\ncolour=x\n").unwrap();
    let ran = kr_on(&cluster, &["topic", "list", "--command-config", &file.display().to_string()]);
    insta::assert_snapshot!(ran.page().replace(&file.display().to_string(), "FILE"), @r#"
    [exit 0]
    no topics
    [stderr]
    warning: unknown client property "colour", set by FILE
    "#);
    let quiet = kr_on(&cluster, &["-q", "topic", "list", "--command-config", &file.display().to_string()]);
    assert_eq!(quiet.stderr, ran.stderr);
}

#[test]
fn invalid_file_is_named_in_the_error() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("config.toml");
    std::fs::write(&file, "contexts = 7").unwrap();
    let ran = kr(&["--config", &file.display().to_string(), "topic", "list"]);
    insta::assert_snapshot!(ran.page().replace(&file.display().to_string(), "FILE"), @"
    [exit 2]
    [stderr]
    error: cannot use the configuration FILE: `contexts` is not a table
    ");
}

#[test]
fn info_and_nodes_show_the_cluster() {
    let cluster = FakeCluster::start(3);
    cluster.state().add_topic("orders", 6);
    insta::assert_snapshot!(kr_on(&cluster, &["cluster", "info"]).page(), @"
    [exit 0]
    Cluster ID         fake-cluster
    Kafka release      4.1
    Metadata           KRaft
    Active controller  1
    Brokers            3
    Topics             1
    Partitions         6

    FEATURE           LEVEL  SUPPORTED
    metadata.version     27  7-27
    ");
    insta::assert_snapshot!(kr_on(&cluster, &["quorum", "status"]).page(), @"
    [exit 0]
    Active controller  1
    Controller epoch   4
    High watermark     98
    Max voter lag      2

    NODE  ROLE    END  LAG  LAST FETCH  CAUGHT UP
       1  active   99    0     0ms ago   10ms ago
       2  voter    98    1    10ms ago   30ms ago
       3  voter    97    2    20ms ago   50ms ago
    ");
    insta::assert_snapshot!(kr_on(&cluster, &["quorum", "status", "-o", "json"]).page(), @r#"
    [exit 0]
    {
      "kind": "kr.quorum.status/v1",
      "context": null,
      "items": [
        {
          "leader": 1,
          "leader_epoch": 4,
          "high_watermark": 98,
          "max_voter_lag": 2,
          "replicas": [
            {
              "node": 1,
              "role": "leader",
              "directory_id": null,
              "log_end_offset": 99,
              "lag": 0,
              "last_fetch_age_ms": 0,
              "last_caught_up_age_ms": 10,
              "last_fetch_ms": 4990,
              "last_caught_up_ms": 4980
            },
            {
              "node": 2,
              "role": "voter",
              "directory_id": null,
              "log_end_offset": 98,
              "lag": 1,
              "last_fetch_age_ms": 10,
              "last_caught_up_age_ms": 30,
              "last_fetch_ms": 4980,
              "last_caught_up_ms": 4960
            },
            {
              "node": 3,
              "role": "voter",
              "directory_id": null,
              "log_end_offset": 97,
              "lag": 2,
              "last_fetch_age_ms": 20,
              "last_caught_up_age_ms": 50,
              "last_fetch_ms": 4970,
              "last_caught_up_ms": 4940
            }
          ],
          "unknown_lag_voters": []
        }
      ],
      "errors": []
    }
    "#);
}

#[test]
fn missing_quorum_is_reported() {
    let cluster = FakeCluster::start(1);
    cluster.state().apis.remove(&55);
    insta::assert_snapshot!(kr_on(&cluster, &["quorum", "status"]).page(), @"
    [exit 1]
    [stderr]
    error: this cluster reports no metadata quorum
    hint: hosted services and other implementations of Kafka manage their metadata themselves
    ");
    assert_eq!(kr_on(&cluster, &["broker", "list"]).code, 0);
}
