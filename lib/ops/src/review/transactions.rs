//! Steps that abort transactions.

use kr_client::admin::{OpenTransaction, TransactionVerdict};
use kr_client::safety::Operation;
use kr_text::count::counted;

use super::verdict::{Review, Risk, Step};
use crate::finding::{Finding, Mistake};

pub fn abort(transactions: &[OpenTransaction], review: &mut Review) -> Step {
    let action = match transactions {
        [one] => format!("abort the transaction in {}", one.topic_partition),
        many => format!("abort {}", counted(many.len(), "hanging transaction")),
    };
    let mut step = Step::new(action, Operation::TXN_ABORT, Risk::Lossy);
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
                    .hint("stop its producer and let the transaction time out; aborted here, it may still commit in other partitions")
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
    step
}

pub fn fence(transactional_id: &str, producer_id: i64, is_open: bool, partitions: &[String]) -> Step {
    let mut effects = vec![format!("producer {producer_id} of this id is fenced: its next request fails")];
    if !partitions.is_empty() {
        let partitions = partitions.join(", ");
        effects
            .push(format!("consumers with read_committed will never see its open records in {partitions}"));
    }
    Step {
        action: match is_open {
            true => format!("terminate the transaction of \"{transactional_id}\""),
            false => format!("fence the producer of \"{transactional_id}\""),
        },
        // The request is that of a new producer with the same transactional id.
        operations: vec![Operation::TXN_ABORT, Operation::PRODUCE],
        risk: Risk::Lossy,
        rows: Vec::new(),
        effects,
        targets: vec![transactional_id.to_owned()],
        partitions: 0,
    }
}
