//! Step that writes generated records. Groups that read the topic would take them for real ones.

use kr_client::safety::Operation;
use kr_text::list::comma_separated;

use super::verdict::{Review, Step};
use crate::change::GeneratedLoad;
use crate::finding::{Finding, Loss};

pub(super) fn generate(load: &GeneratedLoad, review: &mut Review) -> Step {
    let GeneratedLoad { topic, amount, is_temporary, groups, knows_all_groups, replaces_values } = load;
    let mut step = Step {
        effects: vec![format!("writes {amount}")],
        targets: vec![topic.clone()],
        ..Step::new(format!("write generated records to \"{topic}\""), Operation::PRODUCE)
    };

    if *is_temporary {
        step.operations.push(Operation::TOPIC_DELETE);
        step.effects.push(format!("then deletes {topic}"));
        return step;
    }

    step.effects.push(format!("the records stay in {topic}, and count towards its retention.bytes"));
    if *replaces_values {
        let text = format!("compaction of \"{topic}\" deletes the real records that have a generated key");
        review.report([Finding::consequence(Loss::Records, text)]);
    }
    if !groups.is_empty() {
        let text = format!("these groups will process the generated records: {}", comma_separated(groups));
        review.report([Finding::consequence(Loss::UnwantedRecords, text)]);
    }
    if !knows_all_groups {
        review.report([Finding::consequence(
            Loss::Unchecked,
            format!("cannot list all groups that read \"{topic}\""),
        )]);
    }
    step
}
