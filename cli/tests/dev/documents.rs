//! Checks the examples in the README and the manual: runs their commands in order at a terminal, and compares the output.
//!
//! Numbers, ids and the order of lines are ignored, because they differ between runs. `...` stands for any lines.
//! In the README and the start of the migration, `UPDATE=1` rewrites an outdated output that has no `...`.

use std::io::{Read, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::time::{Duration, Instant};

use pty_process::blocking::Pty;

use super::User;

const PROMPT: &str = "prompt>";

/// Width of output that fits into a rendered page.
const PAGE_COLUMNS: u16 = 100;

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
        let word = word.trim_end_matches('`');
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

fn path_of(file: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(file)
}

pub(super) fn read(file: &str) -> String {
    std::fs::read_to_string(path_of(file)).expect("the page exists")
}

/// Line of a shell that runs at a terminal in the user's home directory.
struct Session {
    pty: Arc<Pty>,
    output: Receiver<Vec<u8>>,
    child: std::process::Child,
    terminal: vt100::Parser,
    home: String,
    deadline: Instant,
}

impl Session {
    fn start(user: &User, line: &str) -> Self {
        Self::spawn(user, "sh", &["-c", &with_free_ports(line)])
    }

    /// Types the line at the prompt of a zsh without settings. With `-c`, zsh would parse it as a script.
    fn type_into_zsh(user: &User, line: &str) -> Self {
        let mut session = Self::spawn(user, "zsh", &["--no-rcs", "--interactive", "--single-command"]);
        session.answer(PROMPT, &format!("{}\r", with_free_ports(line)));
        session
    }

    fn spawn(user: &User, shell: &str, args: &[&str]) -> Self {
        let program = Path::new(env!("CARGO_BIN_EXE_kr")).parent().expect("the program is in a directory");
        let path = format!("{}:{}", program.display(), std::env::var("PATH").unwrap_or_default());
        let home = user.home.path().display().to_string();
        let (pty, pts) = crate::pty::open();
        pty.resize(pty_process::Size::new(150, 200)).unwrap();
        let shell = crate::pty::command(shell).args(args).current_dir(&home);
        let shell = shell
            .env_clear()
            .envs(super::environment(user.home.path()))
            .env("PATH", path)
            .env("TERM", "xterm")
            .env("PS1", PROMPT);
        let terminal = vt100::Parser::new(150.try_into().unwrap(), 200.try_into().unwrap(), 0);
        let deadline = Instant::now() + Duration::from_secs(120);
        let (child, pty) = (shell.spawn(pts).expect("a shell runs"), Arc::new(pty));
        Self { output: forward_output(Arc::clone(&pty)), pty, child, terminal, home, deadline }
    }

    /// Reads the next output. Returns false at its end.
    fn read(&mut self) -> bool {
        let left = self.deadline.saturating_duration_since(Instant::now());
        match self.output.recv_timeout(left) {
            Ok(bytes) if !left.is_zero() => self.terminal.process(&bytes),
            Err(RecvTimeoutError::Disconnected) => return false,
            _ => panic!("the command does not end:\n{}", self.text()),
        }
        true
    }

    fn text(&self) -> String {
        self.terminal.screen().contents().replace(&self.home, "~")
    }

    /// Types keys as soon as the terminal shows a text.
    fn answer(&mut self, shown: &str, keys: &str) {
        while !self.text().contains(shown) {
            assert!(self.read(), "{shown:?} did not appear:\n{}", self.text());
        }
        (&*self.pty).write_all(keys.as_bytes()).unwrap();
    }

    /// Returns the exit code and the output.
    fn finish(mut self) -> (Option<i32>, String) {
        while self.read() {}
        (self.child.wait().unwrap().code(), self.text())
    }
}

/// Avoids the default ports, which may be in use.
fn with_free_ports(line: &str) -> String {
    line.replace("kr dev up -d", "kr dev up -d --port 0")
}

/// Reads in a thread, so that an unexpected question cannot block the test. The end of the output is an error on Linux.
fn forward_output(pty: Arc<Pty>) -> Receiver<Vec<u8>> {
    let (sender, receiver) = mpsc::channel();
    std::thread::spawn(move || {
        let mut buffer = [0; 16_384];
        while let Ok(count @ 1..) = (&*pty).read(&mut buffer) {
            if sender.send(buffer[..count].to_vec()).is_err() {
                break;
            }
        }
    });
    receiver
}

/// Returns the lines of a page's blocks of shell commands.
fn shell_lines(page: &str) -> impl Iterator<Item = &str> {
    page.split("```sh\n").skip(1).filter_map(|rest| rest.split("```").next()).flat_map(str::lines)
}

#[test]
fn readme_and_then_the_guide_run_in_one_home_and_leave_nothing_behind() {
    let user = User::new();
    run_readme(&user, Session::start);
    run_guide(&user);
    let left = Session::start(&user, "kr context list -o name && kr dev list -o name").finish();
    assert_eq!(left, (Some(0), String::new()));
}

#[test]
#[ignore = "needs zsh"]
fn installed_zsh_runs_the_readme_interactively() {
    let user = User::new();
    let (code, output) = Session::type_into_zsh(&user, "kr dev list # comment").finish();
    assert_eq!(code, Some(2), "this shell must pass a comment on as arguments\n{output}");

    run_readme(&user, Session::type_into_zsh);
}

#[test]
fn examples_of_the_page_on_topics_run_in_order() {
    let (user, page) = (User::new(), read("docs/admin/topics.md"));
    assert!(shell_lines(&page).count() > 30);
    for line in shell_lines(&page) {
        let (code, output) = Session::start(&user, line).finish();
        assert_eq!(code, Some(0), "{line}\n{output}");
    }
}

#[test]
fn outputs_in_the_readme_and_the_start_of_the_migration_are_real() {
    for file in ["README.md", "docs/migrate/migration.md"] {
        let mut page = read(file);
        for (example, printed) in run_examples(&User::new(), &page, Session::start) {
            let Some(difference) = difference(&example.output, &printed) else { continue };
            let can_rewrite = std::env::var_os("UPDATE").is_some() && !is_excerpt(&example.output);
            assert!(can_rewrite, "{file}: {}\n{difference}", example.command);

            page = with_output(&page, &example.command, &printed);
            std::fs::write(path_of(file), &page).unwrap();
        }
    }
}

/// Returns the page with another output for a command.
fn with_output(page: &str, command: &str, printed: &str) -> String {
    let prompt = format!("\n$ {command}");
    let start = page.find(&format!("{prompt}\n")).expect("the page has the command") + prompt.len();
    let (before, rest) = page.split_at(start);
    let end = ["\n$ ", "\n```"].iter().filter_map(|next| rest.find(next)).min().expect("the block ends");

    let lines: Vec<&str> = std::iter::once(before).chain(printed.lines().map(str::trim_end)).collect();
    lines.join("\n") + &rest[end..]
}

/// Saves the blocks of YAML whose first line is a comment with the name of a file.
fn save_files(user: &User, page: &str) {
    for block in page.split("```yaml\n# ").skip(1).filter_map(|rest| rest.split("```").next()) {
        let (name, text) = block.split_once('\n').expect("the block has lines");
        std::fs::write(user.home.path().join(name), text).unwrap();
    }
}

/// Runs the examples of a page, and checks their exit codes. Returns each one with the text that it printed.
fn run_examples(user: &User, page: &str, start: fn(&User, &str) -> Session) -> Vec<(Example, String)> {
    save_files(user, page);
    let mut results = Vec::new();
    for example in examples(page) {
        let line = &example.command;
        let (code, printed) = if line == "kr tui" {
            let mut session = start(user, line);
            play_zombie_controller(&mut session);
            (session.finish().0, String::new())
        } else {
            start(user, &format!("stty cols {PAGE_COLUMNS}; {line}")).finish()
        };

        let finds_blockers = line.ends_with("--sample");
        assert_eq!(code, Some(if finds_blockers { 3 } else { 0 }), "{line}\n{printed}");
        results.push((example, printed));
    }
    assert!(!results.is_empty(), "the page has no examples");
    results
}

fn run_readme(user: &User, start: fn(&User, &str) -> Session) {
    let results = run_examples(user, &read("README.md"), start);
    assert!(results.iter().flat_map(|(_, printed)| printed.lines()).any(|line| line == "order-1"));

    let (_, completion) = Session::start(user, "bash -c '. ~/.bashrc; complete -p kr'").finish();
    assert!(completion.contains("-F _clap_complete_kr"), "{completion}");
}

/// Presses the keys that the README names, each after the effect of the one before.
fn play_zombie_controller(session: &mut Session) {
    let steps = [
        ("LIVE", "8"),
        ("zombie", "z"),
        ("enter:", "\r"),
        ("believe", "\r"),
        ("alone", "\r"),
        ("fetched", "\r"),
        ("existed", "q"),
    ];
    for (shown, keys) in steps {
        session.answer(shown, keys);
    }
}

fn run_guide(user: &User) {
    let page = read("docs/guide.md");
    save_files(user, &page);
    let examples = examples(&page);
    assert!(examples.len() > 4);
    let mut first_broker: Option<String> = None;
    for Example { command, output } in examples {
        let line = command.replace("127.0.0.1:9092", first_broker.as_deref().unwrap_or_default());
        let mut session = Session::start(user, &line);
        for (question, answer) in output.iter().filter_map(|line| line.strip_prefix("? ")?.split_once(" › "))
        {
            session.answer(question, &format!("{answer}\r"));
        }
        let (_, printed) = session.finish();
        if first_broker.is_none() {
            let servers = printed.lines().find_map(|line| line.strip_prefix("bootstrap "));
            first_broker = servers.and_then(|servers| servers.trim().split(',').next()).map(str::to_owned);
        }
        if let Some(difference) = difference(&output, &printed) {
            panic!("{command}\n{difference}");
        }
    }
}

/// Describes a line of the example that was not printed, or the printed lines that a complete example lacks.
fn difference(output: &[String], printed: &str) -> Option<String> {
    let mut left: Vec<String> = printed.lines().filter(|line| !line.is_empty()).map(masked).collect();
    for line in output.iter().filter(|line| *line != "...") {
        let Some(index) = left.iter().position(|printed| *printed == masked(line)) else {
            return Some(format!("shows  {line}\nbut prints\n{printed}"));
        };
        left.remove(index);
    }
    if is_excerpt(output) || left.is_empty() { None } else { Some(format!("does not show {left:?}")) }
}

fn is_excerpt(output: &[String]) -> bool {
    output.iter().any(|line| line == "...")
}

#[test]
fn masked_lines_keep_their_words() {
    assert_eq!(masked("orders-0   3,1  5.46 KiB"), masked("orders-12  2,3  7.1 KiB"));
    assert_eq!(masked("20261221-173612-2fc5"), masked("20261221-183956-afcf"));
    assert_ne!(masked("node 2 killed"), masked("node 2 running"));
}
