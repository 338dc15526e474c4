//! Tests of `-o prometheus`. The interop suite `operations` passes the same output to Prometheus's parser.

use kr_test_support::fake::{FakeCluster, batch};
use kr_wire::compression::Codec;

use super::acls::{cluster_with, request, respond};
use super::kr_on;
use super::partial_rights::{ALL, Rights, answer};

/// Returns the samples that a command prints, without the label of the cluster.
fn samples(cluster: &FakeCluster, command: &[&str]) -> Vec<String> {
    let ran = kr_on(cluster, &[command, &["-o", "prometheus"]].concat());
    let plain =
        ran.stdout.replace("cluster_id=\"fake-cluster\",", "").replace("{cluster_id=\"fake-cluster\"}", "");
    plain.lines().filter(|line| !line.starts_with('#')).map(str::to_owned).collect()
}

#[test]
fn lag_of_a_partition_without_a_leader_has_no_sample() {
    let cluster = FakeCluster::start(1);
    for topic in ["led", "offline"] {
        let mut state = cluster.state();
        state.add_topic(topic, 1);
        state.partition(topic, 0).append(&batch(&["a", "b", "c"], Codec::None)).unwrap();
        state.groups.entry("a \"b\"\n".to_owned()).or_default().committed.insert((topic.to_owned(), 0), 1);
    }
    cluster.state().partition("offline", 0).leader = -1;
    insta::assert_snapshot!(samples(&cluster, &["group", "lag"]).join("\n"), @r#"
    kr_group_lag_records{group="a \"b\"\n",topic="led"} 2
    kr_group_lag_unknown_partitions{group="a \"b\"\n",topic="led"} 0
    kr_group_lag_unknown_partitions{group="a \"b\"\n",topic="offline"} 1
    kr_group_lag_complete 0
    "#);
}

#[test]
fn counts_of_problems_are_not_zero_if_topics_are_hidden() {
    for (rights, sees_all) in
        [(ALL, true), (Rights { describes_topic: |name| name == "orders", ..ALL }, false)]
    {
        let cluster = cluster_with(&[29]);
        cluster.state().add_topic("orders", 1);
        cluster.script(move |seen, _| Some(respond(seen, answer(&request(seen), rights)?)));
        let (pulse, doctor) =
            (samples(&cluster, &["pulse"]), samples(&cluster, &["doctor", "--only", "P01"]));
        assert!(pulse.contains(&"kr_pulse_partitions 1".to_owned()), "{pulse:?}");
        assert_eq!(pulse.contains(&"kr_pulse_offline_partitions 0".to_owned()), sees_all, "{pulse:?}");
        assert_eq!(doctor[0].starts_with("kr_doctor_findings{check=\"P01\""), sees_all, "{doctor:?}");
        assert_eq!(doctor.last().unwrap(), &format!("kr_doctor_complete {}", u8::from(sees_all)));
    }
}

#[test]
fn format_is_refused_where_it_has_no_meaning() {
    let cluster = FakeCluster::start(1);
    for command in ["topic create t", "doctor --list", "group lag --columns group", "pulse --watch"] {
        let args: Vec<&str> = command.split(' ').chain(["-o", "prometheus"]).collect();
        let ran = kr_on(&cluster, &args);
        assert!(ran.code == 2 && ran.stderr.contains("prometheus"), "{}", ran.page());
    }
    assert!(cluster.state().topics.is_empty());
}
