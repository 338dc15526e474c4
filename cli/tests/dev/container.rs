//! `kr dev up --container` and `--cluster-id`. The suite `image` runs them in real containers.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::process::Output;

use super::{User, text, words};

/// Listeners whose advertised host does not exist, like a published port as seen from inside a container.
const LISTENERS: [(&str, &str); 2] = [
    ("KAFKA_LISTENERS", "PLAINTEXT://localhost:9092"),
    ("KAFKA_ADVERTISED_LISTENERS", "PLAINTEXT://outside.invalid:32768"),
];

fn up(user: &User, variables: &[(&str, &str)]) -> Output {
    let mut command = user.command(&words("dev up -d --container --port 0"));
    command.envs(LISTENERS).envs(variables.iter().copied()).output().expect("kr runs")
}

#[test]
fn variables_are_the_whole_configuration_of_each_start() {
    let user = User::new();
    let identity = [("CLUSTER_ID", "MkU3OEVBNTcwNTJENDM2Qk"), ("KAFKA_NODE_ID", "5")];
    let first = up(&user, &[&identity[..], &[("KAFKA_NUM_PARTITIONS", "4")]].concat());
    assert!(text(&first.stdout).contains("[KafkaServer id=5] started"), "{first:?}");
    assert_eq!(user.done(&words("cluster id")), "MkU3OEVBNTcwNTJENDM2Qk\n");
    assert_eq!(user.item(&words("topic create before"))["partitions"], 4);
    user.produce("before", 0..3);
    user.done(&words("dev down"));

    for (variable, reason) in
        [(("CLUSTER_ID", "other"), "with the id MkU3"), (("KAFKA_NODE_ID", "6"), "belongs to broker 5")]
    {
        let refused = up(&user, &[variable]);
        assert!(refused.status.code() == Some(2) && text(&refused.stderr).contains(reason), "{refused:?}");
    }
    assert!(up(&user, &identity).status.success());
    assert_eq!(user.item(&words("topic create after"))["partitions"], 1);
    assert_eq!(user.consume("before"), [0, 1, 2]);
}

#[test]
fn cluster_id_is_an_option_of_any_new_cluster() {
    let user = User::new();
    assert_eq!(user.item(&words("dev up -d -n1 --port 0 --cluster-id -abc"))["cluster_id"], "-abc");
    assert!(user.fails(&words("dev up -d --cluster-id other")).1.contains("with the id -abc"));
    assert!(user.fails(&words("dev up -d --set cluster.id=a")).1.contains("use --cluster-id"));
}

/// Returns the error code for a topic in the response to Metadata v0, which creates a missing topic.
fn first_metadata_error(user: &User) -> u8 {
    let status = user.item(&words("dev status"));
    let mut broker = TcpStream::connect(status["bootstrap"].as_str().unwrap()).unwrap();
    broker.write_all(b"\0\0\0\x13\0\x03\0\0\0\0\0\x01\0\0\0\0\0\x01\0\x03new").unwrap();
    let mut length = [0; 4];
    broker.read_exact(&mut length).unwrap();
    let mut response = vec![0; u32::from_be_bytes(length) as usize];
    broker.read_exact(&mut response).unwrap();
    *response.strip_suffix(b"\0\x03new\0\0\0\0").unwrap().last().unwrap()
}

#[test]
fn file_for_zookeeper_mode_gets_its_topics_and_the_error_of_that_mode() {
    for (zookeeper, code) in [("zk.invalid", 5), ("", 3)] {
        let user = User::new();
        let started = up(
            &user,
            &[("KAFKA_ZOOKEEPER_CONNECT", zookeeper), ("KAFKA_CREATE_TOPICS", "prices:2:1:compact")],
        );
        assert!(started.status.success(), "{started:?}");
        assert_eq!(
            user.item(&words("topic config get prices -k cleanup.policy"))["configs"][0]["value"],
            "compact"
        );
        assert_eq!(first_metadata_error(&user), code);
    }
}
