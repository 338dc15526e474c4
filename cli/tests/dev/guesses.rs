//! Runs the lines that `kr` suggests for wrong guesses, and checks their effect. `../data/hints.txt` has the examples, and
//! explains their form.

use std::io::{Read, Write};
use std::path::Path;
use std::process::{Command, Output, Stdio};

use kr_test_support::sample::sample;

use super::{User, lasting_port, text, words};

const EXAMPLES: &str = include_str!("../data/hints.txt");

/// Returns the arguments of `sh` for a command with `kr` on its path.
fn script(line: &str) -> [String; 3] {
    let programs = Path::new(env!("CARGO_BIN_EXE_kr")).parent().unwrap();
    let path = format!("{}:{}", programs.display(), std::env::var("PATH").unwrap());
    ["-c".to_owned(), format!("export PATH=\"$0\"; echo k:v | {{ {line}; }}"), path]
}

/// Runs a shell command in the home directory.
fn shell(user: &User, line: &str) -> Output {
    let home = user.home.path();
    Command::new("sh")
        .args(script(line))
        .current_dir(home)
        .env_clear()
        .envs(super::environment(home))
        .output()
        .unwrap()
}

/// Like [`shell`], with a terminal for standard error, at which Enter answers each question.
fn at_terminal(user: &User, line: &str) -> Output {
    let home = user.home.path();
    let (pty, pts) = crate::pty::open();
    let child = crate::pty::command("sh")
        .args(script(line))
        .current_dir(home)
        .env_clear()
        .envs(super::environment(home))
        .env("NO_COLOR", "1")
        .stdout(Stdio::piped())
        .spawn(pts)
        .unwrap();
    let waiting = std::thread::spawn(|| child.wait_with_output().unwrap());

    let mut stderr = Vec::new();
    for byte in std::io::BufReader::new(&pty).bytes().map_while(Result::ok) {
        stderr.push(byte);
        if stderr.ends_with(b"[y/N]") {
            (&pty).write_all(b"\r").unwrap();
        }
    }
    Output { stderr, ..waiting.join().unwrap() }
}

fn expect_text(printed: &[u8], wanted: &str) -> Result<(), String> {
    let printed = words(&text(printed)).join(" ");
    if printed.contains(wanted) { Ok(()) } else { Err(format!("{wanted:?} is not in: {printed}")) }
}

fn run_successfully(user: &User, line: &str) -> Result<Output, String> {
    let output = shell(user, line);
    if output.status.success() {
        Ok(output)
    } else {
        Err(format!("`{line}` fails: {}", text(&output.stderr)))
    }
}

fn check(user: &User, example: &str) -> Result<(), String> {
    if let Some(command) = example.strip_prefix("$ ") {
        return run_successfully(user, command).map(drop);
    }

    let (typed, expectation) = example.split_once(" => ").unwrap();
    let refusal = shell(user, &format!("kr {typed}"));
    let hints = text(&refusal.stderr);
    let suggested = hints.split_once("did you mean `").and_then(|(_, rest)| Some(rest.split_once('`')?.0));
    if refusal.status.code() != Some(2) {
        return Err(format!("it is not a usage error: {hints}"));
    }

    match (suggested, expectation.strip_prefix("advice: ")) {
        (None, Some(advice)) => expect_text(hints.as_bytes(), advice),
        (Some(suggested), None) => {
            let output = run_successfully(user, suggested)?;
            let outcome = match expectation.split_once(" => ") {
                Some((command, wanted)) => expect_text(&shell(user, command).stdout, wanted),
                None => expect_text(&output.stdout, expectation),
            };
            outcome.map_err(|why| format!("after `{suggested}`, {why}"))
        }
        _ => Err(format!("the hint is of another kind: {hints}")),
    }
}

/// Returns true if later examples may depend on this one: it prepares them, or has an effect that a command checks.
fn changes_state(example: &str) -> bool {
    example.starts_with("$ ") || example.matches(" => ").count() > 1
}

#[test]
fn suggested_lines_do_what_was_meant() {
    let user = User::new();
    let topics = "--topic orders:1 --topic spare:1 --topic plain:1 --topic avro:1 --topic small:1:2";
    let (port, registry_port) = (lasting_port(), lasting_port());
    user.done(&words(&format!("dev up -d --port {port} --schema-registry={registry_port} {topics}")));

    let examples = EXAMPLES.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    let sampled = sample("hints", 10, examples.clone().filter(|example| !changes_state(example)));
    let examples = examples.filter(|example| changes_state(example) || sampled.contains(example));

    let failed =
        examples.filter_map(|example| Some(format!("{example}\n    {}\n", check(&user, example).err()?)));
    let failed: String = failed.collect();
    assert!(failed.is_empty(), "{failed}");
}

#[test]
fn guess_is_not_run_even_at_a_terminal() {
    let user = User::new();
    for typed in ["topic purge orders", "rpk topic delete orders", "kcat -C -t orders"] {
        let output = at_terminal(&user, &format!("kr {typed}"));
        let said = text(&output.stderr);
        assert!(output.status.code() == Some(2) && said.contains("hint: "), "{typed}: {said}");
    }
}

#[test]
fn config_option_takes_a_pair_or_a_file() {
    let user = User::new();
    user.done(&words("dev up -d -n 1 --port 0"));
    let create = "cp ~/.config/kr/config.toml a=b; \
        kr topic create t -c dev --config a=b --config segment.ms=7777777 --config=cleanup.policy=compact";
    let configs = run_successfully(&user, &format!("{create} && kr topic config get t")).unwrap().stdout;
    expect_text(&configs, "7777777").and(expect_text(&configs, "compact")).unwrap();

    let offered =
        shell(&user, "KR_COMPLETE=fish kr -- kr topic create t --config segment.ms=1 --config retention.m")
            .stdout;
    expect_text(&offered, "retention.ms=").unwrap();
}

#[test]
fn manual_is_formatted_only_for_a_terminal() {
    let user = User::new();
    expect_text(&shell(&user, "kr man consume").stdout, ".SH").unwrap();
    let shown = text(&at_terminal(&user, "MANPAGER=cat kr man consume >&2").stderr);
    assert!(!shown.is_empty() && !shown.contains(".SH"), "{shown}");
}
