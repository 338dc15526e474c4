//! Draws sequences of edits of a file, `up`, `down` and `--fresh`. After each `up`, the cluster equals a new one from the
//! file, or the command has refused and changed nothing. A ledger has the records that must remain.
//!
//! `KR_TEST_SEEDS=FIRST..END` runs other seeds.

use std::ops::Range;

use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};

use crate::findings::shell;
use crate::{User, lasting_port, page, seeds, text, words};

const USUAL_SEEDS: Range<u64> = 0..3;
const STEPS: usize = 10;

/// Prints all that the drawn files decide, except the ports.
const DESCRIBE: &str = "kr broker list -o csv --columns id,rack
    kr controller list -o name
    kr feature list -o csv | grep metadata.version
    kr broker config get 1 --all -o csv --columns key,value | grep -E '^(num.part|auto.create|log.retention|log.cleanup|default.repl)'
    kr topic config get orders --all -o csv --columns name,value | grep -E '^(retention|cleanup)'
    kr schema list -o name 2>/dev/null || echo no registry";

/// Gives one option or setting of the file another value, or removes it.
fn edit(dev: &mut Value, port: u16, random: &mut StdRng) {
    let choices = [
        ("nodes", json!([1, 2, 3])),
        ("racks", json!([null, ["a", "b"]])),
        ("port", json!([port, port + 8])),
        ("secure", json!([null, "plain"])),
        ("schema_registry", json!([null, port + 17])),
        ("metadata_version", json!([null, "3.9"])),
        ("num.partitions", json!([null, 2, 5])),
        ("auto.create.topics.enable", json!([null, false])),
        ("log.retention.ms", json!([null, 1, "30d"])),
        ("log.cleanup.policy", json!([null, "compact"])),
    ];
    let (key, values) = choices.choose(random).unwrap();
    let owner = if key.contains('.') { &mut dev["settings"] } else { dev };
    let others = Vec::from_iter(values.as_array().unwrap().iter().filter(|value| **value != owner[*key]));

    match others.choose(random).unwrap() {
        Value::Null => drop(owner.as_object_mut().unwrap().remove(*key)),
        value => owner[*key] = (*value).clone(),
    }
}

fn output(user: &User, script: &str) -> String {
    let output = shell(user, script);
    assert!(output.status.success(), "{script}: {output:?}");
    text(&output.stdout)
}

#[expect(clippy::print_stderr, reason = "a failure names its steps")]
fn play(seed: u64) {
    let mut random = StdRng::seed_from_u64(seed);
    let user = User::new();
    let port: u16 = lasting_port().parse().unwrap();
    let mut accepted = json!({"nodes": 1, "controllers": 1, "port": port, "settings": {}});
    let mut ledger = String::new();
    let mut described = String::new();

    for step in 0..STEPS {
        let mut dev = accepted.clone();
        (0..step.min(random.random_range(1..=2))).for_each(|_| edit(&mut dev, port, &mut random));
        let file =
            json!({"dev": dev, "topics": [{"name": "orders", "partitions": 1, "replication_factor": 1}]});
        std::fs::write(user.home.path().join("kafka.json"), file.to_string()).unwrap();
        let is_stopped = step > 0 && random.random_bool(0.4);
        let is_fresh = random.random_bool(0.25);
        eprintln!("seed {seed}, step {step}, stopped {is_stopped}, fresh {is_fresh}: {dev}");

        if is_stopped {
            user.done(&words("dev down"));
        }
        let up = shell(
            &user,
            &format!("kr dev up -d --file kafka.json {}", if is_fresh { "--fresh" } else { "" }),
        );
        if up.status.success() {
            described = output(&user, &format!("kr dev run --file kafka.json -- sh -ec \"{DESCRIBE}\""));
            accepted = dev;
            ledger.truncate(if is_fresh { 0 } else { ledger.len() });
        } else {
            let names_remedy = page(&up).contains("--fresh") || !is_stopped && page(&up).contains("restart");
            assert!(!is_fresh && names_remedy, "{up:?}");
            assert_eq!(user.item(&words("dev list"))["running"], !is_stopped);
            user.done(&words("dev up -d"));
        }

        assert_eq!(output(&user, DESCRIBE), described);
        let first_broker = format!("127.0.0.1:{}", accepted["port"]);
        assert_eq!(user.item(&words("broker list"))["address"], first_broker);
        assert_eq!(user.consume_text("orders"), ledger);

        // The records must not be lost by a setting that the cluster had before they were written.
        if accepted["settings"]["log.retention.ms"] != 1 {
            output(&user, &format!("echo {step}:{step} | kr produce orders -K :"));
            ledger += &format!("{step}\n");
        }
    }
}

#[test]
fn edited_file_gives_the_cluster_of_a_new_start_or_changes_nothing() {
    seeds(USUAL_SEEDS).for_each(play);
}
