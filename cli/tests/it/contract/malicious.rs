//! Tests with a malicious cluster. Whatever it responds, every command must end soon and within its memory limit, and
//! no text from the cluster may affect the terminal.
//!
//! The first responses are valid, so that each command sends its own requests. The tests of the client cover an invalid
//! first response and passwords that require millions of iterations.

use std::collections::BTreeSet;
use std::process::{Command, Stdio};
use std::sync::Mutex;
use std::time::{Duration, Instant};

use kr_test_support::fake::{Reply, Seen};

use super::super::{Ran, Setting};
use super::rows::{Effect, Row};
use super::{TestRun, check_rule, check_rule_with_workers, cluster_commands, has_json_output, sample_rows};

/// Timeout of the commands, for which none may wait. On an idle machine, each ends within 5 s.
const TIME_LIMIT: Duration = Duration::from_secs(120);

/// Script that runs its arguments with 100,000 KiB of memory. macOS refuses a limit below the mapped address space, so
/// only Linux checks the memory.
const RUN_WITH_MEMORY_LIMIT: &str =
    if cfg!(target_os = "linux") { r#"ulimit -d 100000 && exec "$@""# } else { r#"exec "$@""# };

/// Text of eight bytes that clears the screen, reverses the reading direction and rings the bell.
const MALICIOUS_TEXT: &[u8; 8] = b"\x1b[2J\xe2\x80\xae\x07";

/// Texts that commands search for, which must not be changed.
const NAMES: [&[u8]; 4] = [b"payments", b"member-1", b"127.0.0.1", b"__consumer_offsets"];

/// Commands that must print the escaped text, which proves that it reaches them.
const SHOWING_TEXT: [&str; 5] =
    ["acl list", "cluster info", "group describe", "quota list", "topic config get"];

/// Size of the frame length and the correlation id in bytes.
const HEADER_BYTES: usize = 8;

/// Returns true if the response belongs to the first contact: ApiVersions, or the client's first Metadata request.
fn is_first_contact(seen: &Seen<'_>) -> bool {
    matches!((seen.header.api_key, seen.header.api_version), (18, _) | (3, 7))
}

/// Returns the options that avoid a confirmation.
fn consent(row: &Row) -> &'static [&'static str] {
    match row.effect {
        Effect::LosesData => &["--yes"],
        // Without a timeout, it would wait until the cluster is healthy.
        _ if row.leaf == "wait" => &["--timeout", "1s"],
        _ => &[],
    }
}

/// Inserts the malicious text into every text that is long enough, except those in [`NAMES`].
fn with_malicious_text(mut answer: Vec<u8>) -> Vec<u8> {
    let is_text = |byte: &u8| byte.is_ascii_alphanumeric() || b"._-:/ ".contains(byte);
    let mut at = HEADER_BYTES;
    while at < answer.len() {
        let length = answer[at..].iter().take_while(|byte| is_text(byte)).count();
        let text = &answer[at..at + length];
        let is_name = NAMES.iter().any(|name| text.windows(name.len()).any(|part| part == *name));
        if length >= MALICIOUS_TEXT.len() && !is_name {
            answer[at + length - MALICIOUS_TEXT.len()..at + length].copy_from_slice(MALICIOUS_TEXT);
        }
        at += length.max(1);
    }
    answer
}

#[test]
fn responses_cannot_affect_the_terminal() {
    let showing = Mutex::new(BTreeSet::new());
    let (always, others): (Vec<&Row>, Vec<&Row>) =
        cluster_commands().partition(|row| SHOWING_TEXT.contains(&row.leaf));
    check_rule(sample_rows("malicious text", others.into_iter()).chain(always), |row| {
        let forms: &[&[&str]] = match row.effect {
            Effect::Reads if has_json_output(row.leaf) => {
                &[&[], &["-o", "wide"], &["-o", "yaml"], &["-o", "csv"], &["-o", "name"]]
            }
            _ => &[&[]],
        };
        for form in forms {
            let test = TestRun::new();
            test.cluster.twist(|seen, answer| match seen.header.api_key {
                // Record batches have a checksum and are covered by other tests.
                0 | 1 => Reply::Raw(answer),
                // Only ApiVersions is spared, because all Metadata responses must have the same cluster id.
                18 => Reply::Raw(answer),
                _ => Reply::Raw(with_malicious_text(answer)),
            });
            let setting = Setting { is_terminal: true, ..TestRun::with_input() };
            let ran =
                test.run_in(setting, row.leaf, row.args, &[consent(row), form, &["--no-color"]].concat());
            let Ran { stdout, stderr, .. } = &ran;
            let is_harmless = |c: char| c == '\n' || !kr::output::escape::is_unsafe(c);
            if !stdout.chars().chain(stderr.chars()).all(is_harmless) {
                return Err(format!("{form:?}: {stdout:?}\n{stderr:?}"));
            }
            if stdout.contains("[2J") {
                showing.lock().unwrap().insert(row.leaf);
            }
        }
        Ok(())
    });
    let showing = showing.into_inner().unwrap();
    for leaf in SHOWING_TEXT {
        assert!(showing.contains(leaf), "the text did not reach `kr {leaf}`, only {showing:?}");
    }
}

/// Runs the program in its own process with a memory limit. `spoil` modifies each response.
fn run_with_limits(row: &Row, spoil: fn(&Seen<'_>, Vec<u8>) -> Reply) -> Result<(), String> {
    let test = TestRun::new();
    test.cluster.twist(move |seen, answer| match is_first_contact(seen) {
        true => Reply::Raw(answer),
        false => spoil(seen, answer),
    });
    test.write_config();
    let input = test.home.path().join("input");
    std::fs::write(&input, "a\nb\n").unwrap();
    let began = Instant::now();
    // Without the full path, the standard library forks this large process, which costs more than the command.
    let output = Command::new("/bin/sh")
        .args(["-c", RUN_WITH_MEMORY_LIMIT, "sh", env!("CARGO_BIN_EXE_kr")])
        .args(test.words(row.leaf, row.args, consent(row)))
        .env_clear()
        .envs([("HOME", test.home.path().as_os_str()), ("KR_PASSWORD", "geheim".as_ref())])
        .envs(
            ["KR_DEFAULT_API_TIMEOUT_MS", "KR_REQUEST_TIMEOUT_MS"]
                .map(|name| (name, TIME_LIMIT.as_millis().to_string())),
        )
        .stdin(Stdio::from(std::fs::File::open(input).unwrap()))
        .output()
        .unwrap();
    let took = began.elapsed();
    let stderr = String::from_utf8_lossy(&output.stderr);
    let is_reported = stderr.lines().any(|line| line.starts_with("error: "));
    match output.status.code() {
        _ if took > TIME_LIMIT => Err(format!("it took {took:?}\n{stderr}")),
        Some(0) => Ok(()),
        // Exit code 3: a condition is not met.
        Some(3) => Ok(()),
        Some(1..=6) if is_reported => Ok(()),
        _ => Err(format!("it ended with {}\n{stderr}", output.status)),
    }
}

#[test]
fn huge_counts_cost_neither_time_nor_memory() {
    check_rule(sample_rows("huge counts", cluster_commands()), |row| {
        // First with lengths in the old 32-bit format, then in the newer variable-length format.
        run_with_limits(row, |_, answer| {
            let lie = i32::MAX.to_be_bytes().into_iter().cycle();
            Reply::Raw(answer[..HEADER_BYTES].iter().copied().chain(lie).take(answer.len()).collect())
        })?;
        run_with_limits(row, |_, answer| {
            let lie = [0, 0, 0, 0, 0, 0xff, 0xff, 0xff, 0xff, 0x07].into_iter().cycle();
            Reply::Raw(answer[..HEADER_BYTES].iter().copied().chain(lie).take(answer.len()).collect())
        })?;
        run_with_limits(row, |_, answer| Reply::Raw([&i32::MAX.to_be_bytes(), &answer[4..]].concat()))
    });
}

#[test]
fn corrupt_records_are_rejected() {
    check_rule(
        cluster_commands().filter(|row| matches!(row.leaf, "consume" | "tail" | "topic consume")),
        |row| {
            let test = TestRun::new();
            test.cluster.twist(|seen, mut answer| {
                if seen.header.api_key == 1
                    && let Some(at) = answer.len().checked_sub(2)
                {
                    // This byte is in the last record of the batch, so that the checksum no longer matches.
                    let end = answer[..at].iter().rposition(|byte| matches!(byte, b'a' | b'b')).unwrap_or(at);
                    answer[end] ^= 1;
                }
                Reply::Raw(answer)
            });
            let ran = test.run(row.leaf, row.args, &[]);
            match ran.code == 1 && ran.stderr.contains("crc") {
                true => Ok(()),
                false => Err(ran.page()),
            }
        },
    );
}

#[test]
fn slow_responses_do_not_block_commands() {
    // The commands mostly wait, so many can run at once.
    check_rule_with_workers(16, sample_rows("slow responses", cluster_commands()), |row| {
        run_with_limits(row, |_, answer| Reply::Drip(answer))
    });
}
