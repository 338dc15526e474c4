//! No command shows or stores a secret.
//!
//! The scripts beside this file plant marked secrets in a dev cluster, a worker, contexts and the inputs of a migration. Then
//! every command runs, with its row of the contract or with a line of `commands.txt`. Only two places may have the mark
//! afterwards: the data of the dev cluster, and the folder `private`, which has the inputs and the files that are meant to
//! contain secrets.

use std::fs;
use std::io::{Read, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use kr::parse::tree;
use kr_test_support::sample::{sample, sample_by};
use tempfile::TempDir;

use super::rows::{Effect, ROWS, Row};
use crate::connect::worker::FakeWorker;

/// Start of each secret. The rest names the place where it was planted.
const MARK: &str = "PLANTED";

/// Folders that may contain secrets. `kr dev logs` prints the logs in the second one.
const PRIVATE_FOLDERS: [&str; 2] = ["private", "data"];

/// Commands without a line, and the reasons.
const WITHOUT_LINE: [(&str, &str); 1] = [("dev supervise", "`kr dev up -d` runs it")];

struct Machine {
    home: TempDir,
    worker: FakeWorker,
}

impl Machine {
    fn environment(&self) -> [(&'static str, String); 7] {
        let programs = Path::new(env!("CARGO_BIN_EXE_kr")).parent().unwrap().display();
        let home = self.home.path().display();
        [
            ("HOME", home.to_string()),
            ("KR_DATA_DIR", format!("{home}/data")),
            ("PATH", format!("{programs}:{}", std::env::var("PATH").unwrap_or_default())),
            ("TERM", "xterm".to_owned()),
            ("KR_CONNECT_URL", self.worker.url.clone()),
            ("PASSWORD", format!("{MARK}-variable")),
            ("SAMPLE", format!("{}/../migrate/sample", env!("CARGO_MANIFEST_DIR"))),
        ]
    }

    fn run(&self, script: &str) -> Output {
        let mut shell = Command::new("/bin/sh");
        shell
            .args(["-ec", &format!("exec 2>&1\n{script}")])
            .current_dir(self.home.path())
            .stdin(Stdio::null());
        shell.env_clear().envs(self.environment()).output().unwrap()
    }

    /// Runs a line, and describes its leak or its unexpected exit code.
    fn check(&self, line: &str, codes: &[i32]) -> Option<String> {
        let output = self.run(line);
        if !output.status.code().is_some_and(|code| codes.contains(&code)) {
            return Some(format!("{line}: {}\n{}", output.status, String::from_utf8_lossy(&output.stdout)));
        }
        leak(line, &output.stdout)
    }

    /// Runs the screen until it shows the event of a planted config, and returns its output. This leaves a recording.
    fn watch_screen(&self) -> Vec<u8> {
        let (mut pty, pts) = crate::pty::open();
        pty.resize(pty_process::Size::new(100, 200)).unwrap();
        let command = crate::pty::command(env!("CARGO_BIN_EXE_kr"));
        let mut child = command.arg("tui").env_clear().envs(self.environment()).spawn(pts).unwrap();

        let mut terminal = vt100::Parser::new(100.try_into().unwrap(), 200.try_into().unwrap(), 0);
        let deadline = std::time::Instant::now() + std::time::Duration::from_secs(120);
        let mut output = Vec::new();
        let mut buffer = [0; 16_384];
        while !terminal.screen().contents().contains("vendor.pin") {
            assert!(std::time::Instant::now() < deadline, "{}", terminal.screen().contents());
            let count = pty.read(&mut buffer).unwrap();
            terminal.process(&buffer[..count]);
            output.extend(&buffer[..count]);
        }

        pty.write_all(b"q").unwrap();
        // The end of the output is an error on Linux.
        let _ = pty.read_to_end(&mut output);
        child.wait().unwrap();
        output
    }

    fn public_files(&self) -> Vec<PathBuf> {
        let mut files = Vec::new();
        let mut pending = vec![self.home.path().to_owned()];
        while let Some(path) = pending.pop() {
            let is_private = PRIVATE_FOLDERS.iter().any(|folder| path == self.home.path().join(folder));
            if path.is_dir() && !is_private {
                pending.extend(fs::read_dir(path).unwrap().map(|entry| entry.unwrap().path()));
            } else if path.is_file() {
                files.push(path);
            }
        }
        files
    }
}

impl Drop for Machine {
    fn drop(&mut self) {
        self.run("kr dev down --all");
    }
}

fn script(name: &str) -> String {
    fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/it/contract/secrets").join(name))
        .unwrap()
}

fn leak(place: &str, content: &[u8]) -> Option<String> {
    let text = String::from_utf8_lossy(content);
    let secret: String = text[text.find(MARK)?..].chars().take(30).collect();
    Some(format!("{place}: has {secret:?}"))
}

fn is_recording(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "krs")
}

/// Returns the content of a file. A recording is compressed, so this returns its last state with all events.
fn content(path: &Path) -> Vec<u8> {
    if !is_recording(path) {
        return fs::read(path).unwrap();
    }

    let mut buffer = kr_monitor::recording::read(path).unwrap().buffer;
    let (_, end) = buffer.span().unwrap();
    let state =
        format!("{:?}", buffer.state_at(kr_monitor::recording::playback::PlaybackPosition::at(end)).unwrap());
    assert!(state.contains("vendor.pin"), "the recording lacks the event");
    state.into_bytes()
}

/// Returns the lines for a row: with all logs, and with all fields. `commands.txt` has the changes that concern secrets.
fn lines_of(row: &Row, command: &clap::Command) -> Vec<String> {
    let dry_run = if matches!(row.effect, Effect::Changes | Effect::LosesData) { "--dry-run" } else { "" };
    let line = format!("kr {} {} {dry_run}", row.leaf, row.args);
    let mut lines = vec![format!("{line} -vvv")];
    if command.get_arguments().any(|arg| arg.get_long() == Some("output")) {
        lines.push(format!("{line} --output json"));
    }
    lines
}

#[test]
fn planted_secrets_reach_no_output_and_no_file() {
    let machine = Machine { home: tempfile::tempdir().unwrap(), worker: FakeWorker::start() };
    let planted = machine.run(&script("plant.sh"));
    assert!(planted.status.success(), "{}", String::from_utf8_lossy(&planted.stdout));
    machine.worker.state().cluster_id =
        String::from_utf8_lossy(&machine.run("kr cluster id -o name").stdout).trim().to_owned();
    let mut faults = Vec::from_iter(leak("plant.sh", &planted.stdout));
    faults.extend(leak("kr tui", &machine.watch_screen()));

    let commands = script("commands.txt");
    let root = tree::full();
    let mut rows = Vec::new();
    for leaf in tree::leaves(&root) {
        let has_line = [' ', '\n'].iter().any(|end| commands.contains(&format!("kr {}{end}", leaf.path)));
        if has_line || WITHOUT_LINE.iter().any(|(path, _)| *path == leaf.path) {
            continue;
        }
        match ROWS.iter().find(|row| row.leaf == leaf.path) {
            Some(row) => rows.push((row, leaf.command)),
            None => faults.push(format!("add a line for `kr {}` to commands.txt", leaf.path)),
        }
    }

    for (row, command) in sample_by("secrets in rows", 10, rows, |(row, _)| row.leaf.to_owned()) {
        // The rows are written for another cluster, so some fail or are refused.
        faults.extend(lines_of(row, command).iter().filter_map(|line| machine.check(line, &[0, 1, 3, 6])));
    }
    // The first paragraph explains the file.
    for section in sample("secrets in sections", 2, commands.split("\n\n").skip(1)) {
        faults.extend(section.lines().filter_map(|line| machine.check(line, &[0, 3])));
    }

    let files = machine.public_files();
    faults.extend(files.iter().filter_map(|file| leak(&file.display().to_string(), &content(file))));
    assert!(faults.is_empty(), "{}", faults.join("\n"));
    assert!(
        files.iter().any(|file| is_recording(file))
            && files.iter().any(|file| file.ends_with("journal.jsonl"))
    );
}
