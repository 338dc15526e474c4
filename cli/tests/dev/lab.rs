//! Tests of the Lab's scenarios in a terminal. The crate `kr-lab` tests their steps and captions.

use std::fs;

use rustix::process::Signal;
use serde_json::{Value, json};

use super::{User, words};
use crate::pty::Terminal;

/// Opens the Lab, and presses the key of a scenario.
fn start_scenario(user: &User, key: &str) -> Terminal {
    let home = user.home.path().to_str().unwrap();
    let terminal =
        Terminal::start(env!("CARGO_BIN_EXE_kr"), &["tui"], &[("HOME", home), ("KR_TEST_EMPTY_DISK", "1")]);
    terminal.wait_text("LIVE");
    terminal.write("8");
    terminal.wait_text("Scenarios");
    terminal.write(key);
    terminal
}

/// Waits for a complete frame with all these texts. A part of a frame still has the keys of the page before.
fn wait_for_frame(terminal: &Terminal, texts: &[&str]) {
    terminal.wait(&texts.join(", "), |output| {
        output.frames.last().is_some_and(|frame| texts.iter().all(|text| frame.contains(text)))
    });
}

/// Begins the second step, which injects the fault, and waits until it is done.
fn play_second_step(terminal: &Terminal) {
    terminal.wait_text("enter next step");
    terminal.write("\r");
    wait_for_frame(terminal, &["step 2 of", "enter next step"]);
}

/// Presses esc, and waits for the user's cluster.
fn leave(terminal: &Terminal) {
    terminal.write("\x1b");
    terminal.wait_text("the scenario has ended");
}

fn user_with_records() -> User {
    let user = User::new();
    user.done(&words("dev up -d --port 0 --topic orders:3"));
    user.produce("orders", 0..10);
    user
}

/// Returns what a scenario would change: the faults, the topics, and the epochs of the controller and of each leader.
fn fingerprint(user: &User) -> Value {
    let partitions: Value = serde_json::from_str(&user.done(&words("partition list -o json"))).unwrap();
    let epochs: Vec<_> = partitions["items"]
        .as_array()
        .unwrap()
        .iter()
        .map(|partition| partition["leader_epoch"].as_i64().unwrap())
        .collect();
    json!({
        "faults": user.item(&words("dev status"))["faults"].as_array().unwrap(),
        "topics": user.done(&words("topic list -o name")),
        "controller epoch": user.item(&words("quorum status"))["leader_epoch"].as_i64().unwrap(),
        "leader epochs": epochs,
    })
}

fn clusters(user: &User) -> Vec<String> {
    user.done(&words("dev list -o name")).lines().map(str::to_owned).collect()
}

#[test]
fn pages_show_the_temporary_cluster_while_the_user_is_recorded() {
    let user = user_with_records();
    let mut terminal = start_scenario(&user, "m");
    terminal.wait_text("enter next step");

    terminal.write("2");
    wait_for_frame(&terminal, &["temporary cluster of the Lab", "Active controller 10"]);
    terminal.write("8");
    play_second_step(&terminal);
    terminal.write("2");
    wait_for_frame(&terminal, &["NO QUORUM", "Active controller none"]);

    user.done(&words("topic create meanwhile"));
    terminal.write("8");
    terminal.wait_text("esc leave");
    leave(&terminal);
    terminal.write("2");
    terminal.wait_text("3 of 3 in sync");
    terminal.write("4");
    terminal.wait_text("meanwhile");
    terminal.write("q");
    assert!(terminal.end().success());

    // The keys that were recorded end on the list of topics.
    let recordings: Vec<_> =
        fs::read_dir(user.home.path().join(".local/state/kr/recordings")).unwrap().flatten().collect();
    assert_eq!(recordings.len(), 1);
    let recording = recordings[0].path();
    let export = |options: &[&str]| {
        let file = user.home.path().join("page.txt");
        let replay = ["tui", "--replay", recording.to_str().unwrap(), "--export", file.to_str().unwrap()];
        user.done(&[&replay, options].concat());
        fs::read_to_string(file).unwrap()
    };
    assert!(export(&[]).contains("Topics: 2"), "{}", export(&[]));
    let events = export(&["--press", "7"]);
    assert!(events.contains("meanwhile") && !events.contains(kr_lab::TOPIC), "{events}");
}

#[test]
fn every_way_out_of_a_scenario_deletes_its_cluster_and_spares_that_of_the_user() {
    let user = user_with_records();
    let before = fingerprint(&user);

    type Exit = fn(&Terminal);
    let ways_out: [(&str, Exit); 3] = [
        ("z", |terminal| terminal.write("\x03")),
        ("c", |terminal| terminal.signal(Signal::HUP)),
        ("m", |terminal| terminal.write("q")),
    ];
    for (key, quit) in ways_out {
        let mut terminal = start_scenario(&user, key);
        play_second_step(&terminal);
        assert_eq!(clusters(&user).len(), 2, "{key}");

        quit(&terminal);

        assert!(terminal.end().success(), "{key}");
        terminal.assert_restored();
        assert_eq!(clusters(&user), ["dev"], "{key}");
        assert_eq!(fingerprint(&user), before, "{key}");
    }
    assert_eq!(user.consume("orders"), Vec::from_iter(0..10));
}

#[test]
fn next_scenario_deletes_the_cluster_of_a_killed_one_even_if_it_is_left_at_once() {
    let user = user_with_records();
    let before = fingerprint(&user);
    let mut killed = start_scenario(&user, "c");
    play_second_step(&killed);

    killed.signal(Signal::KILL);
    assert!(!killed.end().success());
    let listed = user.done(&words("dev list"));
    assert_eq!(listed.matches(" running ").count(), 1, "{listed}");

    let terminal = start_scenario(&user, "p");
    terminal.wait_text("temporary cluster of the Lab");
    leave(&terminal);

    assert_eq!(clusters(&user), ["dev"]);
    assert_eq!(fingerprint(&user), before);
}
