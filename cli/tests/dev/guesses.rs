//! Runs the lines that hints suggest for the commands of other tools, and checks their effect. `../data/hints.txt` has the
//! examples, and explains their form.

use std::path::Path;
use std::process::{Command, Output};

use kr_test_support::sample::sample;

use super::{User, lasting_port, text, words};

const EXAMPLES: &str = include_str!("../data/hints.txt");

/// Runs a shell command in the home directory, with `kr` on its path.
fn shell(user: &User, line: &str) -> Output {
    let programs = Path::new(env!("CARGO_BIN_EXE_kr")).parent().unwrap();
    let path = format!("{}:{}", programs.display(), std::env::var("PATH").unwrap());
    let mut shell = Command::new("sh");
    shell.args(["-c", &format!("echo k:v | {{ {line}; }}")]).current_dir(user.home.path());
    shell.env_clear().envs(super::environment(user.home.path())).env("PATH", path).output().unwrap()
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
    user.done(&words(&format!("dev up -d --port {} --schema-registry=0 {topics}", lasting_port())));

    let examples = EXAMPLES.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    let sampled = sample("hints", 10, examples.clone().filter(|example| !changes_state(example)));
    let examples = examples.filter(|example| changes_state(example) || sampled.contains(example));

    let failed =
        examples.filter_map(|example| Some(format!("{example}\n    {}\n", check(&user, example).err()?)));
    let failed: String = failed.collect();
    assert!(failed.is_empty(), "{failed}");
}
