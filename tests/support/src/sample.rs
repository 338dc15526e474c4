//! Seeded samples of matrices that take too long to run whole, such as one rule for all commands.
//!
//! `KR_SEED` selects other samples. `KR_TEST_CASES=all` runs every case. Any other value of `KR_TEST_CASES` adds the cases
//! whose name contains it, such as `group lag`.

use std::fmt::Debug;
use std::hash::{DefaultHasher, Hash, Hasher};

const DEFAULT_SEED: u64 = 9;

/// Returns the seed in `KR_SEED`, or a fixed one.
pub fn seed() -> u64 {
    std::env::var("KR_SEED").map_or(DEFAULT_SEED, |text| text.parse().expect("KR_SEED is a number"))
}

/// Returns true if every sample has all cases.
pub fn runs_all_cases() -> bool {
    requested_cases().is_some_and(|text| text == "all")
}

/// Like [`sample_by`], with the `Debug` text of a case as its name.
pub fn sample<T: Debug>(matrix: &str, count: usize, cases: impl IntoIterator<Item = T>) -> Vec<T> {
    sample_by(matrix, count, cases, |case| format!("{case:?}"))
}

/// Returns `count` cases and those that `KR_TEST_CASES` adds, in their original order.
///
/// The rank of a case depends only on the seed, the name of the matrix and its own name. So matrices over the same cases get
/// different samples, and a new case replaces at most one other.
#[expect(clippy::print_stdout, reason = "a failure shows its seed")]
pub fn sample_by<T>(
    matrix: &str,
    count: usize,
    cases: impl IntoIterator<Item = T>,
    name_of: impl Fn(&T) -> String,
) -> Vec<T> {
    let mut cases = Vec::from_iter(cases);
    let total = cases.len();
    assert!(count > 0 && total > 0, "the sample of {matrix:?} is empty");
    if total <= count || runs_all_cases() {
        return cases;
    }

    let seed = seed();
    let mut ranks: Vec<u64> = cases.iter().map(|case| rank(seed, matrix, &name_of(case))).collect();
    ranks.sort_unstable();
    let last_rank = ranks[count - 1];

    let requested = requested_cases();
    cases.retain(|case| {
        let name = name_of(case);
        let is_requested = requested.as_deref().is_some_and(|text| name.contains(text));
        is_requested || rank(seed, matrix, &name) <= last_rank
    });
    println!("{matrix}: {} of {total} cases with KR_SEED={seed}", cases.len());
    cases
}

fn requested_cases() -> Option<String> {
    std::env::var("KR_TEST_CASES").ok().filter(|text| !text.is_empty())
}

fn rank(seed: u64, matrix: &str, case: &str) -> u64 {
    let mut hasher = DefaultHasher::new();
    (seed, matrix, case).hash(&mut hasher);
    hasher.finish()
}
