//! Fails each request of each command in turn, and judges every run by one [`law`].
//!
//! `cargo test` runs a sample, which `KR_SEED` selects. `KR_TEST_FAILED_REQUESTS` is a regular expression for the command
//! lines to run with all their faults; `.` selects all.

mod cases;
mod faults;
mod http_proxy;
mod law;
mod scenes;

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Mutex;

use regex::Regex;

use cases::Case;
use faults::{Fault, Injector};
use law::{Baseline, Outcome, Violation};
use scenes::Scene;

/// Number of cases in the sample, besides those that are marked to run always.
const SAMPLED_CASES: usize = 12;
/// Number of faults for each of them.
const SAMPLED_FAULTS: usize = 6;

/// Runs a case on a new cluster. Returns its outcome, and the faults that its requests can have.
fn run(case: &Case, fault: Option<&Fault>) -> (Outcome, Vec<Fault>) {
    let injector = Injector::new();
    let scene = Scene::start(&case.scene, &injector);
    for line in &case.preparation {
        let ran = scene.run(line);
        assert_eq!(ran.code, 0, "{line}\n{}", ran.page());
    }

    injector.arm(scene.cluster(), fault);
    let ran = scene.run(&case.line);
    (Outcome::new(ran, injector.writes()), injector.possible_faults())
}

/// Returns the violations of a case, each with its description. `limit` is the maximum number of faults.
#[expect(clippy::print_stdout, reason = "the whole test takes minutes, and shows its progress")]
fn check(case: &Case, limit: usize) -> Vec<(Violation, String)> {
    let (undisturbed, mut faults) = run(case, None);
    if undisturbed.ran.code != case.code || faults.is_empty() {
        return vec![(Violation::InvalidCase, format!("{case}\n{}", undisturbed.ran.page()))];
    }
    faults.sort_by_cached_key(|fault| seeded_rank(&format!("{case} {fault}")));
    faults.truncate(limit);

    let mut baseline = Baseline::new(undisturbed, case.line.ends_with("-o name"));
    let mut violations = Vec::new();
    for fault in &faults {
        let (outcome, _) = run(case, Some(fault));
        if baseline.judge(&outcome).is_some() {
            baseline.ignore_varying_values(&run(case, None).0);
        }
        if let Some(violation) = baseline.judge(&outcome) {
            violations.push((violation, format!("{case}\n  {fault}\n{}", baseline.compare(&outcome))));
        }
    }
    println!("{case}: {} faults, {} violations", faults.len(), violations.len());
    violations
}

/// Returns a random number that depends only on the seed and the name, so that new cases hardly change the sample.
fn seeded_rank(name: &str) -> u64 {
    let mut hasher = DefaultHasher::new();
    (std::env::var("KR_SEED").unwrap_or_default(), name).hash(&mut hasher);
    hasher.finish()
}

/// Returns the cases to run, each with its maximum number of faults.
fn selection() -> Vec<(Case, usize)> {
    let cases = cases::all().into_iter();
    if let Ok(pattern) = std::env::var("KR_TEST_FAILED_REQUESTS") {
        let pattern = Regex::new(&pattern).unwrap();
        let selected = cases.filter(|case| pattern.is_match(&case.to_string()));
        return selected.map(|case| (case, usize::MAX)).collect();
    }

    let (always, mut others): (Vec<_>, Vec<_>) = cases.partition(|case| case.runs_always);
    others.sort_by_cached_key(|case| seeded_rank(&case.to_string()));
    let sample = others.into_iter().take(SAMPLED_CASES).map(|case| (case, SAMPLED_FAULTS));
    always.into_iter().map(|case| (case, usize::MAX)).chain(sample).collect()
}

#[test]
fn failed_request_is_reported_or_changes_nothing() {
    let selection = selection();
    assert!(!selection.is_empty(), "no case is selected");

    let queue = Mutex::new(selection.iter());
    let next = || queue.lock().unwrap().next();
    let found = Mutex::new(BTreeMap::<Violation, Vec<String>>::new());
    std::thread::scope(|scope| {
        for _ in 0..super::WORKERS {
            scope.spawn(|| {
                for (kind, text) in std::iter::from_fn(next).flat_map(|(case, limit)| check(case, *limit)) {
                    found.lock().unwrap().entry(kind).or_default().push(text);
                }
            });
        }
    });

    let mut report = String::new();
    for (kind, mut runs) in found.into_inner().unwrap() {
        runs.sort();
        report += &format!("\n== {kind:?}: {} runs\n\n{}\n", runs.len(), runs.join("\n"));
    }
    assert!(report.is_empty(), "{report}\nto repeat a command, set KR_TEST_FAILED_REQUESTS to its name");
}
