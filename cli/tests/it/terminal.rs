//! Tests of `kr tui` in a terminal: however it ends, the terminal must be restored.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Stdio;

use kr_test_support::fake::FakeCluster;
use kr_wire::api::ApiKey;
use rustix::process::{Pid, Signal, kill_process};

use crate::pty::{Terminal, trimmed};

impl Terminal {
    /// Starts `kr tui` with a cluster and waits until the cluster is displayed.
    fn tui(cluster: &FakeCluster, environment: &[(&str, &str)]) -> Self {
        let terminal = Self::start(
            env!("CARGO_BIN_EXE_kr"),
            &arguments(cluster).each_ref().map(|arg| &**arg),
            environment,
        );
        terminal.wait("the cluster", |output| output.screen.screen().contents().contains("LIVE"));
        terminal
    }
}

fn arguments(cluster: &FakeCluster) -> [String; 4] {
    ["-b".to_owned(), cluster.bootstrap().join(","), "tui".to_owned(), "--ascii".to_owned()]
}

fn cluster() -> FakeCluster {
    let cluster = FakeCluster::start(1);
    cluster.state().add_topic("orders", 3);
    cluster
}

#[test]
#[should_panic(expected = "left == right")]
fn terminal_left_in_raw_mode_does_not_count_as_restored() {
    let mut terminal = Terminal::start("stty", &["raw"], &[]);
    terminal.end();

    terminal.assert_restored();
}

#[test]
fn quitting_restores_the_terminal() {
    let cluster = cluster();
    let mut terminal = Terminal::tui(&cluster, &[]);
    assert!(terminal.is_raw());
    terminal.write("5");
    terminal.wait_text("Partitions: 3");
    terminal.write("q");
    assert!(terminal.end().success());
    terminal.assert_restored();
}

#[test]
fn signals_end_the_program_and_restore_the_terminal() {
    let cluster = cluster();
    for signal in [Signal::TERM, Signal::HUP, Signal::INT] {
        let mut terminal = Terminal::tui(&cluster, &[]);
        terminal.signal(signal);
        assert!(terminal.end().success(), "{signal:?}");
        terminal.assert_restored();
    }
}

#[test]
fn panic_in_any_thread_ends_the_program_with_a_readable_message() {
    let cluster = cluster();
    for component in ["renderer", "core"] {
        let arguments = arguments(&cluster);
        let arguments = arguments.each_ref().map(|arg| &**arg);
        let mut terminal =
            Terminal::start(env!("CARGO_BIN_EXE_kr"), &arguments, &[("KR_TUI_PANIC", component)]);
        assert_eq!(terminal.end().code(), Some(101));
        terminal.assert_restored();
        terminal.wait_text(&format!("a panic was wanted in the {component}"));
    }
}

#[test]
fn frequent_resizing_ends_with_the_correct_size() {
    let cluster = cluster();
    let mut terminal = Terminal::tui(&cluster, &[]);
    for step in 0..300_u16 {
        // Some sizes are too small for any content.
        terminal.resize(1 + step * 7 % 60, 1 + step * 13 % 200);
    }
    terminal.resize(40, 120);
    terminal.wait("the last size", |output| {
        let rows: Vec<String> = output.screen.screen().rows(0, 120).collect();
        rows[39].contains("q quit") && rows[38].contains("$ kr") && rows[0].contains("LIVE")
    });
    terminal.write("q");
    assert!(terminal.end().success());
    terminal.assert_restored();
}

#[test]
fn key_and_resize_that_arrive_together_are_both_handled() {
    let cluster = cluster();
    let terminal = Terminal::tui(&cluster, &[]);
    // The two must meet within microseconds, so one try would prove little.
    for round in 0..100_u16 {
        let rows = 24 + round % 2;
        let (key, text) = if round % 2 == 0 { ("5", "Partitions: 3") } else { ("4", "Topics: 1") };
        terminal.resize(rows, 100);
        terminal.write(key);
        terminal.wait(text, |output| {
            let screen = output.screen.screen().contents();
            screen.contains(text)
                && screen.lines().nth(usize::from(rows) - 1).is_some_and(|last| last.contains("q quit"))
        });
    }
}

#[test]
fn key_after_a_long_paste_is_handled() {
    let cluster = cluster();
    let text = "x".repeat(3000);
    // Some terminals do not mark the start and the end of a paste.
    for paste in
        [format!("\x1b[200~{text}\x1b[201~"), format!("\x1b[200~{}\x1b[201~", text.repeat(100)), text]
    {
        let mut terminal = Terminal::tui(&cluster, &[]);
        terminal.write(&format!("4/{paste}\rq"));
        assert!(terminal.end().success());
    }
}

/// Keys that fill in the form for a new topic and submit it.
fn create_topic_keys(name: &str) -> String {
    format!("n{name}\r")
}

/// Checks that the dialog for a new topic is still asking, and that one `y` then creates the topic.
fn assert_waits_for_y(terminal: &Terminal, cluster: &FakeCluster, topic: &str) {
    terminal.wait_text("y sends it");
    // All earlier keys have been handled once tab has returned to the form. After a confirmation, it does nothing.
    terminal.write("\t");
    terminal.wait("the form", |output| {
        output.frames.last().is_some_and(|frame| frame.contains("Create a topic"))
    });
    assert!(!cluster.state().topics.contains_key(topic));

    terminal.write("\r");
    terminal.wait_text("y sends it");
    terminal.write("y");
    terminal.wait_text("Done");
    assert!(cluster.state().topics.contains_key(topic));
}

#[test]
fn paste_that_opens_a_dialog_does_not_confirm_it() {
    let cluster = cluster();
    // The long paste exceeds the buffer of the terminal and the queue of the program.
    for (topic, rest) in [("short", "y".to_owned()), ("long", "y\x7f".repeat(5_000))] {
        let terminal = Terminal::tui(&cluster, &[]);

        terminal.write(&(create_topic_keys(topic) + &rest));

        assert_waits_for_y(&terminal, &cluster, topic);
    }
}

#[test]
fn paste_does_not_confirm_an_open_dialog() {
    let cluster = cluster();
    for (topic, paste) in [("marked", "\x1b[200~y\x1b[201~"), ("plain", "yesterday\r")] {
        let terminal = Terminal::tui(&cluster, &[]);
        terminal.write(&create_topic_keys(topic));
        terminal.wait_text("y sends it");

        terminal.write(paste);

        assert_waits_for_y(&terminal, &cluster, topic);
    }
}

#[test]
fn key_that_was_typed_while_the_tui_was_suspended_does_not_confirm() {
    let cluster = cluster();
    let shell = Terminal::start("sh", &["-i"], &[("PS1", "ready> ")]);
    shell.wait_prompt();
    let command = format!("{} {}", env!("CARGO_BIN_EXE_kr"), arguments(&cluster).join(" "));
    shell.write(&format!("sh -c 'echo $$ >pid; exec {command}'\n"));
    shell.wait_text("LIVE");
    shell.write(&create_topic_keys("paused"));
    shell.wait_text("y sends it");

    // A dialog does not take ctrl-z.
    let pid = std::fs::read_to_string(shell.home.path().join("pid")).unwrap();
    kill_process(Pid::from_raw(pid.trim().parse().unwrap()).unwrap(), Signal::TSTP).unwrap();
    shell.wait_prompt();
    shell.write("fg\ny");

    assert_waits_for_y(&shell, &cluster, "paused");
}

#[test]
fn hidden_prompt_reads_all_of_a_long_password() {
    let cluster = super::acls::cluster_with(&[50, 51]);
    let arguments = ["-b", &cluster.bootstrap()[0], "user", "set", "ann", "--yes"];
    let start = "p".repeat(5000);
    for (repeated, is_different) in [("1", false), ("2", true)] {
        let mut terminal = Terminal::start(env!("CARGO_BIN_EXE_kr"), &arguments, &[]);
        terminal.wait_text("password of ann");
        terminal.write(&format!("{start}1\r"));
        terminal.wait_text("repeat the password");
        terminal.write(&format!("{start}{repeated}\r"));

        let is_refused = terminal.end().code() == Some(6);
        assert_eq!(is_refused, is_different);
    }
}

#[test]
fn ctrl_z_restores_the_terminal_and_fg_resumes_the_program() {
    let cluster = cluster();
    let mut shell = Terminal::start("sh", &["-i"], &[("PS1", "ready> ")]);
    shell.wait_prompt();
    let line = format!("{} {}\n", env!("CARGO_BIN_EXE_kr"), arguments(&cluster).join(" "));
    shell.write(&line);
    shell.wait_text("LIVE");
    assert!(shell.is_raw());
    shell.write("\x1a");
    shell.wait_prompt();
    shell.write("stty -a | tr ' ' '\\n' | grep -x -e icanon -e echo | sort | tr '\\n' ' '\n");
    shell.wait_text("echo icanon");
    shell.write("fg\n");
    shell.wait("the screen", |output| {
        output.screen.screen().alternate_screen() && output.screen.screen().contents().contains("LIVE")
    });
    shell.write("4");
    shell.wait_text("Topics: 1");
    shell.write("q");
    shell.wait_prompt();
    shell.write("exit\n");
    shell.end();
    shell.assert_restored();
}

#[test]
fn no_colours_are_written_if_disabled() {
    let cluster = cluster();
    for environment in [("NO_COLOR", "1"), ("TERM", "dumb")] {
        let mut terminal = Terminal::tui(&cluster, &[environment]);
        terminal.write("5");
        terminal.wait_text("Partitions: 3");
        terminal.write("q");
        terminal.end();
        terminal.assert_restored();
        let output = terminal.output.0.lock().unwrap();
        let text = String::from_utf8_lossy(&output.bytes);
        assert!(!text.contains("\x1b[;m"), "{environment:?}");
        for sequence in text.split("\x1b[").skip(1) {
            let Some((numbers, _)) = sequence.split_once('m') else { continue };
            let numbers = numbers.split(';').map(str::parse::<u16>).collect::<Result<Vec<_>, _>>();
            let is_coloured = |number: &u16| matches!(number, 30..=38 | 40..=48 | 90..=107);
            let numbers = numbers.unwrap_or_default();
            assert!(!numbers.iter().any(is_coloured), "{environment:?}: {numbers:?}");
        }
        assert!(text.contains("\x1b[7m"), "the header is still shown in reverse video");
    }
}

#[test]
fn light_background_selects_the_light_theme_unless_one_is_named() {
    const QUERY: &str = "\x1b]11;?";
    /// Colour of titles in the light palette.
    const LIGHT_TITLE: &str = "38;5;18";

    let cluster = cluster();
    for (theme, color, is_light) in
        [(None, "ff/ff/ff", true), (None, "00/00/00", false), (Some("dark"), "ff/ff/ff", false)]
    {
        let arguments = arguments(&cluster);
        let mut words: Vec<&str> = arguments.iter().map(String::as_str).collect();
        words.extend(theme.iter().flat_map(|theme| ["--theme", theme]));
        let terminal = Terminal::start(env!("CARGO_BIN_EXE_kr"), &words, &[]);
        let has_written =
            |text: &str| String::from_utf8_lossy(&terminal.output.0.lock().unwrap().bytes).contains(text);

        // The TUI works before the reply, whose characters would otherwise be keys.
        terminal.wait_text("LIVE");
        assert_eq!(has_written(QUERY), theme.is_none());
        terminal.write("5");
        terminal.wait_text("Partitions: 3");
        if theme.is_none() {
            terminal.write(&format!("\x1b]11;rgb:{color}\x1b\\"));
        }
        terminal.write("-");
        terminal.wait_text("Active controller");

        assert_eq!(has_written(LIGHT_TITLE), is_light, "{theme:?} {color}");
    }
}

#[test]
fn pipe_is_rejected_with_alternatives() {
    let (pty, pts) = crate::pty::open();
    let home = tempfile::tempdir().unwrap();
    let command =
        crate::pty::command(env!("CARGO_BIN_EXE_kr")).arg("tui").env_clear().env("HOME", home.path());
    let child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn(pts).unwrap();
    let output = child.wait_with_output().unwrap();
    let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
    assert_eq!((output.status.code(), output.stdout.len()), (Some(2), 0));
    assert!(stderr.contains("needs a terminal") && stderr.contains("kr watch"), "{stderr}");
    drop(pty);
}

/// Runs `kr` with this home directory.
fn kr(home: &Path, args: &[&str]) -> String {
    let mut command = std::process::Command::new(env!("CARGO_BIN_EXE_kr"));
    command
        .args(args)
        .env_clear()
        .env("HOME", home)
        .env("PATH", std::env::var_os("PATH").unwrap_or_default());
    let output = command.stdin(Stdio::null()).output().expect("kr runs");
    assert!(output.status.success(), "kr {args:?}: {output:?}");
    String::from_utf8(output.stdout).expect("the output is UTF-8")
}

/// Development cluster that ends with the test.
struct DevCluster(std::path::PathBuf);

impl Drop for DevCluster {
    fn drop(&mut self) {
        kr(&self.0, &["dev", "down", "--all"]);
    }
}

#[test]
fn recording_contains_the_frames_that_were_displayed() {
    let home = tempfile::tempdir().unwrap();
    kr(home.path(), &["dev", "up", "-d", "--port", "0", "--topic", "orders:3:3"]);
    let mut terminal = Terminal::start_at(home, env!("CARGO_BIN_EXE_kr"), &["tui", "--ascii"], &[]);
    // Declared after the terminal, which owns the home directory, so that the cluster is stopped before the directory
    // is removed.
    let _cluster = DevCluster(terminal.home.path().to_owned());
    terminal.wait_text("LIVE");
    // Events from before the start show that the screen follows the metadata log.
    terminal.write("7");
    terminal.wait_text("UNFENCE");
    terminal.write("5");
    terminal.wait_text("orders");
    kr(terminal.home.path(), &["dev", "kill", "2"]);
    terminal.wait_text("under-replicated !");
    terminal.write("7");
    terminal.wait_text(" FENCE");
    let count = terminal.output.0.lock().unwrap().frames.len();
    terminal.wait("more frames", |output| output.frames.len() >= count + 10);
    terminal.write("q");
    assert!(terminal.end().success());
    terminal.assert_restored();
    let home = terminal.home.path();
    let mut files = std::fs::read_dir(home.join(".local/state/kr/recordings")).unwrap();
    let file = files.next().expect("a recording exists").unwrap().path();
    let page = home.join("page.txt");
    let (file, to) = (file.to_str().unwrap(), page.to_str().unwrap());
    let frames = terminal.output.0.lock().unwrap().frames.clone();
    // Several messages may arrive between two frames, so some moments were never displayed.
    let replayed = (0..300).map(|step| {
        kr(
            home,
            &["tui", "--replay", file, "--at", &format!("-{}ms", step * 100), "--ascii", "--export", to],
        );
        trimmed(&std::fs::read_to_string(&page).unwrap())
    });
    let mut same = BTreeSet::new();
    let found = replayed.filter(|frame| frames.contains(frame) && same.insert(frame.clone())).take(3).count();
    assert_eq!(found, 3, "only these replayed pages were on the screen: {same:#?}");
}

#[test]
fn ctx_switches_cluster_rules_and_recording_and_survives_a_broken_context() {
    let (first, second, home) = (cluster(), FakeCluster::start(1), tempfile::tempdir().unwrap());
    second.state().add_topic("invoices", 1);
    let config = format!(
        "[contexts.prod]\nbootstrap_servers = \"{}\"\nprotected = [\"*\"]\nread_only = true\n\
         [contexts.broken]\nbootstrap_servers = \"{0}\"\nproperties = {{ \"sasl.password\" = \"env:UNSET\" }}\n",
        second.bootstrap()[0]
    );
    std::fs::create_dir_all(home.path().join(".config/kr")).unwrap();
    std::fs::write(home.path().join(".config/kr/config.toml"), config).unwrap();
    let arguments = arguments(&first);
    let mut terminal =
        Terminal::start_at(home, env!("CARGO_BIN_EXE_kr"), &arguments.each_ref().map(|arg| &**arg), &[]);
    terminal.wait_text("LIVE");
    terminal.write("4:ctx broken\r");
    terminal.wait_text("$UNSET is not set");
    terminal.wait_text("orders");
    terminal.write("prod\r");
    terminal.wait_text("PROTECTED");
    terminal.write("4");
    terminal.wait_text("invoices");
    terminal.wait_text("$ kr -c prod topic list");
    assert!(!terminal.output.0.lock().unwrap().screen.screen().contents().contains("orders"));
    terminal.write("!");
    terminal.wait_text("opened read-only");
    terminal.write("\x03");
    assert!(terminal.end().success());
    let recordings = recorded_messages(terminal.home.path());
    let topics = |text: &String| (text.contains("orders"), text.contains("invoices"));
    assert_eq!(recordings.iter().map(topics).collect::<BTreeSet<_>>(), [(true, false), (false, true)].into());
}

#[test]
fn ctx_returns_to_the_first_context_only_while_its_rules_are_the_same() {
    let (first, second, home) = (cluster(), FakeCluster::start(1), tempfile::tempdir().unwrap());
    let config = format!(
        "[contexts.other]\nbootstrap_servers = \"{}\"\n[contexts.mine]\nbootstrap_servers = \"{}\"\n",
        second.bootstrap()[0],
        first.bootstrap()[0]
    );
    let file = home.path().join(".config/kr/config.toml");
    std::fs::create_dir_all(home.path().join(".config/kr")).unwrap();
    std::fs::write(&file, &config).unwrap();
    let terminal = Terminal::start_at(home, env!("CARGO_BIN_EXE_kr"), &["tui", "-c", "mine"], &[]);
    terminal.wait_text("LIVE");
    for name in ["other", "mine", "other"] {
        terminal.write(&format!(":ctx {name}\r"));
        terminal.wait_text(&format!("$ kr -c {name} "));
    }

    std::fs::write(&file, config + "read_only = true\n").unwrap();
    terminal.write(":ctx mine\r");

    terminal.wait_text("has changed");
}

#[test]
fn rule_that_a_context_gets_while_its_dialog_is_open_stops_the_change() {
    let (cluster, home) = (cluster(), tempfile::tempdir().unwrap());
    let config = format!("[contexts.mine]\nbootstrap_servers = \"{}\"\n", cluster.bootstrap()[0]);
    let file = home.path().join(".config/kr/config.toml");
    std::fs::create_dir_all(home.path().join(".config/kr")).unwrap();
    std::fs::write(&file, &config).unwrap();
    let terminal = Terminal::start_at(home, env!("CARGO_BIN_EXE_kr"), &["tui", "-c", "mine"], &[]);
    terminal.wait_text("LIVE");
    terminal.write("4");
    terminal.wait_text("orders");
    terminal.write(&create_topic_keys("late"));
    terminal.wait_text("y sends it");

    std::fs::write(&file, config + "read_only = true\n").unwrap();
    terminal.write("y");

    terminal.wait_text("read-only");
    assert!(!cluster.state().topics.contains_key("late"));
}

#[test]
fn ctx_does_not_send_the_credentials_in_variables_to_another_cluster() {
    let (first, second, home) = (cluster(), FakeCluster::start(1), tempfile::tempdir().unwrap());
    let config = format!("[contexts.other]\nbootstrap_servers = \"{}\"\n", second.bootstrap()[0]);
    std::fs::create_dir_all(home.path().join(".config/kr")).unwrap();
    std::fs::write(home.path().join(".config/kr/config.toml"), config).unwrap();
    let login = [
        ("KR_SECURITY_PROTOCOL", "SASL_PLAINTEXT"),
        ("KR_SASL_MECHANISM", "PLAIN"),
        ("KR_SASL_USERNAME", "ops"),
        ("KR_SASL_PASSWORD", "of-the-first"),
    ];
    let arguments = ["tui", "-b", &first.bootstrap()[0]];
    let terminal = Terminal::start_at(home, env!("CARGO_BIN_EXE_kr"), &arguments, &login);
    terminal.wait_text("SASL");

    terminal.write(":ctx other\r");

    // The fake cluster has no SASL, so it answers only a client without these credentials.
    terminal.wait_text("$ kr -c other ");
    assert_eq!(second.count(ApiKey::SaslHandshake as i16), 0);
}

#[test]
fn recording_contains_neither_records_nor_the_text_of_a_search() {
    let cluster = cluster();
    let batch = kr_test_support::fake::batch(&["pin-4711"], kr_wire::compression::Codec::None);
    cluster.state().partition("orders", 0).append(&batch).unwrap();
    let mut terminal = Terminal::tui(&cluster, &[]);
    terminal.write("4");
    terminal.wait_text("orders");
    terminal.write("r/\x1b[200~pin-\x1b[201~7\x7f\r");
    terminal.wait_text("1 match in");
    terminal.write("\r");
    terminal.wait_text("Value: text");
    // Neither of these has an input to go to.
    terminal.write("\x1b[200~pin-\x1b[201~/7\rq");
    assert!(terminal.end().success());
    let [recorded] = &recorded_messages(terminal.home.path())[..] else {
        panic!("one recording is expected")
    };
    assert!(recorded.contains("Char('/')") && !recorded.contains("pin-") && !recorded.contains("Char('7')"));
}

/// Returns the messages of each recording as text.
fn recorded_messages(home: &Path) -> Vec<String> {
    let text = |file: std::io::Result<std::fs::DirEntry>| {
        let buffer = kr_monitor::recording::read(&file.unwrap().path()).unwrap().buffer;
        let mut head = buffer.head();
        std::iter::from_fn(|| head.read(&buffer).unwrap()).map(|(_, msg)| format!("{msg:?}\n")).collect()
    };
    std::fs::read_dir(home.join(".local/state/kr/recordings")).unwrap().map(text).collect()
}

#[test]
fn screen_and_watch_give_the_hints_of_commands_for_a_failed_connection() {
    let address = kr_test_support::machine::CLOSED_ADDRESS.to_string();
    for command in ["pulse", "watch", "tui"] {
        let terminal = Terminal::start(env!("CARGO_BIN_EXE_kr"), &[command, "-b", &address], &[]);
        terminal.wait_text("hint: the address was set by");
    }
}

#[test]
fn screen_is_drawn_in_a_terminal_without_a_size() {
    let cluster = cluster();
    let script = format!("stty rows 0 cols 0; exec \"$0\" {}", arguments(&cluster).join(" "));

    Terminal::start("sh", &["-c", &script, env!("CARGO_BIN_EXE_kr")], &[]).wait_text("LIVE");
}

#[test]
fn interrupt_at_a_password_restores_the_echo() {
    let cluster = super::acls::cluster_with(&[50, 51]);
    let script = format!(
        "trap : INT; \"$0\" -b {} user set ann --yes; echo exit $?; read line",
        cluster.bootstrap()[0]
    );
    let terminal = Terminal::start("sh", &["-c", &script, env!("CARGO_BIN_EXE_kr")], &[]);
    terminal.wait_text("password");

    terminal.write("hunter2\x03");
    terminal.wait_text("exit 130");

    terminal.write("visible");
    terminal.wait("only the later input", |output| {
        let screen = output.screen.screen().contents();
        screen.contains("visible") && !screen.contains("hunter2")
    });
}
