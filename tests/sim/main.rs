//! Runs the simulator for many seeds: `kr-sim --seeds 1000`, `kr-sim --seed 7`, `kr-sim --beyond`, `kr-sim --meta`,
//! `kr-sim --mutants`.
//!
//! A failing seed is run again with a text log. The program prints the end of this log, the reason for the failure, and
//! the command that repeats the run. The exit code is 1 if a seed failed.
#![expect(clippy::print_stdout, reason = "a command line program prints its results")]

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::ExitCode;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Instant;

use kr_tests::sim::{self, Mode, Mutant, Plan, Report};

/// Number of log lines printed for a failing run.
const SHOWN_LINES: usize = 60;

/// Number of seeds within which each planted bug must be detected.
const MUTANT_SEEDS: u64 = 200;

struct Options {
    first: u64,
    seeds: u64,
    steps: Option<u64>,
    threads: usize,
    meta: bool,
    mutants: bool,
    mutant: Option<Mutant>,
    mode: Mode,
    lines: usize,
    keep_going: bool,
}

fn main() -> ExitCode {
    let options = match options(std::env::args().skip(1)) {
        Ok(options) => options,
        Err(what) => {
            println!("{what}");
            println!(
                "usage: kr-sim [--seeds N] [--first S] [--seed S] [--steps N] [--threads N] [--lines N] [--meta] \
                 [--mutants] [--mutant NAME] [--beyond] [--keep-going]"
            );
            return ExitCode::from(2);
        }
    };
    // A panic counts as a failure of its seed and is reported in the same way, so the default output is not needed.
    std::panic::set_hook(Box::new(|_| {}));
    let is_well = if options.mutants { find_mutants(&options) } else { run_seeds(&options) };
    if is_well { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn run_seeds(options: &Options) -> bool {
    let began = Instant::now();
    let reports = over_seeds(options, options.mutant, !options.keep_going);
    let failed: Vec<&Report> = reports.values().filter(|report| report.failure.is_some()).collect();
    for report in &failed {
        show(report.seed, options);
    }
    let events: u64 = reports.values().map(|report| report.events).sum();
    let records: i64 = reports.values().map(|report| report.records).sum();
    let virtual_s: u64 = reports.values().map(|report| report.virtual_us / 1_000_000).sum();
    let took = began.elapsed().as_secs_f64();
    println!(
        "{} seeds, {} failed; {virtual_s} virtual seconds, {events} events and {records} records in {took:.1} s",
        reports.len(),
        failed.len()
    );
    let sum = |count: fn(&Report) -> usize| reports.values().map(count).sum::<usize>();
    println!(
        "{} changes of the voters committed and {} truncated, {} replaced disks, {} brokers added and removed",
        sum(|report| report.voter_changes),
        sum(|report| report.truncated_voter_changes),
        sum(|report| report.replaced_disks),
        sum(|report| report.has_removed_broker.into())
    );
    println!(
        "{} topics deleted with their records, {} restarts of all nodes, {} broker ids reused",
        sum(|report| report.deleted_topics),
        sum(|report| report.full_restarts),
        sum(|report| report.reused_broker_ids)
    );
    failed.is_empty()
}

fn find_mutants(options: &Options) -> bool {
    let mut all_found = true;
    for mutant in Mutant::ALL {
        let options = Options { seeds: MUTANT_SEEDS, mutant: Some(mutant), ..*options };
        let reports = over_seeds(&options, Some(mutant), true);
        let found = reports.values().find_map(|report| Some((report.seed, report.failure.as_ref()?)));
        match found {
            Some((seed, what)) => println!("{:32} found by seed {seed}: {what}", mutant.name()),
            None => {
                println!("{:32} NOT FOUND in {MUTANT_SEEDS} seeds", mutant.name());
                all_found = false;
            }
        }
    }
    all_found
}

fn over_seeds(options: &Options, mutant: Option<Mutant>, stop_at_first: bool) -> BTreeMap<u64, Report> {
    let next = AtomicU64::new(options.first);
    let end = options.first + options.seeds;
    let reports = Mutex::new(BTreeMap::new());
    let is_over = AtomicBool::new(false);
    std::thread::scope(|scope| {
        for _ in 0..options.threads {
            scope.spawn(|| {
                loop {
                    let seed = next.fetch_add(1, Ordering::Relaxed);
                    if seed >= end || is_over.load(Ordering::Relaxed) {
                        break;
                    }
                    let mut report = run(seed, options.mode, mutant, options.steps, false);
                    if options.meta {
                        let again = run(seed, options.mode, mutant, options.steps, false);
                        if again.hash != report.hash && report.failure.is_none() {
                            let (one, two) = (report.hash, again.hash);
                            report.failure = Some(format!("two runs differ: {one:016x} and {two:016x}"));
                        }
                    }
                    if report.failure.is_some() && stop_at_first {
                        is_over.store(true, Ordering::Relaxed);
                    }
                    reports.lock().expect("no thread panics while it holds the lock").insert(seed, report);
                }
            });
        }
    });
    reports.into_inner().expect("no thread panicked while it held the lock")
}

/// Runs a seed. A panic is converted to a failure.
fn run(seed: u64, mode: Mode, mutant: Option<Mutant>, steps: Option<u64>, with_log: bool) -> Report {
    let ran = catch_unwind(AssertUnwindSafe(|| sim::run(Plan::draw(seed, mode, mutant), steps, with_log)));
    ran.unwrap_or_else(|panic| {
        let text = panic.downcast_ref::<String>().cloned();
        let text = text.or_else(|| panic.downcast_ref::<&str>().map(|text| (*text).to_owned()));
        Report { seed, failure: Some(format!("panicked: {}", text.unwrap_or_default())), ..Report::default() }
    })
}

fn show(seed: u64, options: &Options) {
    let report = run(seed, options.mode, options.mutant, options.steps, true);
    for line in report.lines.iter().rev().take(options.lines).rev() {
        println!("{line}");
    }
    let what = report.failure.unwrap_or_else(|| "nothing failed the second time".to_owned());
    println!("seed {seed} failed at {} ms: {what}", report.virtual_us / 1000);
    let mutant = options.mutant.map(|mutant| format!(" --mutant {}", mutant.name())).unwrap_or_default();
    let mode = if options.mode == Mode::Beyond { " --beyond" } else { "" };
    println!("to see it again: target/debug/kr-sim --seed {seed}{mutant}{mode}\n");
}

fn options(mut words: impl Iterator<Item = String>) -> Result<Options, String> {
    let mut options = Options {
        first: 0,
        seeds: 100,
        steps: None,
        threads: std::thread::available_parallelism().map_or(2, usize::from),
        meta: false,
        mutants: false,
        mutant: None,
        mode: Mode::Within,
        lines: SHOWN_LINES,
        keep_going: false,
    };
    while let Some(word) = words.next() {
        let mut value = || words.next().ok_or(format!("{word} needs a value"));
        let number = |text: String| text.parse::<u64>().map_err(|_| format!("{text} is not a number"));
        match word.as_str() {
            "--seeds" => options.seeds = number(value()?)?,
            "--first" => options.first = number(value()?)?,
            "--seed" => (options.first, options.seeds) = (number(value()?)?, 1),
            "--steps" => options.steps = Some(number(value()?)?),
            "--threads" => options.threads = number(value()?)?.max(1) as usize,
            "--lines" => options.lines = number(value()?)? as usize,
            "--meta" => options.meta = true,
            "--mutants" => options.mutants = true,
            "--beyond" => options.mode = Mode::Beyond,
            "--keep-going" => options.keep_going = true,
            "--mutant" => {
                let name = value()?;
                options.mutant = Some(Mutant::named(&name).ok_or(format!("there is no mutant {name}"))?);
            }
            other => return Err(format!("{other} is not an option")),
        }
    }
    if (options.mutants || options.mutant.is_some()) && !cfg!(feature = "mutants") {
        return Err("planted bugs need a build of their own: use `.ci/run mutants`".to_owned());
    }
    Ok(options)
}
