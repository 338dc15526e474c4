//! `kr migrate rehearse`: the migrated metadata as a local cluster.

#[path = "../it/recorded.rs"]
mod recorded;

use super::User;
use recorded::recorded;

#[test]
fn users_acls_and_quotas_are_migrated_and_can_be_changed() {
    let user = User::new();
    for (case, verb, known) in
        [("quotas", "quota", "carol"), ("quotas", "user", "SCRAM-SHA-512"), ("acls", "acl", "User:a")]
    {
        let zookeeper = recorded(case);
        let data = zookeeper.path().display().to_string();
        user.done(&["migrate", "rehearse", "--zk-data", &data, "--port", "0", "--detach"]);
        let cluster = ["--context", "rehearsal"];
        let listed = user.done(&[&cluster[..], &[verb, "list"]].concat());
        assert!(listed.contains(known), "{case}: {listed}");
        user.done(
            &[&cluster[..], &["acl", "add", "--allow", "new", "--op", "read", "--topic", "orders"]].concat(),
        );
        user.done(&[&cluster[..], &["quota", "set", "--user", "new", "producer_byte_rate=1024"]].concat());
        for verb in ["acl", "quota"] {
            assert!(user.done(&[&cluster[..], &[verb, "list"]].concat()).contains("new"), "{verb}");
        }
        user.done(&["dev", "down", "--name", "rehearsal", "--delete", "--yes"]);
    }
}

#[test]
fn a_cluster_that_kafka_cannot_migrate_is_not_rehearsed() {
    let zookeeper = recorded("no-topic-id");
    let data = zookeeper.path().display().to_string();
    let (code, said) =
        User::new().fails(&["migrate", "rehearse", "--zk-data", &data, "--port", "0", "--detach"]);
    assert_eq!(code, 3, "{said}");
    assert!(said.contains("Kafka cannot migrate this cluster"), "{said}");
}
