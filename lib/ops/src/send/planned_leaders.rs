//! Elects the planned leaders at the end of a reassignment. The replicas have moved by then, and the partitions work with
//! their present leaders, so a failure is only a warning.

use std::collections::BTreeSet;

use kr_client::admin::{Election, TopicPartition};
use kr_client::{Client, ErrorCode};
use kr_text::count::counted;

use crate::observer::Observer;
use crate::reassign::planned_leaders::not_elected;

/// Number of partitions per request. Kafka's own leader balancing also elects 1,000 at a time.
const ELECTIONS_PER_REQUEST: usize = 1000;

/// Elects the preferred leaders of these partitions, and reports the result.
pub async fn elect(client: &Client, partitions: &[TopicPartition], observer: &mut dyn Observer) {
    let mut remaining: BTreeSet<TopicPartition> = partitions.iter().cloned().collect();
    let mut elected = 0_usize;
    let mut first_error = None;
    for batch in partitions.chunks(ELECTIONS_PER_REQUEST) {
        let batch = batch.iter().cloned().collect();
        let results = match client.elect_leaders(Election::Preferred, Some(&batch)).await {
            Ok(results) => results,
            Err(error) => {
                first_error.get_or_insert(error);
                break;
            }
        };

        for (name, result) in results {
            match result {
                Ok(()) => elected += 1,
                Err(error) if error.code() == Some(ErrorCode::ELECTION_NOT_NEEDED) => {}
                Err(error) => {
                    first_error.get_or_insert(error);
                    continue;
                }
            }
            remaining.remove(&name);
        }
    }

    if elected > 0 {
        observer.status(format!("elected the planned leader of {}", counted(elected, "partition")));
    }
    if let Some(error) = first_error {
        observer.incomplete(not_elected(&remaining, &error.to_string()));
    }
}
