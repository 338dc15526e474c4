//! Systemd units, as the scripts of a migration read them. They find the settings that a model of systemd's syntax finds.
//!
//! The parser is a shell script, so only the coverage of the model guides the fuzzer.

#![no_main]

use std::process::Command;

const PARSER: &str = include_str!("../../../migrate/src/runbook/shell/units.sh");
const CALLS: &str = r#"
suffix() { :; }
unit_values "$1" ExecStart
{ unit_program "$1"; unit_overrides "$1"; unit_settings "$1"; unit_values "$1" ExecStop | host_wide_stops broker-1; } >/dev/null
"#;
const BLANKS: [char; 2] = [' ', '\t'];

libfuzzer_sys::fuzz_target!(|input: &[u8]| kr_fuzz::check_within(1 << 20, input, check));

fn check(input: &[u8]) {
    // A variable of a shell ends without a line break, and cannot hold a NUL.
    let unit = String::from_utf8_lossy(input).replace('\0', "");
    let unit = unit.trim_end_matches('\n');
    assert_eq!(
        settings(run(r#"unit_lines "$1""#, unit).lines()),
        settings(joined_lines(unit).iter().map(String::as_str))
    );

    // These start dozens of processes, so only a sample gets them.
    if unit.len().is_multiple_of(16) {
        assert_eq!(Vec::from_iter(run(CALLS, unit).lines().map(words)), start_commands(unit));
    }
}

fn run(calls: &str, unit: &str) -> String {
    let output = Command::new("sh")
        .args(["-uc", &format!("{PARSER}{calls}"), "sh", unit])
        .output()
        .expect("sh is installed");
    assert!(output.status.success() && output.stderr.is_empty(), "{output:?}");
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// Returns the words of each key and value.
fn settings<'a>(lines: impl Iterator<Item = &'a str>) -> Vec<[Vec<String>; 2]> {
    lines.filter_map(|line| line.split_once('=')).map(|(key, value)| [key, value].map(words)).collect()
}

fn start_commands(unit: &str) -> Vec<Vec<String>> {
    let mut commands = Vec::new();
    for [key, value] in settings(joined_lines(unit).iter().map(String::as_str)) {
        if key == ["ExecStart"] {
            if value.is_empty() { commands.clear() } else { commands.push(value) }
        }
    }
    commands
}

/// Drops comments, and joins each line that ends with an unescaped backslash to the next.
fn joined_lines(unit: &str) -> Vec<String> {
    let (mut lines, mut current) = (Vec::new(), String::new());
    for line in unit.replace("\r\n", "\n").split(['\r', '\n']) {
        if line.trim_start_matches(BLANKS).starts_with(['#', ';']) {
            continue;
        }
        current += line;
        if line.chars().rev().take_while(|c| *c == '\\').count() % 2 == 1 {
            current.pop();
            current.push(' ');
        } else {
            lines.push(std::mem::take(&mut current));
        }
    }
    lines.push(current);
    lines
}

fn words(text: &str) -> Vec<String> {
    text.split(BLANKS).filter(|word| !word.is_empty()).map(str::to_owned).collect()
}
