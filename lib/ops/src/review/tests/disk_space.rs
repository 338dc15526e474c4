//! Tests of the check of disk space, each with its nearest harmless case. Replicas move from broker 1 to broker 2.

use std::collections::BTreeMap;

use kr_client::admin::Reassignment;
use kr_wire::ids::NodeId;

use super::{of, refusal, warnings};
use crate::change::{Change, DirectoryMove, Intent, ReplicaMoves};
use crate::cluster::disks::Directory;
use crate::cluster::disks::tests::{dir, partition};
use crate::finding::Overrides;
use crate::reassign::disk_demand::Disks;
use crate::reassign::plan::Move;
use crate::review::state::State;
use crate::review::{Review, disk_space, review};

const SOURCE: NodeId = NodeId(1);
const TARGET: NodeId = NodeId(2);

fn disks(dirs: &[Directory]) -> Disks {
    Disks { brokers: [(TARGET, dirs.to_vec())].into(), under_way: Some(BTreeMap::new()) }
}

fn plan(sizes: &[u64]) -> ReplicaMoves {
    let moves = (0..).zip(sizes).map(|(index, bytes)| Move {
        partition: partition(index),
        from: vec![SOURCE],
        to: vec![TARGET],
        bytes: Some(*bytes),
    });
    ReplicaMoves { moves: moves.collect(), ..ReplicaMoves::default() }
}

fn verdict(disks: &Disks, change: Change) -> String {
    let mut review = Review::default();
    disk_space::check(&[change], disks, &mut review);
    review.refuse_mistakes(|_| false);
    match refusal(&review) {
        Some(reason) => format!("refused: {reason}"),
        None => warnings(&review).first().unwrap_or(&"fits").to_string(),
    }
}

#[track_caller]
fn assert_verdict(disks: &Disks, plan: ReplicaMoves, expected: &str) {
    let verdict = verdict(disks, Change::MoveReplicas(plan));
    assert!(verdict.contains(expected), "{verdict}");
}

#[test]
fn plan_beyond_the_free_space_is_refused_and_one_in_the_reserve_warns() {
    let disks = disks(&[dir("/a", 3000, &[]), Directory { is_cordoned: true, ..dir("/b", 9000, &[]) }]);
    assert_verdict(&disks, plan(&[1500, 1501]), "refused");
    assert_verdict(&disks, plan(&[1500, 1500]), "less than a tenth");
    assert_verdict(&disks, plan(&[1000, 1000]), "fits");
}

#[test]
fn shared_volume_is_refused_only_on_evidence() {
    let beside = |other| disks(&[dir("/a", 3000, &[]), other]);
    assert_verdict(&beside(dir("/b", 3004, &[(9, 500)])), plan(&[1800, 1800]), "refused");
    assert_verdict(&beside(dir("/b", 3000, &[])), plan(&[1800, 1800]), "share a volume");
    assert_verdict(&beside(dir("/b", 3500, &[])), plan(&[1800, 1800]), "fits");
}

#[test]
fn replica_must_fit_into_one_directory() {
    let disks = disks(&[dir("/a", 2000, &[]), dir("/b", 5000, &[(9, 1)])]);
    assert_verdict(&disks, plan(&[5001]), "would run out of disk space: one replica");
    assert_verdict(&disks, plan(&[3000]), "the fewest replicas");

    for (path, expected) in [("/a", "refused"), ("/b", "fits")] {
        let mut plan = plan(&[3000]);
        plan.requested.entry(partition(0)).or_default().directories.insert(TARGET, path.to_owned());
        assert_verdict(&disks, plan, expected);
    }
}

#[test]
fn running_move_counts_once_with_its_remaining_bytes() {
    let mut disks = disks(&[dir("/a", 3000, &[(1, 4000)])]);
    disks.brokers.insert(SOURCE, vec![dir("/a", 0, &[(1, 5500)])]);
    let moving =
        Reassignment { replicas: vec![TARGET, SOURCE], adding: vec![TARGET], removing: vec![SOURCE] };
    disks.under_way = Some([(partition(1), moving)].into());

    assert_verdict(&disks, plan(&[1501]), "would run out of disk space: these moves and the running ones");
    assert_verdict(&disks, plan(&[500]), "fits");
    assert_verdict(&disks, plan(&[500, 5500]), "fits");
    assert_verdict(&disks, plan(&[1501, 5500]), "refused");

    disks.brokers.remove(&SOURCE);
    assert_verdict(&disks, plan(&[500]), "size of some partitions is unknown");
}

#[test]
fn only_earlier_waves_free_space() {
    let mut disks = disks(&[dir("/a", 2000, &[(0, 3000)])]);
    disks.brokers.insert(SOURCE, vec![dir("/a", 9000, &[])]);
    let mut swap = plan(&[3000, 3000]);
    swap.moves[0].from = vec![TARGET];
    swap.moves[0].to = vec![SOURCE];
    assert_verdict(&disks, swap.clone(), "refused");

    swap.how.wave = Some(1);
    assert_verdict(&disks, swap.clone(), "only after a delay");
    swap.moves.reverse();
    assert_verdict(&disks, swap, "refused");
}

#[test]
fn unknown_space_warns_unless_nothing_is_copied() {
    for disks in [Disks::default(), disks(&[Directory::default()])] {
        assert_verdict(&disks, plan(&[1]), "cannot check the disk space of broker 2");
        assert_verdict(&disks, plan(&[0]), "fits");
    }
}

#[test]
fn directory_move_counts_the_copies_in_progress() {
    let target = Directory { future_replicas: [(partition(0), 3000)].into(), ..dir("/b", 3000, &[]) };
    let disks = disks(&[dir("/a", 0, &[(0, 5000), (1, 1001)]), target]);
    let moved = |index, to: &str, bytes| {
        let one = DirectoryMove {
            name: String::new(),
            partition: partition(index),
            broker: TARGET,
            from: "/a".to_owned(),
            to: to.to_owned(),
            bytes,
        };
        verdict(&disks, Change::MoveDirectories(vec![one]))
    };

    assert!(moved(1, "/b", 1001).starts_with("refused"));
    assert_eq!(moved(0, "/b", 5000), "fits", "a repeated move");
    assert_eq!(moved(0, "/a", 5000), "fits", "a cancellation");
}

#[test]
fn unsafe_overrides_the_refusal_of_a_saved_plan() {
    let state = |free| State { disks: Some(disks(&[dir("/a", free, &[])])), ..State::default() };
    let change = Change::MoveReplicas(plan(&[3000]));
    let accepted = of(&state(9000), [change.clone()]).consequences();
    assert!(of(&state(10), [change.clone()]).check().is_err());

    let overridden = review(&state(10), &Intent { overrides: Overrides::All, ..change.into() });
    assert!(overridden.check().is_ok() && overridden.check_accepted(&accepted).is_ok());
    assert!(warnings(&overridden).concat().contains("disk space"));
}
