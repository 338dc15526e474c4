//! Tests of the prediction for partitions and configs, each with its nearest harmless case.

use std::collections::BTreeMap;

use kr_client::admin::{
    ClusterNode, ConfigEdit, ConfigEntry, ConfigSource, ConfigTarget, Election, NewTopic, QuotaEntity,
    TopicPartition, UpgradeType,
};
use kr_health::Fact;
use kr_health::nodes::{Setting, Settings};
use kr_health::partition::ReplicaRow;
use kr_kafka::configs::MIN_ISR;
use kr_kafka::profile::{ClusterProfile, MetadataStore};
use kr_kafka::throttle_keys::{RATES, REPLICAS};
use kr_wire::ids::{LeaderEpoch, NodeId, PartitionId};

use super::{of, refusal, warnings};
use crate::change::{Change, FeatureLevel, ReplicaMoves};
use crate::config::key_change::KeyChange;
use crate::reassign::plan::{Move, RequestedReplicas};
use crate::review::state::State;
use crate::review::{Risk, predict};

const LARGE: u64 = 5 << 20;

fn new_topic(name: &str, assignments: &[&[i32]], configs: &[(&str, &str)]) -> NewTopic {
    let configs = configs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect();
    NewTopic {
        name: name.to_owned(),
        assignments: assignments.iter().map(|ids| nodes(ids)).collect(),
        configs,
        ..NewTopic::default()
    }
}

/// Returns four brokers in two racks, and the topic "t" with one partition. Brokers that are out of sync are down.
fn cluster(replicas: &[i32], isr: &[i32], min_isr: i32) -> State {
    let mut state = State::default();
    let broker = |id: i32| ClusterNode {
        id: NodeId(id),
        address: "b:1".parse().unwrap(),
        rack: Some((id % 2).to_string()),
        is_fenced: None,
    };
    state.facts.under_way = Fact::complete(Default::default());
    *state.facts.brokers =
        (1..=4).filter(|id| isr.contains(id) || !replicas.contains(id)).map(broker).collect();
    let topic = new_topic("t", &[replicas], &[(MIN_ISR, &min_isr.to_string())]);
    predict::create_topic(&mut state.facts, &topic, &Settings::new());
    state.facts.topic_configs.values_mut().flatten().for_each(|(_, setting)| setting.is_own = false);
    state
}

fn moving(mut state: State, target: &[i32]) -> State {
    predict::update(&mut state.facts, &partition(), |placement, facts| {
        placement.reassign(&nodes(target), facts)
    });
    state
}

/// Returns a partition that has lost broker 3, its last in-sync replica, with the log ends of the others.
fn offline(ends: &[(i32, i64)]) -> State {
    let survivors: Vec<i32> = ends.iter().map(|(id, _)| *id).collect();
    let mut state = cluster(&[&[3], &survivors[..]].concat(), &survivors, 1);
    predict::update(&mut state.facts, &partition(), |at, _| {
        (at.partition.leader, at.partition.isr) = (None, Vec::new())
    });
    let row = |&(broker, end)| ReplicaRow {
        broker,
        end_offset: Some(end),
        last_epoch: Some(LeaderEpoch(1)),
        alive: true,
        ..ReplicaRow::default()
    };
    state.logs.insert(partition(), ends.iter().map(row).collect());
    state
}

fn set(target: ConfigTarget, key: &str, before: &str, after: &str) -> Change {
    let entry = ConfigEntry {
        name: key.to_owned(),
        value: Some(before.to_owned()),
        source: ConfigSource::Default,
        is_sensitive: false,
        is_read_only: false,
        synonyms: Vec::new(),
        value_type: None,
        documentation: None,
    };
    Change::SetConfigs(
        vec![KeyChange::of(&target, &ConfigEdit::set(key, after), &[entry])],
        ConfigTarget::to_string,
    )
}

fn config(key: &str, before: &str, after: &str) -> Change {
    set(ConfigTarget::Topic("t".to_owned()), key, before, after)
}

fn moved(from: &[i32], to: &[i32], bytes: u64) -> Change {
    let moves = vec![Move { partition: partition(), from: nodes(from), to: nodes(to), bytes: Some(bytes) }];
    Change::MoveReplicas(ReplicaMoves { moves, ..ReplicaMoves::default() })
}

fn partition() -> TopicPartition {
    TopicPartition::new("t", PartitionId(0))
}

fn nodes(ids: &[i32]) -> Vec<NodeId> {
    ids.iter().copied().map(NodeId).collect()
}

#[test]
fn order_of_steps_decides_whether_writes_stop() {
    let state = cluster(&[1], &[1], 1);
    let (more, raise) = (moved(&[1], &[1, 2, 3], LARGE), config(MIN_ISR, "1", "2"));
    let safe = of(&state, [more.clone(), raise.clone()]);
    assert_eq!((safe.risk, warnings(&safe)), (Risk::Careful, vec![]));
    assert!(
        safe.effects.iter().any(|effect| effect.starts_with("waits until the new replicas of 1 partition"))
    );
    let harmful = of(&state, [raise, more]);
    assert_eq!(harmful.risk, Risk::Lossy);
    assert_eq!(
        warnings(&harmful)[0],
        "t-0 keeps 1 replica in sync and needs 2: writes with acks=all will be rejected until its new replicas are copied"
    );
}

#[test]
fn brief_copy_that_stops_writes_needs_no_confirmation() {
    let brief = of(&cluster(&[1], &[1], 2), [moved(&[1], &[1, 2], 100)]);
    assert_eq!(brief.risk, Risk::Careful);
    assert!(warnings(&brief)[0].contains("will be rejected until"));
}

#[test]
fn throttled_copy_that_stops_writes_needs_a_confirmation_unless_it_is_empty() {
    let risk = |bytes| {
        let Change::MoveReplicas(mut moves) = moved(&[1], &[1, 2], bytes) else { unreachable!() };
        moves.how.throttle = Some(50 << 20);
        of(&cluster(&[1], &[1], 2), [Change::MoveReplicas(moves)]).risk
    };
    assert_eq!(risk(0), Risk::Careful);
    assert_eq!(risk(100), Risk::Lossy);
}

#[test]
fn higher_minimum_waits_only_for_a_reassignment_that_can_satisfy_it() {
    let mut state = moving(cluster(&[1], &[1], 1), &[1, 2, 3]);
    let waiting = of(&state, [config(MIN_ISR, "1", "2")]);
    assert_eq!(waiting.risk, Risk::Careful);
    assert_eq!(
        warnings(&waiting),
        ["waits until the new replicas of 1 partition are in sync; see `kr reassign status`"]
    );
    predict::update(&mut state.facts, &partition(), |at, _| at.partition.offline = nodes(&[2, 3]));
    state.facts.brokers[1..3].iter_mut().for_each(|broker| broker.is_fenced = Some(true));
    let stuck = of(&state, [config(MIN_ISR, "1", "2")]);
    assert_eq!(stuck.risk, Risk::Lossy);
    assert_eq!(
        warnings(&stuck),
        ["t-0 keeps 1 replica in sync and needs 2: writes with acks=all will be rejected"]
    );
}

#[test]
fn writes_stop_by_a_cancellation_a_default_or_a_removed_broker() {
    let mut growing = moving(cluster(&[1, 2], &[1], 2), &[1, 2, 3, 4]);
    predict::update(&mut growing.facts, &partition(), |at, _| at.partition.isr.push(NodeId(3)));
    let reassignment = predict::reassignment(&growing.facts, &partition()).unwrap().clone();
    for (state, change) in [
        (growing, Change::CancelMoves([(partition(), reassignment)].into(), [].into())),
        (cluster(&[1, 2], &[1], 1), set(ConfigTarget::BrokerDefault, MIN_ISR, "1", "2")),
        (cluster(&[1, 2], &[1, 2], 2), Change::UnregisterBroker(NodeId(2))),
    ] {
        let review = of(&state, [change]);
        assert_eq!(review.risk, Risk::Lossy);
        assert!(
            warnings(&review).iter().any(|text| text.starts_with("t-0 keeps 1 replica in sync and needs 2")),
            "{review:?}"
        );
    }
}

#[test]
fn broker_can_be_unregistered_only_from_kraft() {
    for (store, is_possible) in [(MetadataStore::KRaft, true), (MetadataStore::ZooKeeper, false)] {
        let mut state = cluster(&[1, 2], &[1, 2], 1);
        state.facts.profile = ClusterProfile::new(store, "3.9");
        assert_eq!(of(&state, [Change::UnregisterBroker(NodeId(9))]).check().is_ok(), is_possible);
    }
}

#[test]
fn partition_that_rejected_writes_before_is_not_reported() {
    assert_eq!(warnings(&of(&cluster(&[1, 2, 3, 4], &[1], 2), [config(MIN_ISR, "2", "3")])), [""; 0]);
}

#[test]
fn old_brokers_reject_writes_with_fewer_replicas_than_the_minimum() {
    let mut state = cluster(&[1], &[1], 1);
    state.facts.profile = ClusterProfile::new(MetadataStore::KRaft, "3.6");
    let review = of(&state, [config(MIN_ISR, "1", "2")]);
    assert_eq!(review.risk, Risk::Lossy);
    assert!(warnings(&review)[1].contains("min.insync.replicas exceeds the number of replicas"));
}

#[test]
fn unknown_minimum_is_not_taken_for_harmless() {
    let mut state = cluster(&[1], &[1], 1);
    state.facts.topic_configs.clear();
    assert!(
        warnings(&of(&state, [moved(&[1], &[1, 2], 0)]))[0].starts_with("topic \"t\" may stop taking writes")
    );
}

#[test]
fn configs_that_delete_or_reject_records_are_named() {
    let state = State { expiring_records: [("t".to_owned(), 7)].into(), ..State::default() };
    for (key, before, after, risk, text) in [
        ("retention.ms", "9", "5", Risk::Lossy, "older records will be deleted (7 at present)"),
        ("cleanup.policy", "compact", "compact,delete", Risk::Lossy, "older records will be deleted"),
        ("max.message.bytes", "900", "500", Risk::Careful, "larger record batches will be rejected"),
        (
            "max.message.bytes",
            "900",
            "50",
            Risk::Lossy,
            "the limit is in bytes, so nearly all writes will be rejected",
        ),
        (
            "min.compaction.lag.ms",
            "9",
            "0",
            Risk::Lossy,
            "compacted topics will lose the old values of their keys sooner",
        ),
    ] {
        let review = of(&state, [config(key, before, after)]);
        assert_eq!(
            (review.risk, warnings(&review)),
            (risk, vec![format!("{key} of topic \"t\": {text}").as_str()])
        );
        assert_eq!(warnings(&of(&state, [config(key, after, before)])), [""; 0], "{key}");
    }
}

#[test]
fn every_spelling_of_a_loss_needs_a_confirmation() {
    for (key, before, after, risk) in [
        ("retention.ms", "9", " 5\t", Risk::Lossy),
        ("retention.ms", "-1", "+05", Risk::Lossy),
        ("retention.ms", "9", "٥", Risk::Lossy),
        ("retention.bytes", "5", " -1", Risk::Careful),
        ("retention.ms", "5", "x", Risk::Careful),
        ("unclean.leader.election.enable", "false", "True ", Risk::Lossy),
        ("unclean.leader.election.enable", "true", "FALSE", Risk::Careful),
    ] {
        assert_eq!(of(&State::default(), [config(key, before, after)]).risk, risk, "{key}={after}");
    }
}

#[test]
fn config_is_judged_together_with_the_others_of_its_topic() {
    let (policy, size) = ("cleanup.policy", "max.message.bytes");
    for (other, change, expected) in [
        ((policy, "compact"), config("retention.ms", "9", "1"), None),
        ((policy, "compact,delete"), config("retention.ms", "9", "1"), Some("will be deleted")),
        ((policy, "compact"), set(ConfigTarget::BrokerDefault, "log.retention.ms", "9", "1"), None),
        (
            (policy, "delete"),
            set(ConfigTarget::BrokerDefault, "log.retention.ms", "9", "1"),
            Some("will be deleted"),
        ),
        ((policy, "delete"), config("delete.retention.ms", "9", "1"), None),
        ((policy, "delete"), config("min.compaction.lag.ms", "9", "1"), None),
        ((policy, "delete"), config(policy, "delete", "compact"), Some("without a key")),
        ((size, "5000000"), config("segment.bytes", "9999999", "1048576"), Some("above segment.bytes")),
        ((size, "1048588"), config("segment.bytes", "9999999", "1048576"), None),
        ((size, "9"), config("segment.ms", "9999999", "1"), Some("open files")),
        ((size, "9"), config("segment.ms", "9999999", "60000"), None),
        (
            (size, "9"),
            set(ConfigTarget::BrokerDefault, "max.connections.per.ip", "9999", "1"),
            Some("locks out"),
        ),
        ((size, "9"), set(ConfigTarget::BrokerDefault, "max.connections.per.ip", "9999", "500"), None),
    ] {
        let mut state = State::default();
        predict::create_topic(&mut state.facts, &new_topic("t", &[&[1]], &[other]), &Settings::new());
        expect(&state, change, expected);
    }
}

/// Checks that a change has a warning with this text, or none at all.
#[track_caller]
fn expect(state: &State, change: Change, expected: Option<&str>) {
    let found = warnings(&of(state, [change.clone()])).join("; ");
    assert!(expected.map_or(found.is_empty(), |text| found.contains(text)), "{change:?}: {found}");
}

#[test]
fn quota_that_stops_clients_has_a_warning() {
    for (rate, expected) in [(10.0, Some("will time out")), (1024.0, None)] {
        let key = (QuotaEntity([("user".to_owned(), None)].into()), "producer_byte_rate".to_owned());
        let edits = crate::edit::edits(&BTreeMap::new(), [(key, Some(rate))]);
        expect(&State::default(), Change::SetQuotas(edits), expected);
    }
}

#[test]
fn new_findings_of_the_diagnosis_are_warnings() {
    let create =
        |assignments: &[&[i32]]| Change::CreateTopics(vec![new_topic("u", assignments, &[(MIN_ISR, "2")])]);
    for (change, expected) in [
        (config(MIN_ISR, "1", "3"), Some("P07")),
        (config(MIN_ISR, "1", "2"), None),
        (moved(&[1, 2, 3], &[1, 3], 0), Some("P09")),
        (moved(&[1, 2, 3], &[1], 0), Some("P05")),
        (moved(&[1, 2, 3], &[1, 2, 4], 0), None),
        (create(&[&[1, 2]]), None),
        (create(&[&[1, 2, 9]]), Some("afterwards, broker 9 is down")),
        (create(&[&[1, 2, 3]]), None),
    ] {
        expect(&cluster(&[1, 2, 3], &[1, 2, 3], 1), change, expected);
    }
}

#[test]
fn only_a_move_to_fewer_replicas_waits_for_a_dead_one_that_stays() {
    let state = cluster(&[1, 2, 3], &[1, 3], 1);
    expect(&state, moved(&[1, 2, 3], &[1, 2], 0), Some("cannot finish until broker 2 is back"));
    expect(&state, moved(&[1, 2, 3], &[1, 2, 4], 0), None);
}

#[test]
fn no_change_lets_an_election_erase_the_surviving_records() {
    let (elect, unclean) = (
        || Change::ElectLeaders(Election::Unclean, vec![partition()]),
        || config("unclean.leader.election.enable", "false", "true"),
    );
    let (one, two) = (offline(&[(2, 1000)]), offline(&[(1, 10), (2, 1000)]));
    let with_epochs = |epochs: [Option<i32>; 2], ends: &[(i32, i64)]| {
        let mut state = offline(ends);
        for (log, epoch) in state.logs.values_mut().flatten().zip(epochs) {
            log.last_epoch = epoch.map(LeaderEpoch);
        }
        state
    };
    let stale_first = with_epochs([Some(1), Some(2)], &[(1, 60), (2, 30)]);
    let stale_second = with_epochs([Some(2), Some(1)], &[(1, 30), (2, 60)]);
    let unranked = with_epochs([None, None], &[(1, 30), (2, 60)]);
    for (state, changes, is_refused) in [
        (&stale_first, vec![unclean()], true),
        (&stale_second, vec![unclean()], false),
        (&unranked, vec![unclean()], false),
        (&unranked, vec![elect()], false),
        (&one, vec![moved(&[3, 2], &[1, 2], 0)], true),
        (&one, vec![moved(&[3, 2], &[2, 1], 0)], false),
        (&two, vec![elect()], true),
        (&two, vec![moved(&[3, 1, 2], &[2, 3, 1], 0), elect()], false),
        (&one, vec![elect()], false),
        (&two, vec![unclean()], true),
        (&one, vec![unclean()], false),
    ] {
        let review = of(state, changes);
        assert_eq!(
            refusal(&review).is_some_and(|why| why.ends_with("records on broker 2")),
            is_refused,
            "{review:?}"
        );
    }
}

#[test]
fn new_minimum_erases_the_eligible_leaders_of_an_offline_partition() {
    assert_eq!(of(&offline(&[]), [config(MIN_ISR, "2", "1")]).risk, Risk::Lossy);
    expect(
        &offline(&[]),
        set(ConfigTarget::BrokerDefault, MIN_ISR, "2", "1"),
        Some("erases its eligible leaders"),
    );
    expect(&cluster(&[1, 2], &[1], 2), config(MIN_ISR, "2", "1"), None);
}

#[test]
fn eligible_leaders_need_a_minimum_for_the_whole_cluster() {
    let level = FeatureLevel { name: "eligible.leader.replicas.version".to_owned(), before: 0, after: 1 };
    let upgrade = Change::SetFeatures(UpgradeType::Upgrade, vec![level]);
    expect(&State::default(), upgrade.clone(), Some("value of the active controller"));
    assert_eq!(
        warnings(&of(&State::default(), [set(ConfigTarget::BrokerDefault, MIN_ISR, "2", "2"), upgrade])),
        [""; 0]
    );
}

#[test]
fn plan_from_before_a_higher_replication_factor_is_refused() {
    for (then, is_refused, is_warned) in
        [(Some(nodes(&[1, 4])), true, false), (Some(nodes(&[3, 2, 1])), false, false), (None, false, true)]
    {
        let Change::MoveReplicas(mut step) = moved(&[1, 2, 3], &[1, 2], 0) else { unreachable!() };
        step.requested.insert(partition(), RequestedReplicas { planned_from: then, ..nodes(&[1, 2]).into() });
        let review = of(&cluster(&[1, 2, 3], &[1, 2, 3], 1), [Change::MoveReplicas(step)]);
        assert_eq!((refusal(&review).is_some(), !warnings(&review).is_empty()), (is_refused, is_warned));
    }
}

#[test]
fn partitions_are_grouped_by_topic_and_internal_topics_come_last() {
    let mut state = cluster(&[1, 2], &[1], 1);
    let defaults = state.facts.topic_configs["t"].clone();
    predict::create_topic(
        &mut state.facts,
        &new_topic("__consumer_offsets", &[&[1, 2][..]; 50], &[]),
        &defaults,
    );
    let review = of(&state, [set(ConfigTarget::BrokerDefault, MIN_ISR, "1", "2")]);
    assert!(
        warnings(&review)[0].starts_with("t-0 ")
            && warnings(&review)[1].ends_with("(and 49 more partitions of this topic)")
    );
    assert_eq!(review.consequences().iter().filter(|key| !key.starts_with("predicted")).count(), 51);
}

#[test]
fn saved_plan_is_refused_if_its_move_can_no_longer_finish() {
    let mut state = cluster(&[1, 2], &[1, 2], 1);
    let review = |state: &State| of(state, [moved(&[1, 2], &[1, 2, 4], 1)]);
    let accepted = review(&state).consequences();
    assert!(review(&state).check_accepted(&accepted).is_ok());
    predict::remove_broker(&mut state.facts, NodeId(4));
    assert!(review(&state).check_accepted(&accepted).is_err());
    assert!(review(&state).check_accepted(&[].into()).is_ok(), "a plan of 0.4.0 has no such keys");
}

#[test]
fn cordoned_broker_can_only_be_left() {
    let state = State { cordoned: [NodeId(2)].into(), ..cluster(&[1, 2], &[1, 2], 1) };
    for (to, is_refused) in [(&[2, 1], true), (&[3, 2], true), (&[1, 4], false)] {
        let hints = of(&state, [moved(&[1, 2], to, 1)]).check().err().map(|error| error.hints.concat());
        assert_eq!(
            hints.map(|hints| hints.ends_with("--unsafe=impossible-move")),
            is_refused.then_some(true),
            "{to:?}"
        );
    }
}

#[test]
fn running_move_is_cancelled_only_if_kafka_would_keep_a_wrong_list() {
    let state = moving(cluster(&[1, 2], &[1, 2], 1), &[1, 3]);
    let running = predict::reassignment(&state.facts, &partition()).unwrap();
    for (to, obstructs) in
        [(&[1, 2][..], true), (&[1, 2, 3], true), (&[3, 1], false), (&[2, 3], false), (&[1, 4], false)]
    {
        assert_eq!(running.obstructs(&nodes(to)), obstructs, "{to:?}");
    }
}

#[test]
fn move_is_not_replaced_while_only_its_new_replicas_are_in_sync() {
    let mut state = moving(cluster(&[1, 2], &[1, 2], 1), &[3, 4]);
    for (isr, is_refused) in [(&[1, 3][..], false), (&[3], true)] {
        predict::update(&mut state.facts, &partition(), |at, _| at.partition.isr = nodes(isr));
        assert_eq!(of(&state, [moved(&[3, 4], &[1, 3], 1)]).check().is_err(), is_refused, "{isr:?}");
    }
}

#[test]
fn move_beside_a_dead_replica_ends_only_in_some_releases() {
    use MetadataStore::{KRaft, ZooKeeper};
    for (store, release, is_stalled) in
        [(ZooKeeper, "2.8", true), (KRaft, "3.7", false), (KRaft, "3.9", true), (KRaft, "4.4", false)]
    {
        let mut state = cluster(&[1, 2], &[1], 1);
        state.facts.profile = ClusterProfile::new(store, release);
        let grown = Move { partition: partition(), from: nodes(&[1, 2]), to: nodes(&[1, 2, 3]), bytes: None };

        let review = of(&state, [vec![grown].into()]);
        assert_eq!(
            warnings(&review).contains(&"the move of t-0 cannot finish until broker 2 is back"),
            is_stalled,
            "{release}"
        );
    }
}

#[test]
fn replica_that_a_replaced_move_still_copies_is_not_blamed_on_the_network() {
    let state = moving(cluster(&[1, 2], &[1, 2], 1), &[1, 4]);

    let review = of(&state, [moved(&[1, 4], &[3, 4], LARGE)]);

    assert_eq!(warnings(&review), ["1 partition already being reassigned: see `kr reassign status`"]);
}

#[test]
fn move_that_adds_a_replica_does_not_wait_for_the_dead_one_of_a_replaced_move() {
    for (target, isr) in [(&[1, 3, 4][..], [1, 3]), (&[4, 3], [3, 2])] {
        let mut state = cluster(&[2, 3], &[2, 3], 1);
        state.facts.profile = ClusterProfile::new(MetadataStore::KRaft, "4.4");
        predict::remove_broker(&mut state.facts, NodeId(4));

        let mut state = moving(moving(state, &[3, 4]), target);
        predict::finish_moves(&mut state.facts);

        assert_eq!(predict::partition(&state.facts, &partition()).unwrap().isr, nodes(&isr), "{target:?}");
    }
}

#[test]
fn resumed_move_that_has_replaced_another_is_not_out_of_date() {
    let state = moving(moving(cluster(&[1, 2], &[1, 2], 1), &[1, 3]), &[1, 4]);
    let Change::MoveReplicas(mut step) = moved(&[1, 2, 3], &[1, 4], LARGE) else { unreachable!() };
    step.requested.insert(
        partition(),
        RequestedReplicas { planned_from: Some(nodes(&[1, 3])), ..nodes(&[1, 4]).into() },
    );

    assert!(of(&state, [Change::MoveReplicas(step)]).refusals.is_empty());
}

fn own_setting(value: &str) -> Setting {
    Setting { value: value.to_owned(), is_own: true }
}

#[test]
fn existing_throttle_is_named_if_it_covers_a_move() {
    for (list, is_named) in [("0:4", true), ("1:4", false)] {
        let mut state = cluster(&[1, 2], &[1, 2], 1);
        state.facts.nodes.throttled.insert("t".to_owned(), list.to_owned());
        state.facts.nodes.configs.insert(NodeId(4), [(RATES[1].to_owned(), own_setting("1048576"))].into());

        let text = warnings(&of(&state, [moved(&[1, 2], &[1, 4], LARGE)])).concat();

        assert_eq!(text.contains("copying takes at least 5s"), is_named, "{text}");
    }
}

#[test]
fn cancellation_of_a_stalled_move_does_not_warn_of_its_throttle() {
    let mut state = moving(cluster(&[1, 2], &[1, 2], 1), &[1, 9]);
    state.facts.topic_configs.get_mut("t").unwrap().insert(REPLICAS[1].to_owned(), own_setting("0:9"));
    let origins = [(partition(), vec![NodeId(1), NodeId(2)])].into();

    let review = of(&state, [Change::CancelMoves((*state.facts.under_way).clone(), origins)]);

    assert!(warnings(&review).is_empty(), "{:?}", warnings(&review));
}

#[test]
fn cancellation_warns_of_the_replica_that_a_replaced_move_has_left() {
    let once = moving(cluster(&[1, 2], &[1, 2], 1), &[1, 3]);
    let twice = moving(once.clone(), &[1, 4]);

    for (state, warns) in [(once, false), (twice, true)] {
        let text = warnings(&of(&state, [Change::CancelMoves((*state.facts.under_way).clone(), [].into())]))
            .concat();
        assert_eq!(text.contains("`kr topic set-rf t 2`"), warns, "{text}");
    }
}

#[test]
fn saved_plan_accepts_a_loss_only_for_its_own_topics() {
    let shorten = |names: &[&str]| {
        let shorter = |name: &&str| set(ConfigTarget::Topic((*name).to_owned()), "retention.ms", "9", "5");
        of(&State::default(), names.iter().map(shorter).collect::<Vec<_>>())
    };
    let mut accepted = shorten(&["a", "b"]).consequences();
    assert!(shorten(&["b"]).check_accepted(&accepted).is_ok());
    assert!(shorten(&["a", "c"]).check_accepted(&accepted).is_err());

    accepted.retain(|key| !key.starts_with("predicted for"));
    assert!(shorten(&["a", "b"]).check_accepted(&accepted).is_ok(), "earlier plans name no topics");
}

#[test]
fn retention_for_a_topic_with_state_names_its_owner() {
    let names_owner = |topic: &str, before, after| {
        let change = set(ConfigTarget::Topic(topic.to_owned()), "cleanup.policy", before, after);
        warnings(&of(&State::default(), [change])).iter().any(|text| text.contains("lose its state"))
    };
    assert!(names_owner("_schemas", "compact", "delete"));
    assert!(!names_owner("_schemas", "delete", "compact") && !names_owner("t", "compact", "delete"));
}
