//! A transaction hangs, or may hang.

use kr_kafka::finding::Severity;
use kr_text::list::and_more;

use super::declaration::Problem;
use crate::cause::Cause;
use crate::check_id::CheckId;
use crate::data::Data;
use crate::facts::Facts;
use crate::kind::CauseKind;
use crate::symptoms::check::{Check, Rule, Symptom};
use crate::target::Target;
use crate::transaction::BlockingTransaction;

pub(super) const PROBLEM: Problem = Problem::of_cluster(170, &[HANGING.id, DOUBTFUL.id]);

pub(crate) const HANGING: Check = Check {
    id: CheckId::HangingTransaction,
    severity: Severity::Error,
    title: "hanging transaction",
    fix: "list the blocked groups with `kr txn hung`, and end the transaction with `kr txn hung --abort`",
    rule: Rule { needs: &[Data::Topics, Data::Transactions], judge: |facts| transactions(facts, true) },
};

pub(crate) const DOUBTFUL: Check = Check {
    id: CheckId::IdleTransaction,
    severity: Severity::Warning,
    title: "open transaction without recent writes",
    fix: "it is unknown whether it hangs; remove the cause that is named, then run `kr txn hung`",
    rule: Rule { needs: &[Data::Topics, Data::Transactions], judge: |facts| transactions(facts, false) },
};

fn transactions(facts: &Facts, is_hanging: bool) -> Vec<Symptom> {
    let symptom = |found: &BlockingTransaction| {
        Symptom::about(
            Target::Partition(found.topic_partition.clone()),
            format!("{}; {}", found.describe(), found.effect()),
        )
    };
    facts.transactions.iter().filter(|found| found.is_hanging() == is_hanging).map(symptom).collect()
}

/// Returns one cause for the transactions that hang, and one for those that may.
pub(crate) fn find(facts: &Facts) -> impl Iterator<Item = Cause> {
    let (hanging, doubtful): (Vec<_>, Vec<_>) =
        facts.transactions.iter().partition(|found| found.is_hanging());
    let hanging = of_all(&hanging, "hanging transaction in").map(Cause::error);
    hanging.into_iter().chain(of_all(&doubtful, "an open transaction may hang in"))
}

fn of_all(found: &[&BlockingTransaction], what: &str) -> Option<Cause> {
    let first = found.first()?;
    let target = format!("producer {} in {}", first.producer_id, first.topic_partition);
    let title = and_more(&format!("{what} {}", first.topic_partition), found.len() - 1);

    let mut cause = Cause::new(CauseKind::HangingTransaction, target, title)
        .because([first.describe(), first.effect()])
        .then(first.next());
    for transaction in found {
        cause.scope.add(&transaction.topic_partition);
    }
    Some(cause)
}
