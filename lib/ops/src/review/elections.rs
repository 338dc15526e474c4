//! Elections, and the other steps that decide which replica an offline partition continues with.

use kr_client::admin::{Election, TopicPartition};
use kr_client::safety::Operation;
use kr_health::partition::{ReplicaRow, best_instead_of, describe_survivors};
use kr_kafka::configs::MIN_ISR;
use kr_text::count::counted;
use kr_text::list::comma_separated;
use kr_wire::ids::NodeId;

use super::predict::{self, Placement};
use super::row::{ReviewRow, Sign, Subject};
use super::state::State;
use super::verdict::{Review, Step};
use crate::finding::{Finding, Loss, Mistake};

/// Returns the mistake of a step other than an election that leads to the loss of [`erased_records`].
pub fn erases_log(loss: String) -> Finding {
    Finding::mistake(Mistake::ErasesLog, loss)
        .hint("bring its brokers back, or first elect its most complete replica; see `kr explain -v`")
}

/// Describes an election, and sets the new leaders in the predicted state. Refuses an unclean election that would pick a
/// replica that is known to be behind another running one.
pub fn elect(
    election: Election,
    partitions: &[TopicPartition],
    state: &mut State,
    review: &mut Review,
) -> Step {
    let kind = match election {
        Election::Preferred => "preferred leaders",
        Election::Unclean => "leaders uncleanly",
    };

    if election == Election::Unclean && !partitions.is_empty() {
        let loss = |text| Finding::consequence(Loss::Records, text);
        review.report([loss(
            "records that exist only on the last in-sync replicas are lost permanently".to_owned(),
        )]);
        review.report(
            partitions.iter().filter_map(|name| survivors(name, state)).map(|text| loss(text).predicted()),
        );
        if let Some(reason) = partitions.iter().find_map(|name| erased_records(name, state)) {
            review.report([Finding::mistake(Mistake::ErasesLog, reason)
                .hint("compare the replicas with `kr explain -v`, and try again")]);
        }
    }

    let action = format!("elect {kind} of {}", counted(partitions.len(), "partition"));
    let mut step = Step { partitions: partitions.len(), ..Step::new(action, Operation::PARTITION_ELECT) };
    for name in partitions {
        let show = |at: &Placement| at.partition.leader.map_or("none".to_owned(), |id| id.to_string());
        predict::update(&mut state.facts, name, |placement, _| {
            let before = show(placement);
            placement.elect(election);
            let detail = format!("leader {before} -> {}", show(placement));
            let row = ReviewRow::new(Sign::Change, Subject::new("partition", name), detail);
            step.rows.push(row.losing_records(election == Election::Unclean));
        });
        step.targets.push(name.topic.to_string());
    }
    step
}

/// Sets the leaders that are elected after the reassignments. Notes those that cannot lead then.
pub fn elect_after_moves(state: &mut State, review: &mut Review) {
    let mut notes = Vec::new();
    for name in &state.elections_after_moves {
        predict::update(&mut state.facts, name, |placement, _| {
            placement.elect(Election::Preferred);
            if let Some(&planned) = placement.partition.replicas.first()
                && placement.partition.leader != Some(planned)
            {
                let text = format!("broker {planned} cannot lead {name} as planned until it is in sync");
                notes.push((name.clone(), Finding::note(text)));
            }
        });
    }
    review.report_by_topic(notes);
}

fn survivors(name: &TopicPartition, state: &State) -> Option<String> {
    let isr = &predict::partition(&state.facts, name)?.isr;
    let complete = if isr.is_empty() { state.facts.eligible.get(name).unwrap_or(isr) } else { isr };
    let waiting = (!complete.is_empty())
        .then(|| format!("; waiting for broker {} would lose nothing", comma_separated(complete)));
    Some(format!("{name}: {}{}", describe_survivors(state.logs.get(name)?)?, waiting.unwrap_or_default()))
}

/// Describes the loss if an unclean election would now pick a replica that is known to be behind another running one.
pub fn erased_records(name: &TopicPartition, state: &State) -> Option<String> {
    let logs = state.logs.get(name)?;
    let mut placement = Placement::of(&state.facts, name).filter(|at| at.partition.leader.is_none())?;
    placement.elect(Election::Unclean);
    let NodeId(picked) = placement.partition.leader?;

    // A replica that the changes add is empty.
    let added = ReplicaRow { broker: picked, end_offset: Some(0), ..ReplicaRow::default() };
    let choice = logs.iter().find(|log| log.broker == picked).unwrap_or(&added);
    let best = best_instead_of(choice, logs);
    if best.broker == picked {
        return None;
    }

    let is_prefix = choice.end_offset == Some(0) || choice.last_epoch == best.last_epoch;
    let lost = if is_prefix {
        format!("up to {}", counted(best.end_offset? - choice.end_offset?, "record"))
    } else {
        "newer records".to_owned()
    };
    Some(format!(
        "{name} has no leader, and an unclean election would pick broker {picked} and erase {lost} on broker {}",
        best.broker
    ))
}

/// Reports the offline partitions of a topic, or of all, for which a new `min.insync.replicas` makes the controller
/// forget who may lead (`ClearElrRecord`). Without eligible leader replicas, the last leader stays in the ISR.
pub fn forgotten_leaders(only: Option<&str>, state: &mut State) -> Vec<(TopicPartition, Finding)> {
    let facts = &mut state.facts;
    let topics =
        only.map_or(&facts.topics[..], |name| predict::topic(facts, name).map_or(&[], std::slice::from_ref));
    let offline = topics.iter().flat_map(|topic| {
        let partitions = topic.partitions.iter().filter(|at| at.leader.is_none() && at.isr.is_empty());
        partitions.map(|at| TopicPartition::new(topic.name.as_str(), at.id))
    });
    let finding = |name: TopicPartition| {
        let text = format!(
            "{name} has no leader, and a change of {MIN_ISR} erases its eligible leaders: it stays offline even when its brokers return; bring them back first"
        );
        (name, Finding::consequence(Loss::Availability, text))
    };
    let findings: Vec<_> = offline.map(finding).collect();
    facts.eligible.extend(findings.iter().map(|(name, _)| (name.clone(), Vec::new())));
    findings
}
