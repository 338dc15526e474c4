//! Subscriptions by regular expression: `kr group regex check` must predict the verdict of the brokers.

use std::io::Read;
use std::net::TcpStream;

use kr_wire::error_code::ErrorCode;

use super::*;

/// Encodes a short text as a compact string.
fn compact(text: &str) -> Vec<u8> {
    [&[u8::try_from(text.len() + 1).unwrap()][..], text.as_bytes()].concat()
}

/// Joins a consumer group with a pattern, by version 1 of ConsumerGroupHeartbeat, and returns the error code.
fn join(broker: &str, member: &str, pattern: &str) -> ErrorCode {
    let (header, first_epoch, null, no_partitions, no_tags) =
        ([0, 68, 0, 1, 0, 0, 0, 1, 0, 0, 0], [0; 4], 0, 1, 0);
    let request = [
        &header[..],
        &compact("readers"),
        &compact(member),
        &first_epoch,
        // Instance id, rack, rebalance timeout, topic names.
        &[null, null],
        &30_000_i32.to_be_bytes(),
        &[null],
        &compact(pattern),
        // Assignor, owned partitions.
        &[null, no_partitions, no_tags],
    ]
    .concat();
    let mut stream = TcpStream::connect(broker).unwrap();
    stream.set_read_timeout(Some(Duration::from_secs(120))).unwrap();
    stream.write_all(&[&u32::try_from(request.len()).unwrap().to_be_bytes()[..], &request].concat()).unwrap();
    // Length, correlation id, tags, throttle time, error code.
    let mut start = [0; 15];
    stream.read_exact(&mut start).unwrap();
    ErrorCode(i16::from_be_bytes([start[13], start[14]]))
}

#[test]
fn command_and_brokers_accept_the_same_patterns() {
    let user = User::new();
    let ready = user.item(&words("dev up -d --port 0 -n 1 --topic a.b:1"));
    let broker = ready["bootstrap_servers"].as_str().unwrap();
    // The first group creates the topic of the coordinator.
    user.done(&words("group create first --topic a.b --to earliest"));
    let is_ready = || join(broker, "first", "a.*") == ErrorCode::NONE;
    assert!(within(Duration::from_secs(120), is_ready), "the coordinator does not become ready");
    for (member, pattern, is_valid) in
        [("a", r"\Qa.b\E", true), ("b", "(?x)a b", false), ("c", "a{1001}", false)]
    {
        assert_eq!(user.kr(&["group", "regex", "check", pattern]).status.success(), is_valid, "{pattern}");
        let expected = if is_valid { ErrorCode::NONE } else { ErrorCode::INVALID_REGULAR_EXPRESSION };
        assert_eq!(join(broker, member, pattern), expected, "{pattern}");
    }
}
