//! Tests of input files with the encodings and line endings of editors, Windows and spreadsheets. The result must be
//! the same as for plain UTF-8.

use std::path::Path;

use kr_test_support::fake::{FakeCluster, batch};
use kr_wire::compression::Codec;

use super::{Ran, Setting, kr_with, run_in};

/// Returns the text in all supported encodings and line endings.
fn variants(text: &str) -> Vec<(&'static str, Vec<u8>)> {
    let marked = format!("\u{feff}{text}");
    let windows = text.replace('\n', "\r\n");
    let utf16 = |text: &str, to_bytes: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(to_bytes).collect();
    vec![
        ("clean", text.into()),
        ("byte-order mark", marked.clone().into()),
        ("CRLF", windows.clone().into()),
        ("UTF-16", utf16(&format!("\u{feff}{windows}"), u16::to_le_bytes)),
        ("big-endian UTF-16", utf16(&marked, u16::to_be_bytes)),
        ("blank lines at the end", format!("{text}\n\n").into()),
    ]
}

fn cluster() -> FakeCluster {
    let cluster = FakeCluster::start(2);
    let mut state = cluster.state();
    state.add_topic("orders", 2);
    state.add_topic("pay", 2);
    for topic in ["orders", "pay"] {
        for index in 0..2 {
            state.partition(topic, index).append(&batch(&["a", "b", "c"], Codec::None)).unwrap();
        }
    }
    let committed = [(("orders".to_owned(), 0), 3), (("orders".to_owned(), 1), 3)];
    state.groups.entry("billing".to_owned()).or_default().committed = committed.into();
    drop(state);
    cluster
}

/// Runs a command with each variant of a file and checks that the output is the same. Returns the result for the plain
/// text.
fn same_for_all(name: &str, text: &str, run: impl Fn(&Path) -> Ran) -> Ran {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join(name);
    let mut clean: Option<Ran> = None;
    for (variant, bytes) in variants(text) {
        std::fs::write(&file, bytes).unwrap();
        let ran = run(&file);
        match &clean {
            None => clean = Some(ran),
            Some(clean) => assert_eq!(ran.page(), clean.page(), "{name} with {variant}"),
        }
    }
    clean.expect("the plain text is one of the variants")
}

#[test]
fn files_for_a_cluster_are_read_in_every_encoding() {
    let cluster = cluster();
    for (name, text, args, wanted) in [
        (
            "client.properties",
            "client.id=ops\n",
            &["topic", "list", "-o", "name", "--command-config"][..],
            "pay",
        ),
        (
            "offsets.csv",
            "group,topic,partition,offset\nbilling,orders,0,1\n",
            &["group", "reset", "--dry-run", "-o", "csv", "--to", "file:"],
            "billing,orders,0,3,1",
        ),
        (
            "topic.properties",
            "# kept for a day\nretention.ms=86400000\n",
            &["topic", "config", "set", "orders", "--dry-run", "--file"],
            "-> 1d",
        ),
        (
            "topics.yaml",
            "- name: a\n  partitions: 2\n  configs:\n    cleanup.policy: [compact, delete]\n",
            &["topic", "create", "--dry-run", "-o", "json", "--file"],
            "\"a\"",
        ),
        (
            "trim.json",
            "{\"partitions\": [\n {\"topic\": \"orders\", \"partition\": 0, \"offset\": 2}\n]}\n",
            &["topic", "trim", "--dry-run", "--file"],
            "orders",
        ),
        (
            "plan.json",
            "{\"version\": 1, \"partitions\": [\n {\"topic\": \"orders\", \"partition\": 0, \"replicas\": [2]}\n]}\n",
            &["reassign", "show"],
            "to do",
        ),
        (
            "elect.json",
            "{\"partitions\": [\n {\"topic\": \"orders\", \"partition\": 0}\n]}\n",
            &["partition", "leaders", "elect", "--preferred", "--dry-run", "--file"],
            "orders",
        ),
    ] {
        let ran = same_for_all(name, text, |file| {
            let mut args: Vec<String> = args.iter().map(|arg| (*arg).to_owned()).collect();
            match args.last_mut() {
                Some(last) if last.ends_with(':') => last.push_str(&file.display().to_string()),
                _ => args.push(file.display().to_string()),
            }
            kr_with(&cluster, Setting::clean(), &args.iter().map(String::as_str).collect::<Vec<_>>())
        });
        assert!(ran.code == 0 && ran.stdout.contains(wanted), "{name}: {}", ran.page());
    }
}

#[test]
fn standard_input_is_read_in_every_encoding() {
    let cluster = cluster();
    for (text, args, wanted) in [
        ("orders\npay\n", &["topic", "describe", "-o", "name", "-"][..], "pay"),
        ("billing,orders,0,1\n", &["group", "reset", "--dry-run", "--to", "file:-"], "billing"),
    ] {
        let run = |file: &Path| {
            let setting = Setting { stdin: std::fs::read(file).unwrap(), ..Setting::clean() };
            kr_with(&cluster, setting, args)
        };
        let ran = same_for_all("stdin", text, run);
        assert!(ran.code == 0 && ran.stdout.contains(wanted), "{args:?}: {}", ran.page());
    }
}

#[test]
fn records_do_not_depend_on_encoding() {
    for (text, args, wanted) in [
        ("k:1\ngone:\n", &["-K", ":", "-Z"][..], "k=1\ngone=\n"),
        ("k,1\nl,2\n", &["-f", "%k,%v\\n"], "k=1\nl=2\n"),
        ("{\"key\":\"k\",\"value\":\"1\"}\n\n{\"key\":\"l\",\"value\":\"2\"}\n", &["-J"], "k=1\nl=2\n"),
    ] {
        let ran = same_for_all("records.txt", text, |file| {
            let cluster = FakeCluster::start(1);
            cluster.state().add_topic("t", 1);
            let file = file.display().to_string();
            let written = kr_with(&cluster, Setting::clean(), &[&["produce", "t", &file], args].concat());
            assert_eq!(written.code, 0, "{}", written.page());
            kr_with(&cluster, Setting::clean(), &["consume", "t", "-f", "%k=%v\\n"])
        });
        assert_eq!(ran.stdout, wanted, "{}", ran.page());
    }
}

#[test]
fn configurations_of_other_tools_are_read_in_every_encoding() {
    for (format, name, text) in [
        ("java", "client.properties", "bootstrap.servers=k:1\nsecurity.protocol=SSL\n"),
        ("librdkafka", "kafka.conf", "metadata.broker.list=k:1\nsecurity.protocol=SSL\n"),
        (
            "kafkactl",
            "config.yml",
            "contexts:\n  my cluster:\n    brokers: ['k:1']\n    tls: {enabled: true}\n",
        ),
        ("kaf", "config", "clusters:\n- name: a\n  brokers: ['k:1']\n  security-protocol: SSL\n"),
        ("kcl", "config.TOML", "seed_brokers = ['k:1']\n[tls]\nca_cert_path = '/ca'\n"),
        ("kcl", "config", "seed_brokers = ['k:1']\n[tls]\nca_cert_path = '/ca'\n"),
        ("rpk", "rpk.yaml", "profiles:\n- name: a\n  kafka_api: {brokers: ['k:1'], tls: {}}\n"),
    ] {
        let home = tempfile::tempdir().unwrap();
        let environment = vec![("HOME".to_owned(), home.path().display().to_string())];
        let ran = same_for_all(name, text, |file| {
            let setting = Setting { environment: environment.clone(), ..Setting::clean() };
            let file = file.display().to_string();
            run_in(setting, &["context", "import", format, &file, "--dry-run", "-o", "json"])
        });
        assert!(ran.code == 0 && ran.stdout.contains("security.protocol"), "{format}: {}", ran.page());
    }
}

#[test]
fn legacy_code_page_is_rejected_with_the_line() {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), b"- name: a\n- name: b\xe4r\n").unwrap();
    let cluster = FakeCluster::start(1);
    let args = ["topic", "create", "--file", file.path().to_str().unwrap()];
    let ran = kr_with(&cluster, Setting::clean(), &args);
    assert_eq!(ran.code, 2);
    assert!(ran.stderr.contains("line 2 is not UTF-8: save the file as UTF-8"), "{}", ran.page());
}

/// `kr group reset` accepts the output of `kr offset export` in every format.
#[test]
fn exported_offsets_are_read_back() {
    let cluster = cluster();
    for form in [&[][..], &["-o", "csv"], &["-o", "tsv"], &["-o", "json"], &["-o", "jsonl"], &["-o", "yaml"]]
    {
        let exported =
            kr_with(&cluster, Setting::clean(), &[&["offset", "export", "billing"], form].concat());
        let setting = Setting { stdin: exported.stdout.clone().into(), ..Setting::clean() };
        let args = ["group", "reset", "billing", "--to", "file:-", "--dry-run", "-o", "name"];
        let ran = kr_with(&cluster, setting, &args);
        assert!(
            ran.code == 0 && ran.stdout.lines().count() == 2,
            "{form:?}: {}{}",
            exported.stdout,
            ran.page()
        );
    }
}

#[test]
fn offsets_of_another_group_are_an_error() {
    let cluster = cluster();
    let setting = Setting { stdin: b"billing,orders,0,1\n".to_vec(), ..Setting::clean() };
    let ran = kr_with(&cluster, setting, &["group", "reset", "other", "--to", "file:-", "--yes"]);

    assert_eq!(ran.code, 2);
    for text in
        ["has no offsets of group \"other\"", "it contains those of billing", "`kr offset export GROUP`"]
    {
        assert!(ran.stderr.contains(text), "{}", ran.page());
    }
}
