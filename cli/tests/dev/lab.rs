//! Tests of the Lab's scenarios in a terminal. The crate `kr-lab` tests their steps and captions.

use rustix::process::Signal;
use serde_json::json;

use super::{User, words};
use crate::pty::Terminal;

/// Opens the Lab, and presses the key of a scenario.
fn start_scenario(user: &User, key: &str) -> Terminal {
    let home = user.home.path().to_str().unwrap();
    let terminal = Terminal::start(env!("CARGO_BIN_EXE_kr"), &["tui"], &[("HOME", home)]);
    terminal.wait_text("LIVE");
    terminal.write("8");
    terminal.wait_text("The zombie controller");
    terminal.write(key);
    terminal
}

/// Begins a step when the previous one is done, and waits for its caption.
fn play_step(terminal: &Terminal, number: usize) {
    terminal.wait_text("enter next step");
    terminal.write("\r");
    terminal.wait("the caption", |output| {
        let frame = output.frames.last().map_or("", String::as_str);
        frame.contains(&format!("step {number} of")) && frame.contains("enter next step")
    });
}

fn assert_untouched(user: &User) {
    assert_eq!(user.item(&["dev", "status"])["faults"], json!([]));
    user.done(&words("wait --for topic=kr-lab:absent"));
    assert_eq!(user.done(&words("dev list -o name")), "dev\n");
    assert_eq!(user.consume("orders"), Vec::from_iter(0..10));
}

#[test]
fn every_way_out_of_a_scenario_undoes_its_faults() {
    let user = User::new();
    user.done(&words("dev up -d --port 0 --topic orders:3"));
    user.produce("orders", 0..10);

    type Exit = fn(&Terminal);
    let ways_out: [(&str, Exit); 4] = [
        ("z", |terminal| terminal.write("\x03")),
        ("p", |terminal| terminal.signal(Signal::HUP)),
        ("d", |terminal| terminal.write("q")),
        ("c", |terminal| {
            terminal.write("\x1b");
            terminal.wait_text("the scenario has ended");
            terminal.write("q");
        }),
    ];
    for (key, leave) in ways_out {
        let mut terminal = start_scenario(&user, key);
        play_step(&terminal, 2);
        let faults = user.item(&["dev", "status"])["faults"].as_array().unwrap().len();
        assert_eq!(faults, usize::from(key != "d"), "{key}");

        leave(&terminal);

        assert!(terminal.end().success(), "{key}");
        terminal.assert_restored();
        assert_untouched(&user);
    }
}
