//! Runs a line on new servers, and describes all that it did.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use std::sync::{Arc, LazyLock, Mutex, mpsc};
use std::time::Duration;

use kafka_protocol::records::RecordBatchDecoder;
use kr_client::safety::operations_of;
use kr_test_support::fake::{FakeState, Seen};
use kr_test_support::{files, zookeeper};
use kr_wire::batch::BatchBuilder;
use kr_wire::ids::Offset;
use kr_wire::messages::ApiKey;
use kr_wire::produce::ProduceRequest;
use regex::Regex;

use super::cases::Line;
use super::{entries, read};
use crate::acls::request;
use crate::contract::failed_requests::{Injector, Scene};
use crate::{Ran, Setting};

/// Time after which a line counts as endless.
const PATIENCE: Duration = Duration::from_secs(120);

/// Position of the byte of a batch that has its codec.
const ATTRIBUTES_AT: usize = 22;

/// Contents of the files in `files.txt`, by name.
static FILES: LazyLock<BTreeMap<String, String>> = LazyLock::new(|| {
    let text = read("files.txt");
    let file = |part: &str| part.split_once('\n').map(|(name, text)| (name.to_owned(), format!("{text}\n")));
    text.trim_end().split("\n== ").skip(1).filter_map(file).collect()
});

/// Parts of a result that differ between two runs.
static VARYING: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(&Vec::from_iter(entries(&read("varying.txt"))).join("|")).unwrap());

/// ZooKeeper server with the nodes of `dump.json`. It is never written to, so all lines share it.
static ZOOKEEPER: LazyLock<zookeeper::Server> = LazyLock::new(|| {
    let dump: BTreeMap<String, serde_json::Value> = serde_json::from_str(&FILES["dump.json"]).unwrap();
    let data = |node: serde_json::Value| node["data"].as_str().map(|text| text.as_bytes().to_vec());
    zookeeper::Server::of(dump.into_iter().map(|(path, node)| (path, data(node))).collect())
});

/// Result of a line, without the parts that vary.
pub struct Outcome {
    code: u8,
    pub stderr: String,
    is_empty: bool,
    /// Exit code, output, written files and the changes that were sent.
    pub text: String,
    /// Requests, without those that any connection sends.
    pub requests: BTreeSet<String>,
}

impl Outcome {
    /// Returns true if the line was refused as wrong usage.
    pub fn is_usage_error(&self) -> bool {
        self.code == 2
    }

    /// Returns true if the command failed or found nothing, so that an option had nothing to act on.
    pub fn is_inconclusive(&self) -> bool {
        self.is_empty || !matches!(self.code, 0 | 3)
    }

    /// Returns the message of a usage error.
    pub fn refusal(&self) -> Option<&str> {
        self.stderr.lines().find(|line| self.is_usage_error() && line.starts_with("error: "))
    }
}

/// Runs a line in a thread of its own, so that an endless one fails the test.
pub fn of(line: &Line) -> Outcome {
    let (sender, receiver) = mpsc::channel();
    let own = line.clone();
    std::thread::spawn(move || sender.send(run(&own)));
    receiver.recv_timeout(PATIENCE).unwrap_or_else(|error| panic!("{line}: {error}"))
}

fn run(line: &Line) -> Outcome {
    let mut names = line.settings.iter().filter_map(|word| word.strip_prefix('@'));
    let name = names.find(|name| !["terminal", "varied"].contains(name)).unwrap_or("contract");
    let injector = Injector::new();
    let scene = Scene::start(name, &injector);
    if line.settings.iter().any(|word| word == "@varied") {
        add_variety(&mut scene.cluster().state());
    }
    for words in &line.preparation {
        let ran = run_words(&scene, words.iter().filter(|word| !word.starts_with('<')), words);
        assert!(matches!(ran.code, 0 | 3), "{words:?}\n{}", ran.page());
    }

    let changes = Arc::new(Mutex::new(BTreeSet::new()));
    let recorded = Arc::clone(&changes);
    scene.cluster().script_first(move |seen, _| {
        recorded.lock().unwrap().extend(changes_in(seen));
        None
    });
    injector.arm(scene.cluster(), None);
    let mut ran = run_words(&scene, line.words(), &line.settings);
    // A warning of an ignored option is no effect of it.
    ran.stderr = ran.stderr.split_inclusive('\n').filter(|line| !line.starts_with("warning: ")).collect();

    let home = scene.test().home.path();
    let steady =
        |text: &str| VARYING.replace_all(&files::replace_directory(text, home, "~"), "_").into_owned();
    let changes: BTreeSet<String> = changes.lock().unwrap().iter().map(|change| steady(change)).collect();
    let mut requests = injector.requests();
    requests.retain(|request| !request.starts_with("ApiVersions") && !request.starts_with("Metadata"));
    let says_nothing = ran.stdout.starts_with("no ") || ran.stdout.starts_with("nothing ");
    Outcome {
        code: ran.code,
        is_empty: changes.is_empty() && (says_nothing || (ran.stdout.is_empty() && ran.stderr.is_empty())),
        stderr: steady(&ran.stderr),
        text: steady(&(ran.page() + &written_files(home))) + &Vec::from_iter(changes).join("\n"),
        requests,
    }
}

fn run_words<'a>(scene: &Scene, words: impl Iterator<Item = &'a String>, settings: &[String]) -> Ran {
    let test = scene.test();
    let home = test.home.path();
    let fill = |word: &String| {
        for (name, text) in FILES.iter().filter(|(name, _)| word.contains(&format!("~/{name}"))) {
            fs::write(home.join(name), text).unwrap();
        }
        let word = word.replace("~/", &format!("{}/", home.display())).replace("{servers}", &test.servers);
        if word.contains("{zookeeper}") {
            word.replace("{zookeeper}", &ZOOKEEPER.address)
        } else {
            test.fill(&word)
        }
    };
    let words: Vec<String> = words.map(fill).chain(scene.service_options()).collect();
    let words: Vec<&str> = words.iter().map(String::as_str).collect();

    let input =
        settings.iter().find_map(|word| word.strip_prefix('<')).map_or("a\nb\n", |name| FILES[name].as_str());
    let is_terminal = settings.iter().any(|word| word == "@terminal");
    test.run_in(Setting { stdin: input.into(), is_terminal, ..Setting::clean() }, words[0], "", &words[1..])
}

/// Describes what a request changes. Records are listed one by one, because their batches vary.
fn changes_in(seen: &Seen<'_>) -> Vec<String> {
    let (key, version) = (seen.header.api_key, seen.header.api_version);
    if key != ApiKey::Produce as i16 {
        let is_change = !operations_of(key, version, seen.body).is_empty();
        return Vec::from_iter(is_change.then(|| format!("{:?}", request(seen))));
    }

    let mut changes = Vec::new();
    let produce = ProduceRequest::decode(version, seen.body).unwrap();
    for (topic, partition) in
        produce.topics.iter().flat_map(|one| one.partitions.iter().map(move |p| (one, p)))
    {
        let mut bytes = partition.records.clone().unwrap();
        let attributes = bytes[ATTRIBUTES_AT];
        let place = (&topic.topic, partition.index, produce.acks, &produce.transactional_id, attributes);
        changes.push(format!("{place:?}"));
        // This decoder reads no compressed batches.
        for batch in RecordBatchDecoder::decode_all(&mut bytes).unwrap_or_default() {
            changes.extend(batch.records.iter().map(|record| {
                format!("{place:?} {:?}", (&record.key, &record.value, &record.headers, record.timestamp))
            }));
        }
    }
    changes
}

/// Returns the names and contents of the files below a directory, except inputs, caches and the journal, which has the line.
fn written_files(directory: &Path) -> String {
    let paths: BTreeSet<_> = fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path()).collect();
    let mut text = String::new();
    for path in paths {
        let name = path.file_name().unwrap().to_string_lossy();
        if FILES.contains_key(&*name) || name == ".cache" || name == "state" {
            continue;
        }
        if path.is_dir() {
            text += &written_files(&path);
            continue;
        }
        let content = String::from_utf8(fs::read(&path).unwrap()).unwrap_or_else(|_| "binary".to_owned());
        text += &format!("[{}]\n{content}\n", path.display());
    }
    text
}

/// Adds share groups, records of all shapes, and partitions that lack replicas.
fn add_variety(state: &mut FakeState) {
    let records: [(Option<&str>, Option<&str>); 5] = [
        (Some("k1"), Some(r#"{"n":1}"#)),
        (None, Some("1234")),
        (Some("k1"), Some(r#"{"n":2}"#)),
        (Some("k2"), None),
        (Some("1234"), Some("5678")),
    ];
    for key in [ApiKey::ShareGroupHeartbeat, ApiKey::ShareFetch, ApiKey::ShareAcknowledge] {
        let row = kr_wire::api::row(key as i16).unwrap();
        state.apis.insert(key as i16, (row.min, row.max));
    }
    state.add_topic("events", 2);
    for partition in 0..2 {
        let mut batch = BatchBuilder::new(Offset(0));
        for (time, (key, value)) in (1_700_000_000_000..).zip(records) {
            batch.push(
                time,
                key.map(str::as_bytes),
                value.map(str::as_bytes),
                &[("h", Some(b"v".as_slice()))],
            );
        }
        state.partition("events", partition).append(&batch.build()).unwrap();
    }
    state.groups.entry("billing-eu".to_owned()).or_default().committed =
        [(("events".to_owned(), 0), 2), (("events".to_owned(), 1), 3), (("orders".to_owned(), 1), 1)].into();

    state.add_topic("orders-eu", 2);
    for (topic, isr) in [("at-min", vec![1, 2]), ("under-min", vec![1])] {
        state.add_topic(topic, 1);
        state.topics.get_mut(topic).unwrap().configs.insert("min.insync.replicas".to_owned(), "2".to_owned());
        state.partition(topic, 0).leader = 1;
        state.partition(topic, 0).isr = isr;
    }
}
