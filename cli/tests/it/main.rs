//! Tests of complete commands with a clean environment and fake brokers: output and exit code.

mod acls;
mod apply_reads;
mod can_stop;
mod changes;
mod config;
mod connect;
mod consume_produce;
mod context_effects;
mod contexts;
mod contract;
mod conventions;
mod declarations;
mod diagnosis;
mod diff;
mod disk_space;
mod everyday;
mod examples;
mod files;
mod generated;
mod group_changes;
mod group_protocols;
mod group_reset_readers;
mod groups;
mod hostile;
mod interrupts;
mod late_groups;
mod metrics;
mod migrate;
mod migrate_compose;
mod migrate_copy;
mod migrate_files;
mod migrate_folder;
mod migrate_readiness;
mod migrate_sample;
mod migrate_script;
mod migrate_settings;
mod migrate_status;
#[cfg(unix)]
mod migrate_upgrade;
mod migrate_verdict;
mod moving_partitions;
mod one_diagnosis;
mod operations;
mod output;
mod parity;
mod partial_rights;
mod partitions;
mod printed_commands;
mod process;
mod pty;
mod reassignments;
mod result_files;
mod schema_commands;
mod schemas;
mod screen;
mod scripts;
mod share;
mod streams_groups;
mod terminal;
mod topic_changes;
mod topics;
mod tunnels;
mod typing;
mod unconfirmed;
mod usage;
mod vocabulary;
mod waiting;
mod watch;
mod whole_lines;

use std::collections::VecDeque;
use std::io::{Cursor, Write};
use std::sync::{Arc, Mutex};

use kr::process::ask::AnswerSource;
use kr::process::io::Screen;
use kr::{Environment, Io};
use kr_test_support::fake::FakeCluster;
use kr_test_support::journal::with_last_id;
use kr_test_support::{clock, machine};

/// Result of a command.
struct Ran {
    code: u8,
    stdout: String,
    stderr: String,
}

impl Ran {
    /// Returns exit code, standard output and standard error as one text.
    fn page(&self) -> String {
        let Self { code, stdout, stderr } = self;
        let mut page = format!("[exit {code}]\n{stdout}");
        if !stderr.is_empty() {
            page.push_str(&format!("[stderr]\n{stderr}"));
        }
        page
    }
}

/// Environment of a command.
struct Setting {
    stdin: Vec<u8>,
    is_terminal: bool,
    environment: Vec<(String, String)>,
    stdout: Option<Box<dyn Write + Send>>,
    /// Runs while a confirmation is open, which is then given.
    meanwhile: Option<Box<dyn FnOnce() + Send>>,
}

impl Setting {
    fn clean() -> Self {
        Self { stdin: Vec::new(), is_terminal: false, environment: Vec::new(), stdout: None, meanwhile: None }
    }

    /// A terminal whose user confirms the change, but only after something else has happened.
    fn confirming_after(meanwhile: impl FnOnce() + Send + 'static) -> Self {
        Self { is_terminal: true, meanwhile: Some(Box::new(meanwhile)), ..Self::clean() }
    }
}

#[derive(Clone, Default)]
struct Buffer(Arc<Mutex<Vec<u8>>>);

impl Buffer {
    fn text(&self) -> String {
        String::from_utf8_lossy(&self.0.lock().unwrap()).into_owned()
    }
}

impl Write for Buffer {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.0.lock().unwrap().extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

/// Answers questions with prepared lines.
struct Answers {
    lines: VecDeque<String>,
    meanwhile: Option<Box<dyn FnOnce() + Send>>,
}

impl Answers {
    fn confirm(&mut self, expected: &str) -> bool {
        match self.meanwhile.take() {
            Some(meanwhile) => {
                meanwhile();
                true
            }
            None => self.lines.pop_front().is_some_and(|answer| answer.trim() == expected),
        }
    }
}

impl AnswerSource for Answers {
    fn agree(&mut self, _question: &str) -> std::io::Result<bool> {
        Ok(self.confirm("yes"))
    }

    fn confirm_name(&mut self, name: &str) -> std::io::Result<bool> {
        Ok(self.confirm(name))
    }

    fn secret(&mut self, _question: &str) -> std::io::Result<String> {
        Ok(self.lines.pop_front().unwrap_or_default())
    }

    /// Simulates an editor. The answer has the form `OLD -> NEW`. Without an answer, nothing is saved.
    fn edit(&mut self, text: &str, _extension: &str) -> std::io::Result<Option<String>> {
        let answer = self.lines.pop_front();
        let change = answer.as_deref().and_then(|answer| answer.split_once(" -> "));
        Ok(change.map(|(old, new)| text.replace(old, new)))
    }
}

fn run_in(setting: Setting, args: &[&str]) -> Ran {
    let (stdout, stderr) = (Buffer::default(), Buffer::default());
    let lines = String::from_utf8_lossy(&setting.stdin).lines().map(str::to_owned).collect();
    let io = Io {
        ask: Box::new(Answers { lines, meanwhile: setting.meanwhile }),
        stdin: Some(Box::new(Cursor::new(setting.stdin))),
        stdout: setting.stdout.unwrap_or_else(|| Box::new(stdout.clone())),
        stderr: Box::new(stderr.clone()),
        stdin_is_terminal: setting.is_terminal,
        stdout_is_terminal: setting.is_terminal,
        stderr_is_terminal: setting.is_terminal,
        measure: || Some(Screen { rows: 40, columns: 120 }),
    };
    let environment = Environment::of(setting.environment).with_runtime(clock::runtime);
    let words = with_last_id(&[&["kr"], args].concat(), environment.journal_file().as_deref());
    machine::raise_file_limit();
    let exit = kr::run(words.into_iter().map(Into::into), environment, io);
    schemas::assert_matches_schema(&stdout.text(), args);
    Ran { code: exit.0, stdout: stdout.text(), stderr: stderr.text() }
}

/// Runs `kr` without a cluster.
fn kr(args: &[&str]) -> Ran {
    run_in(Setting::clean(), args)
}

/// Runs `kr` against a cluster in this environment.
fn kr_with(cluster: &FakeCluster, setting: Setting, args: &[&str]) -> Ran {
    let bootstrap = cluster.bootstrap();
    let mut environment = setting.environment;
    environment.push(("KR_BOOTSTRAP_SERVERS".to_owned(), bootstrap.join(",")));
    let ran = run_in(Setting { environment, ..setting }, args);
    let named = |text: String| {
        (1..)
            .zip(&bootstrap)
            .fold(text, |text, (node, address)| text.replace(address, &format!("broker-{node}")))
    };
    Ran { stdout: named(ran.stdout), stderr: named(ran.stderr), ..ran }
}

/// Runs `kr` against a cluster.
fn kr_on(cluster: &FakeCluster, args: &[&str]) -> Ran {
    kr_with(cluster, Setting::clean(), args)
}

/// Returns true if a page has this word, such as the id of a finding. The random name of a temporary directory on the
/// page may contain any short text, but is a longer word.
fn has_word(page: &str, word: &str) -> bool {
    page.split(|character: char| !character.is_alphanumeric()).any(|found| found == word)
}
