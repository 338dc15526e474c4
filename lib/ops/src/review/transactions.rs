//! Steps that abort transactions.

use kr_client::admin::{OpenTransaction, TransactionDescription, TransactionVerdict};
use kr_client::safety::Operation;
use kr_text::count::counted;
use kr_text::list::comma_separated;
use kr_text::local_time::show_age;
use kr_text::shell::operand;

use super::state::State;
use super::verdict::{Review, Step};
use crate::finding::{Finding, Mistake};

pub fn abort(transactions: &[OpenTransaction], review: &mut Review) -> Step {
    let action = match transactions {
        [one] => format!("abort the transaction in {}", one.topic_partition),
        many => format!("abort {}", counted(many.len(), "hanging transaction")),
    };
    let mut step = Step::new(action, Operation::TXN_ABORT);
    for OpenTransaction { topic_partition, producer, transactional_id, verdict } in transactions {
        let since = producer.transaction_start.map_or("?".to_owned(), |offset| offset.0.to_string());
        step.targets.push(topic_partition.to_string());
        step.effects.push(format!(
            "{topic_partition}: consumers with read_committed will never see the records of producer {} from offset {since} on",
            producer.id
        ));
        let mistake = match verdict {
            TransactionVerdict::Hanging(_) => continue,
            TransactionVerdict::Alive => {
                let id = transactional_id.as_deref().unwrap_or("unknown");
                Finding::mistake(Mistake::LiveTransaction, format!("its coordinator (transactional id \"{id}\") will end it"))
                    .hint(format!("end it with `kr txn terminate {}`; aborted here, it may still commit in other partitions", operand(id)))
            }
            TransactionVerdict::Unknown(why) => {
                Finding::mistake(Mistake::LiveTransaction, format!("it may be alive: {why}"))
                    .hint("if its producer commits after the abort, these records are lost")
            }
        };
        review.report([mistake]);
        step.effects
            .push("its coordinator may still commit the same transaction in other partitions".to_owned());
    }
    step.requested(review)
}

pub fn fence(
    transactional_id: &str,
    transaction: &TransactionDescription,
    state: &State,
    review: &mut Review,
) -> Step {
    let producer_id = transaction.producer_id;
    let mut effects = vec![format!("producer {producer_id} of this id is fenced: its next request fails")];
    if transaction.is_committing() {
        effects.push("its transaction is already committing, so consumers will see its records".to_owned());
    } else if transaction.can_be_aborted() {
        effects.extend(
            transaction.started_ms.map(|ms| format!("its transaction began {}", show_age(ms, state.now))),
        );
        if !transaction.partitions.is_empty() {
            let partitions = comma_separated(&transaction.partitions);
            effects.push(format!(
                "consumers with read_committed will never see its open records in {partitions}"
            ));
        }
    }

    Step {
        action: match transaction.can_be_aborted() {
            true => format!("terminate the transaction of \"{transactional_id}\""),
            false => format!("fence the producer of \"{transactional_id}\""),
        },
        // The request is that of a new producer with the same transactional id.
        operations: vec![Operation::TXN_ABORT, Operation::PRODUCE],
        effects,
        targets: vec![transactional_id.to_owned()],
        ..Step::default()
    }
    .requested(review)
}
