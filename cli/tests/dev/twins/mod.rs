//! Judges every changing command on equal dev clusters, by rules that know no command.
//!
//! [`lost_responses`] compares a run that loses a response with an undisturbed one, and [`interruptions`] one that gets a
//! signal. [`reviews`] compares the dry run, the question and the real difference. The commands are in `cases.txt`.
//! `KR_TEST_CASES=all` runs all of them.

mod cases;
mod interruptions;
mod lost_responses;
#[expect(dead_code, reason = "the tests in `it` use the rest")]
#[path = "../../it/connect/worker.rs"]
mod mock_worker;
mod requests;
mod reviews;
mod twin;
mod worker;

use std::sync::Mutex;
use std::thread;

use self::cases::Case;

/// Number of clusters that a test runs at once.
const THREADS: usize = 4;

/// Judges the cases in parallel, and fails with all their findings.
#[expect(clippy::print_stdout, reason = "a long run shows its findings early")]
fn assert_no_findings(cases: Vec<Case>, judge: fn(&Case) -> Vec<String>) {
    let queue = Mutex::new(cases.iter());
    let next_case = || queue.lock().unwrap().next();
    let failed_cases = Mutex::new(Vec::new());

    thread::scope(|scope| {
        for _ in 0..THREADS {
            scope.spawn(|| {
                while let Some(case) = next_case() {
                    let findings = std::panic::catch_unwind(|| judge(case));
                    let findings = findings.unwrap_or_else(|_| vec!["the case cannot run".to_owned()]);
                    if !findings.is_empty() {
                        println!("{case}\n  {}", findings.join("\n  "));
                        failed_cases.lock().unwrap().push(case.to_string());
                    }
                }
            });
        }
    });

    let failed_cases = failed_cases.into_inner().unwrap();
    assert!(
        failed_cases.is_empty(),
        "{} of {} cases fail: {failed_cases:#?}",
        failed_cases.len(),
        cases.len()
    );
}
