//! Seeded test of the rule for a late group. A [`view`] watches a generated [`workload`] in virtual time, and a [`ledger`]
//! judges each of its answers, and those of single commands. The requests of `kr-collect` are not part of it.
//!
//! `KR_TEST_SEEDS=0..2000` selects other seeds.

mod ledger;
mod tests;
mod view;
mod workload;
