//! Compares each answer of the view with the ledger, and with the findings, causes and checks of the same facts.

mod first_line;

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use kr_kafka::finding::Severity;
use kr_kafka::profile::MetadataStore;

use super::ledger::{Ledger, Outcome, judge_deletion, misleads_commands};
use super::view::{RunningView, SingleCommand, expectations};
use super::workload::{MINUTE, Outage, Workload};
use crate::checks::tests::{healthy, orders, partition, transaction};
use crate::diagnose::tests::fence;
use crate::group::scenarios::read_quota;
use crate::group::{GroupEvidence, GroupSummary};
use crate::nodes::Process;
use crate::{CauseKind, CheckId, Facts, Subject, Target, causes_of, checks, diagnose};

const USUAL_SEEDS: Range<u64> = 0..17;

/// Seeds in which a variation decides: a declared group that is deleted, one that drops a topic, and uneven speeds.
const VARIED_SEEDS: [u64; 3] = [111, 148, 250];

/// Seeds with rare situations: a long gap between polls, a commit next to the limit, and an outage during a recovery.
/// They run without a variation.
const RARE_SEEDS: [u64; 10] = [39, 73, 133, 144, 151, 182, 186, 356, 399, 820];

/// Time for which each workload is watched.
const WATCHED: i64 = 45 * MINUTE;

/// Number of polls from one command to the next.
const COMMAND_EVERY: i64 = 10;

/// Time for which a command watches the group.
const COMMAND_TAKES: i64 = 6;

/// States of the cluster that could explain a late group.
const CLUSTERS: [fn(&mut Facts); 5] = [
    |_| (),
    |facts| fence(facts, 1, Process::Running),
    |facts| facts.transactions.push(transaction(None)),
    |facts| {
        orders(facts).partitions[0] = partition(0, &[3]);
        fence(facts, 3, Process::Down);
    },
    |facts| {
        fence(facts, 2, Process::Down);
        fence(facts, 3, Process::Down);
    },
];

#[test]
#[expect(clippy::disallowed_methods, reason = "the variable only selects the seeds")]
fn alarm_follows_the_true_wait_of_generated_consumers() {
    let selected = std::env::var("KR_TEST_SEEDS").ok();
    let seeds: Vec<u64> = match &selected {
        Some(range) => {
            let (first, end) = range.split_once("..").expect("a range such as 0..200");
            (first.parse().expect("a number")..end.parse().expect("a number")).collect()
        }
        None => USUAL_SEEDS.chain(VARIED_SEEDS).chain(RARE_SEEDS).collect(),
    };

    let mut polls = BTreeMap::new();
    let failures: Vec<String> = seeds
        .into_iter()
        .filter_map(|seed| Some(format!("seed {seed}: {}", watch(seed, &mut polls).err()?)))
        .collect();
    assert!(failures.is_empty(), "{}\n{polls:?}", failures.join("\n"));

    if selected.is_none() {
        for outcome in Outcome::LATE.iter().chain(&Outcome::NOT_LATE) {
            assert!(polls.contains_key(outcome), "{outcome:?} was never drawn: {polls:?}");
        }
        assert!(polls[&Outcome::WithinTolerance] * 5 < polls.values().sum(), "too few verdicts: {polls:?}");
    }
}

/// Watches a workload until the first wrong answer, and counts the polls by outcome.
fn watch(seed: u64, polls: &mut BTreeMap<Outcome, usize>) -> Result<(), String> {
    let mut workload = Workload::from_seed(seed);
    if RARE_SEEDS.contains(&seed) {
        workload.setup.variation = None;
    }
    let setup = workload.setup;
    let command_interval = COMMAND_EVERY * setup.poll_interval;
    let mut command = None;
    let mut view = RunningView::new(setup);
    let mut ledger = Ledger::default();
    let mut had_alarm = false;
    let mut last_verdict = None;

    while workload.now < setup.view_start + WATCHED {
        workload.step();
        if workload.is_deleted() {
            let outcome = judge_deletion(&workload);
            *polls.entry(outcome).or_default() += 1;
            return check_deletion(&workload, outcome);
        }
        if (workload.now + COMMAND_TAKES) % command_interval == 0 {
            command.insert(SingleCommand::default()).look(&workload);
        }

        let is_due = workload.now >= setup.view_start && workload.now % setup.poll_interval == 0;
        if !is_due || workload.outage == Some(Outage::Group) {
            continue;
        }

        let (case, summary) = view.poll(&workload);
        ledger.add_poll(&workload);
        let outcome = ledger.judge(&workload, had_alarm);
        *polls.entry(outcome).or_default() += 1;

        let is_late = summary.is_late();
        if outcome != Outcome::WithinTolerance && is_late != Outcome::LATE.contains(&outcome) {
            let producers: Vec<_> = workload.logs.iter().map(|log| log.producer).collect();
            return Err(format!(
                "expected {outcome:?} at {} s, with {setup:?} and {producers:?}",
                workload.now
            ));
        }

        if let Some(command) = command.take_if(|_| workload.now % command_interval == 0) {
            check_command(&command.finish(&workload), &workload, outcome)?;
        }
        if is_late != had_alarm || last_verdict != Some(summary.verdict) {
            check_findings(case, &summary)?;
            check_diagnosis(&summary)?;
        }
        had_alarm = is_late;
        last_verdict = Some(summary.verdict);
    }
    Ok(())
}

/// Checks that a command never clears a late group, and always clears one without lag.
fn check_command(summary: &GroupSummary, workload: &Workload, outcome: Outcome) -> Result<(), String> {
    let has_doubt = summary.findings.iter().any(|finding| finding.id == crate::FindingId::NeedsWatching);
    let is_all_clear = !summary.is_late() && !has_doubt && summary.lag().exact().is_some();
    let is_caught_up =
        workload.has_leader(0) && workload.logs.iter().all(|log| log.committed == log.entries.len());
    let is_wrong = if is_all_clear {
        Outcome::LATE.contains(&outcome) && !misleads_commands(workload)
    } else {
        is_caught_up
    };
    if is_wrong {
        return Err(format!(
            "a command contradicts {outcome:?} at {} s, with {:?}: {summary:?}",
            workload.now, workload.setup
        ));
    }
    Ok(())
}

fn check_deletion(workload: &Workload, outcome: Outcome) -> Result<(), String> {
    let mut facts = healthy();
    facts.profile.store = MetadataStore::KRaft;
    facts.missing_groups = expectations(workload.setup).missing_groups(&facts, |_| false);
    let causes = diagnose(&facts);
    if causes.iter().any(|cause| cause.is_alarm()) != Outcome::LATE.contains(&outcome) {
        return Err(format!("{causes:?} contradict {outcome:?}"));
    }
    Ok(())
}

/// Checks that the findings have an alarm exactly for a late group, also with a further explanation.
fn check_findings(mut case: GroupEvidence, summary: &GroupSummary) -> Result<(), String> {
    let low_quota =
        case.second.group.members.first().map(|member| Arc::new(read_quota(&member.client_id, 1.0)));
    for quotas in [None, low_quota] {
        case.quotas = quotas;
        let findings = case.findings();
        let alarms = findings.iter().filter(|finding| finding.is_alarm && !case.is_expected(finding));
        if alarms.count() != usize::from(summary.is_late()) || case.summary().has_alarm() != summary.is_late()
        {
            return Err(format!("{findings:?} contradict {summary:?}"));
        }
    }
    Ok(())
}

/// Checks that the causes and the checks have an alarm exactly for a late group, whatever else is wrong.
fn check_diagnosis(summary: &Arc<GroupSummary>) -> Result<(), String> {
    let all_checks: Vec<_> = checks::checks().collect();
    let expected = Vec::from_iter(summary.is_late().then_some(CauseKind::LateGroup));

    for stage in CLUSTERS {
        let mut facts = healthy();
        facts.groups.push(Arc::clone(summary));
        stage(&mut facts);

        let of_cluster = diagnose(&facts);
        let of_group = causes_of(&Subject::Group(Arc::clone(&summary.id)), &facts, &of_cluster);
        for causes in [of_cluster, of_group] {
            let alarms = causes.iter().filter(|cause| cause.is_alarm() && cause.kind.is_of_group());
            if alarms.map(|cause| cause.kind).collect::<Vec<_>>() != expected {
                return Err(format!("{causes:?} contradict {summary:?}"));
            }
        }

        let mut warnings = checks::run(&facts, &all_checks);
        warnings.retain(|found| {
            matches!(found.symptom.subject, Target::Group(_)) && found.severity() != Severity::Information
        });
        let has_late_check = warnings.iter().any(|found| found.check.id == CheckId::LateGroup);
        let is_consistent = if summary.is_late() { has_late_check } else { warnings.is_empty() };
        if !is_consistent {
            return Err(format!("{warnings:?} contradict {summary:?}"));
        }
    }
    Ok(())
}
