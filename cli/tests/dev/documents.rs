//! Checks the examples in the README and the guide: runs their commands in order and compares the output.
//!
//! Numbers, ids and the order of lines are ignored, because they differ between runs. `...` stands for any lines.

use std::io::{Read, Write};
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use super::{User, text};

/// Command in a page with the expected output.
struct Example {
    command: String,
    output: Vec<String>,
}

/// Returns the examples of a page: code blocks whose commands start with `$ `.
fn examples(page: &str) -> Vec<Example> {
    let mut found: Vec<Example> = Vec::new();
    let mut is_session = false;
    for (at, line) in page.lines().enumerate() {
        if line.starts_with("```") {
            is_session = line == "```" && page.lines().nth(at + 1).is_some_and(|next| next.starts_with("$ "));
        } else if let Some(command) = line.strip_prefix("$ ").filter(|_| is_session) {
            found.push(Example { command: command.to_owned(), output: Vec::new() });
        } else if let Some(example) = found.last_mut().filter(|_| is_session && !line.is_empty()) {
            example.output.push(line.to_owned());
        }
    }
    found
}

/// Replaces everything that differs between runs, and collapses blanks.
fn masked(line: &str) -> String {
    let word = |word: &str| {
        // Ids of topics, clusters and journal entries.
        let is_change = word.len() == 20 && word.bytes().take(8).all(|byte| byte.is_ascii_digit());
        let is_id = is_change || word.len() == 22 && !word.contains('.');
        let parts = word.split_inclusive(|c: char| !c.is_ascii_alphanumeric());
        let part = |part: &str| {
            let end = part.trim_end_matches(|c: char| !c.is_ascii_alphanumeric()).len();
            if part.contains(|c: char| c.is_ascii_digit()) {
                format!("#{}", &part[end..])
            } else {
                part.to_owned()
            }
        };
        // An unknown number is printed as `-`, for example right after a failover.
        if is_id || word == "-" { "#".to_owned() } else { parts.map(part).collect() }
    };
    line.split_whitespace().map(word).collect::<Vec<String>>().join(" ")
}

fn read(file: &str) -> String {
    std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(file))
        .expect("the page exists")
}

/// Runs a line in the user's home directory. Returns its exit code and all its output.
fn shell(user: &User, line: &str) -> (Option<i32>, String) {
    let program =
        Path::new(env!("CARGO_BIN_EXE_kr")).parent().expect("the program is in a directory").display();
    let path = format!("{program}:{}", std::env::var("PATH").unwrap_or_default());
    let home = user.home.path().display().to_string();
    // The default ports may be in use.
    let line = line.replace("kr dev up -d", "kr dev up -d --port 0");
    let mut shell = Command::new("sh");
    shell.args(["-c", &format!("{{ {line}\n}} 2>&1")]).env_clear().env("HOME", &home).env("PATH", &path);
    let output = shell.current_dir(&home).output().expect("a shell runs");
    (output.status.code(), text(&output.stdout).replace(&home, "~"))
}

#[test]
fn guide_matches_the_output_and_leaves_nothing_behind() {
    let (user, examples) = (User::new(), examples(&read("docs/guide.md")));
    assert!(examples.len() > 4);
    let mut first_broker: Option<String> = None;
    for Example { command, output } in examples {
        let line = command.replace("127.0.0.1:9092", first_broker.as_deref().unwrap_or_default());
        let (_, printed) = shell(&user, &line);
        if first_broker.is_none() {
            let servers = printed.lines().find_map(|line| line.strip_prefix("bootstrap "));
            first_broker = servers.and_then(|servers| servers.trim().split(',').next()).map(str::to_owned);
        }
        compare(&command, &output, &printed);
    }
    assert_eq!(shell(&user, "kr context list -o name && kr dev list -o name"), (Some(0), String::new()));
}

/// Checks that all lines of the example were printed, and no others unless the example contains `...`.
fn compare(example: &str, output: &[String], printed: &str) {
    let mut left: Vec<String> = printed.lines().filter(|line| !line.is_empty()).map(masked).collect();
    for line in output.iter().filter(|line| *line != "...") {
        let at = left.iter().position(|printed| *printed == masked(line));
        let at = at.unwrap_or_else(|| panic!("{example}\nshows  {line}\nbut prints\n{printed}"));
        left.remove(at);
    }
    let is_whole = !output.iter().any(|line| line == "...");
    assert!(!is_whole || left.is_empty(), "{example}\ndoes not show {left:?}");
}

#[test]
fn examples_of_the_readme_run_in_an_empty_home() {
    let (user, page) = (User::new(), read("README.md"));
    let blocks = page.split("```sh\n").skip(1).filter_map(|rest| rest.split("```").next());
    let mut printed = String::new();
    for line in blocks.flat_map(str::lines) {
        let (code, output) = if line == "kr tui" { watch_failover(&user) } else { shell(&user, line) };
        assert_eq!(code, Some(if line.ends_with("exits with 3") { 3 } else { 0 }), "{line}\n{output}");
        printed += &output;
    }
    printed += &shell(&user, "bash -c '. ~/.bashrc; complete -p kr'").1;
    for text in ["\norder-1\n", "\"committed\": 1", "FENCE", "this is a sample", "-F _clap_complete_kr"] {
        assert!(printed.contains(text), "{text}\n{printed}");
    }
}

/// Runs `kr tui` until it shows that a broker was fenced. Returns its exit code and that screen.
fn watch_failover(user: &User) -> (Option<i32>, String) {
    let (pty, pts) = pty_process::blocking::open().expect("a pseudoterminal is available");
    pty.resize(pty_process::Size::new(60, 160)).unwrap();
    let command = pty_process::blocking::Command::new(env!("CARGO_BIN_EXE_kr")).arg("tui").env_clear();
    let mut child = command.env("HOME", user.home.path()).env("TERM", "xterm").spawn(pts).expect("kr runs");
    let mut terminal = vt100::Parser::new(60.try_into().unwrap(), 160.try_into().unwrap(), 0);
    let mut buffer = [0; 65536];
    super::within(Duration::from_secs(120), || {
        let count = (&pty).read(&mut buffer).expect("the screen is running");
        terminal.process(&buffer[..count]);
        terminal.screen().contents().contains("FENCE")
    });
    (&pty).write_all(b"q").unwrap();
    // The end of the output is an error on Linux.
    let _ = std::io::copy(&mut &pty, &mut std::io::sink());
    (child.wait().unwrap().code(), terminal.screen().contents())
}

#[test]
fn masked_lines_keep_their_words() {
    assert_eq!(masked("orders-0   3,1  5.46 KiB"), masked("orders-12  2,3  7.1 KiB"));
    assert_eq!(masked("20261221-173612-2fc5"), masked("20261221-183956-afcf"));
    assert_ne!(masked("node 2 killed"), masked("node 2 running"));
}
