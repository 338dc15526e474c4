//! Tests of the properties and options of Kafka's console tools and of kcat.

use super::{cluster, stdin};
use crate::{FakeCluster, Ran, kr_with};

const LONG: &str = "org.apache.kafka.common.serialization.LongDeserializer";

fn run(cluster: &FakeCluster, input: &str, line: &str) -> Ran {
    kr_with(cluster, stdin(input), &line.split(' ').collect::<Vec<_>>())
}

/// Returns the output of a command that succeeds without a warning.
fn printed(cluster: &FakeCluster, input: &str, line: &str) -> String {
    let ran = run(cluster, input, line);
    assert!(ran.code == 0 && !ran.stderr.contains("warning"), "{line}: {}", ran.page());
    ran.stdout
}

#[test]
fn properties_of_the_producer_take_effect() {
    for (options, input, wanted) in [
        ("--property parse.key=true --property key.separator=:", "k:v\n\n", "|k|v|none"),
        ("--reader-property parse.key=true -K :", "k:v", "|k|v|none"),
        ("-X parse.key=true -X parse.headers=true -X null.marker=N", "a:1\tk\tN", "a=1|k|NULL|none"),
        ("--producer-property compression.type=gzip --producer-property acks=1", "v", "|NULL|v|gzip"),
        ("-X compression.codec=lz4 -X linger.ms=0 -X batch.size=0 -X buffer.memory=1", "v", "|NULL|v|lz4"),
        ("-X linger.ms=0.5 -X message.timeout.ms=0", "v", "|NULL|v|none"),
        ("-H a:1 -H b:c=2", "v", ",a=1,b:c=2|NULL|v|none"),
        ("-X compression.type=gzip -z zstd", "v", "|NULL|v|zstd"),
        ("--compression-codec snappy --request-required-acks -1 --sync", "v", "|NULL|v|snappy"),
    ] {
        let cluster = cluster();
        // A batch is only compressed if that makes it smaller.
        let padding = "p".repeat(500);
        printed(&cluster, input, &format!("produce u -H {padding}=x {options}"));
        let record = printed(&cluster, "", "consume u -Z -f %h|%k|%v|%a{compression}");
        assert_eq!(record.replace(&format!("{padding}=x"), "").replace(",|", "|"), wanted, "{options}");
    }
}

#[test]
fn misread_input_is_refused() {
    for (options, input, reason, healthy) in [
        ("-l", r#"{"topic":"t","timestamp_type":"create","value":"v"}"#, "add -J", "--binary"),
        ("-f %k -Z", "a\nb\n", "nothing follows the key", r"-f %k\n -Z"),
        ("-f %k,%v", "a,1\nb,2\n", "nothing follows the value", "-f %k,%v --binary"),
        ("-f %v", "a\nb", "nothing follows the value", r"-f %k\n%v"),
        ("-H auth:dG9rZW4=", "v", "-H auth=VALUE", "-H auth=dG9rZW4="),
        ("-H url:http://x/?a=b", "v", "-H url=VALUE", "-H ns:url=http://x/?a=b"),
    ] {
        let cluster = cluster();
        let ran = run(&cluster, input, &format!("produce u {options}"));
        assert!(ran.code == 6 && ran.stderr.contains(reason), "{options}: {}", ran.page());
        assert_eq!(printed(&cluster, "", "consume u"), "");

        let ran = run(&cluster, input, &format!("produce u {options} --unsafe=misread-input"));
        assert!(ran.code == 0 && ran.stderr.starts_with("warning: "), "{options}: {}", ran.page());
        printed(&cluster, input, &format!("produce u {healthy}"));
    }
}

#[test]
fn delimiters_have_the_escapes_of_formats() {
    for (options, input, wanted) in [
        (r"-D \r\n", "a\r\nb\r\n", Some("=a =b ")),
        (r"-D \x1e -K \\", "k\\a\x1ek\\b", Some("k=a k=b ")),
        (r"-D \036", "a\x1eb", None),
        (r"-K \e", "a", None),
    ] {
        let cluster = cluster();
        let ran = run(&cluster, input, &format!("produce u -p 0 {options}"));
        assert_eq!(ran.code, if wanted.is_some() { 0 } else { 2 }, "{options}: {}", ran.page());
        assert_eq!(printed(&cluster, "", r"consume u -f %k=%v\x20"), wanted.unwrap_or_default());
    }
}

#[test]
fn property_that_cannot_take_effect_fails_before_anything_is_written() {
    for (options, message) in [
        ("-X parse.keys=true", "did you mean parse.key?"),
        ("-X parse.key=yes", "use true or false"),
        ("-X key.separator=:", "add --property parse.key=true"),
        ("-X parse.key=true -J", "do not work with -J"),
        ("-X acks=2", "use all, 1 or 0"),
        ("-X acks=1 -X enable.idempotence=true", "needs acks=all"),
        ("-X compression.type=brotli", "use none, gzip"),
        ("-X partitioner.class=com.example.Own", "--partitioner"),
        ("-X value.serializer=a.KafkaAvroSerializer", "--encode"),
        (r#"-X value.schema="string""#, "use --value-schema"),
        ("--format json", "each line is a value"),
    ] {
        let cluster = cluster();
        let ran = run(&cluster, "k:v", &format!("produce u {options}"));
        assert!(ran.code == 2 && ran.stderr.contains(message), "{options}: {}", ran.page());
        assert_eq!(printed(&cluster, "", "consume u"), "");
    }
}

#[test]
fn property_that_cannot_change_the_records_only_gets_a_warning() {
    for property in [
        "print.key=true",
        "queue.buffering.max.kbytes=10",
        "max.in.flight.requests.per.connection=10",
        "linger.ms=-1",
        "group.id=g",
    ] {
        let cluster = cluster();
        let ran = run(&cluster, "v", &format!("produce u -X {property}"));
        assert!(ran.code == 0 && ran.stderr.starts_with("warning"), "{}", ran.page());
        assert_eq!(printed(&cluster, "", "consume u"), "v\n");
    }
}

#[test]
fn properties_and_options_of_the_consumer_take_effect() {
    let cluster = cluster();
    printed(&cluster, "k:\0\0\0\0\0\0\0\x07", "produce u -K : -p 1 -H a=1 -T @1700000000 --binary");
    let all = "-X print.timestamp=true -X print.partition=true -X print.offset=true -X print.headers=true";
    for (line, wanted) in [
        ("consume t --from-beginning -e -u -C".to_owned(), "one\ntwo\nthree\n"),
        ("tail t --from-beginning -e".to_owned(), "one\ntwo\nthree\n"),
        ("consume t --tail 1 --isolation-level read_committed".to_owned(), "three\n"),
        ("consume --whitelist t.* -n 1 --consumer-property auto.offset.reset=earliest".to_owned(), "one\n"),
        ("consume t -n 1 --property print.key=true --property key.separator=-".to_owned(), "null-one\n"),
        (format!("consume u -X print.key=true --value-deserializer {LONG}"), "k\t7\n"),
        (
            format!("consume u {all} -X print.value=false"),
            "CreateTime:1700000000000\tPartition:1\tOffset:0\ta:1\n",
        ),
    ] {
        assert_eq!(printed(&cluster, "", &line), wanted, "{line}");
    }

    let ran = run(&cluster, "", &format!("consume t -X value.deserializer={LONG}"));
    assert!(ran.code == 1 && ran.stderr.contains("cannot deserialize offset 0 of t-0"), "{}", ran.page());
}

#[test]
fn format_json_prints_json_and_other_names_are_refused() {
    let cluster = cluster();
    assert_eq!(printed(&cluster, "", "consume t --format json"), printed(&cluster, "", "consume t -J"));

    let ran = run(&cluster, "", "consume t --format yaml");
    assert_eq!((ran.code, ran.stdout.as_str()), (2, ""));
}

#[test]
fn group_says_that_it_commits_nothing() {
    let cluster = cluster();
    for options in ["--group g", "-X group.id=g"] {
        let ran = run(&cluster, "", &format!("consume t {options}"));
        assert!(ran.stdout.starts_with("one\n") && ran.stderr.contains("use --commit"), "{}", ran.page());
    }

    let ran = run(&cluster, "", "consume t -X group.id=g -X enable.auto.commit=true");
    assert!(ran.stdout.starts_with("one\n") && !ran.stderr.contains("--commit"), "{}", ran.page());
    assert_eq!(printed(&cluster, "", "consume t --group g"), "");
}

#[test]
fn file_of_an_application_does_not_select_its_group() {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, "group.id=billing\nenable.auto.commit=true\nauto.offset.reset=latest\n").unwrap();

    let cluster = cluster();
    let servers = cluster.bootstrap().join(",");
    let ran =
        run(&cluster, "", &format!("consume t -b {servers} --consumer.config {}", file.path().display()));
    assert_eq!(ran.stdout, "one\ntwo\nthree\n");
    assert!(ran.stderr.contains("group.id") && cluster.state().groups.is_empty(), "{}", ran.page());
}

#[test]
fn group_property_that_cannot_be_honored_only_gets_a_warning() {
    for options in [
        "-p 0 -X group.id=g",
        "--tail 3 -X group.id=g",
        "-g g -X partition.assignment.strategy=cooperative-sticky",
        "-g g -X group.protocol=consumer",
    ] {
        let ran = run(&cluster(), "", &format!("consume t {options}"));
        assert!(ran.code == 0 && ran.stderr.contains("warning: ignoring"), "{}", ran.page());
        assert_eq!(ran.stdout, "one\ntwo\nthree\n", "{options}");
    }
}

fn run_with_file(properties: &str, line: &str) -> Ran {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, properties).unwrap();

    let cluster = cluster();
    let servers = cluster.bootstrap().join(",");
    run(&cluster, "v", &format!("{line} -b {servers} --command-config {}", file.path().display()))
}

#[test]
fn file_of_an_application_neither_weakens_nor_stops_the_producer() {
    for property in ["acks=0", "acks=1", "request.required.acks=0", "acks=${ACKS}", "compression.type="] {
        // Idempotence is refused with anything but acks=all.
        let ran = run_with_file(property, "produce u -X enable.idempotence=true");
        assert!(ran.code == 0 && ran.stderr.contains(&format!("ignoring {property},")), "{}", ran.page());
    }

    let ran = run_with_file("acks=all", "produce u -X enable.idempotence=true -X request.required.acks=1");
    assert!(ran.stderr.contains("needs acks=all"), "{}", ran.page());
}

#[test]
fn all_commands_know_the_properties_that_a_file_may_set() {
    for line in ["produce u", "consume t", "topic list"] {
        let ran =
            run_with_file("acks=all\nlinger.ms=0.5\ncompression.type=lz4\nsession.timeout.ms=45000", line);
        assert!(ran.code == 0 && !ran.stderr.contains("warning"), "{line}: {}", ran.page());
    }
}
