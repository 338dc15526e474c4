//! Fails each request of each command in turn, and judges every run by one [`law`].

mod cases;
mod faults;
mod http_proxy;
mod law;
mod scenes;

use std::collections::BTreeMap;
use std::sync::Mutex;

use kr_test_support::sample::sample_by;

use cases::Case;
use faults::Fault;
pub(super) use faults::Injector;
use law::{Baseline, Outcome, Violation};
pub(super) use scenes::Scene;

/// Number of cases in the sample, besides those that are marked to run always.
const SAMPLED_CASES: usize = 12;
/// Number of faults for each case.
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

/// Returns the violations of a case, each with its description.
#[expect(clippy::print_stdout, reason = "the whole test takes minutes, and shows its progress")]
fn check(case: &Case) -> Vec<(Violation, String)> {
    let (undisturbed, faults) = run(case, None);
    if undisturbed.ran.code != case.code || faults.is_empty() {
        return vec![(Violation::InvalidCase, format!("{case}\n{}", undisturbed.ran.page()))];
    }
    let faults = sample_by("faults", SAMPLED_FAULTS, faults, |fault| format!("{case} {fault}"));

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

/// Returns the cases to run.
fn selection() -> Vec<Case> {
    let (mut selected, others): (Vec<_>, Vec<_>) =
        cases::all().into_iter().partition(|case| case.runs_always);
    selected.extend(sample_by("failed requests", SAMPLED_CASES, others, Case::to_string));
    selected
}

#[test]
fn failed_request_is_reported_or_changes_nothing() {
    let selection = selection();
    let queue = Mutex::new(selection.iter());
    let next = || queue.lock().unwrap().next();
    let found = Mutex::new(BTreeMap::<Violation, Vec<String>>::new());
    std::thread::scope(|scope| {
        for _ in 0..super::WORKERS {
            scope.spawn(|| {
                for (kind, text) in std::iter::from_fn(next).flat_map(check) {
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
    assert!(report.is_empty(), "{report}\nto repeat a command, set KR_TEST_CASES to its name");
}
