//! Tests that the same risk gets the same warning, confirmation and limit, whichever command causes it.

use kr_test_support::fake::batch;
use kr_wire::compression::Codec;

use super::Fixture;

const TOO_FEW_REPLICAS: &str = "fewer replicas than min.insync.replicas";

fn with_min_isr(value: &str) -> Fixture {
    let desk = Fixture::with("");
    desk.cluster.state().config_defaults.insert("min.insync.replicas".to_owned(), value.to_owned());
    desk
}

#[test]
fn max_blast_counts_the_partitions_that_a_command_changes() {
    for (most, code) in [(2, 6), (3, 0)] {
        for line in [
            "topic set-rf orders 2",
            "reassign run PLAN --no-wait",
            "topic trim orders --to end",
            "topic add-partitions orders 6",
            "partition leaders elect --preferred -t orders",
            "group reset billing -t orders --to latest",
            "offset delete billing -t orders",
        ] {
            let desk = Fixture::with(&format!("max_blast = {most}"));
            for index in 0..3 {
                desk.commit("billing", "orders", index, 0);
                let mut state = desk.cluster.state();
                state.partition("orders", index).append(&batch(&["a"], Codec::None)).unwrap();
                state.partition("orders", index).leader = 2;
            }
            let ran = desk.line(&format!("{line} --yes").replace("PLAN", &desk.plan(0..3, "[1,2]")));
            assert_eq!(ran.code, code, "{line}: {}", ran.page());
            assert_eq!(ran.stderr.contains("it changes 3 partitions"), code == 6, "{line}: {}", ran.page());
        }
    }
}

#[test]
fn undo_has_the_size_of_the_change() {
    let desk = Fixture::with("max_blast = 1");
    assert_eq!(desk.line("topic config set orders segment.ms=5 segment.bytes=5").code, 0);
    let ran = desk.line("undo LAST_ID");
    assert_eq!(ran.code, 0, "{}", ran.page());
}

#[test]
fn every_way_to_a_single_replica_warns_and_asks() {
    let desk = with_min_isr("2");
    let check = |line: &str| {
        for (more, code) in [(" --dry-run", 0), ("", 6)] {
            let ran = desk.line(&format!("{line}{more}"));
            assert_eq!(ran.code, code, "{line}: {}", ran.page());
            for warning in [TOO_FEW_REPLICAS, "topic with one replica"] {
                assert!(ran.stderr.contains(warning), "{line}: {}", ran.page());
            }
        }
    };
    check("topic set-rf orders 1");
    check(&format!("reassign run {}", desk.plan(0..3, "[1]")));
    assert_eq!(desk.line("topic set-rf orders 1 --yes").code, 0);
    // Adding replicas deletes nothing, so a script needs no --yes.
    assert_eq!(desk.line("topic set-rf orders 3").code, 0);
    check("undo LAST_ID");
}

#[test]
fn every_way_to_raise_min_isr_above_the_replicas_warns() {
    let desk = with_min_isr("1");
    let check = |line: &str| {
        let ran = desk.line(&format!("{line} --dry-run"));
        assert!(ran.code == 0 && ran.stderr.contains(TOO_FEW_REPLICAS), "{line}: {}", ran.page());
    };
    check("topic create new -r 3 -C min.insync.replicas=4");
    check("topic config set orders min.insync.replicas=4");
    check("topic config set orders min.insync.replicas=4");
    check("broker config set --default min.insync.replicas=4");
    for value in [4, 2] {
        assert_eq!(desk.line(&format!("topic config set orders min.insync.replicas={value} --yes")).code, 0);
    }
    check("undo LAST_ID");
    assert!(
        !desk.line("broker config set --default min.insync.replicas=4").stderr.contains(TOO_FEW_REPLICAS)
    );
}

#[test]
fn min_isr_above_the_current_isr_warns_of_rejected_writes() {
    let desk = with_min_isr("1");
    desk.cluster.state().partition("orders", 1).isr = vec![2];
    let ran = desk.line("topic config set orders min.insync.replicas=2 --dry-run");
    assert!(ran.stderr.contains("orders-1 keeps 1 replica in sync and needs 2"), "{}", ran.page());
}

#[test]
fn dry_run_of_a_shorter_retention_names_the_loss() {
    let desk = Fixture::with("");
    desk.cluster.state().config_defaults.insert("retention.ms".to_owned(), "100".to_owned());
    assert_eq!(desk.line("topic config set orders retention.ms=900").stderr, "");
    let harmless = desk.line("topic config set orders retention.ms=5 --dry-run");
    assert!(
        !harmless.stderr.contains("deleted") && !harmless.stdout.contains("--yes"),
        "{}",
        harmless.page()
    );

    desk.cluster.state().partition("orders", 0).append(&batch(&["a"], Codec::None)).unwrap();
    for line in [
        "topic config set orders retention.ms=5",
        "topic config unset orders retention.ms",
        "undo LAST_ID --unsafe=unstated-loss",
    ] {
        let ran = desk.line(&format!("{line} --dry-run"));
        assert!(ran.stderr.contains("older records will be deleted"), "{line}: {}", ran.page());
    }
}

#[test]
fn trim_names_the_groups_that_lose_unread_records() {
    let desk = Fixture::with("");
    desk.cluster.state().partition("orders", 0).append(&batch(&["a", "b", "c"], Codec::None)).unwrap();
    desk.commit("billing", "orders", 0, 1);
    desk.commit("audit", "orders", 0, 3);
    let ran = desk.line("topic trim orders --to end --dry-run -q");
    assert_eq!(ran.stderr, "warning: group \"billing\" loses up to 2 records that it has not read\n");
}

#[test]
fn undo_of_a_reset_asks_like_a_reset() {
    let desk = Fixture::with("");
    desk.cluster.state().partition("orders", 0).append(&batch(&["a"], Codec::None)).unwrap();
    desk.commit("billing", "orders", 0, 1);
    assert_eq!(desk.line("group reset billing -t orders:0 --to earliest --yes").code, 0);
    assert_eq!(desk.line("undo LAST_ID").code, 6);
}

#[test]
fn undo_is_protected_only_by_the_rules_of_its_own_operation() {
    let desk = Fixture::with("protected = [\"broker.config\"]");
    assert_eq!(desk.line("topic config set orders segment.ms=5").code, 0);
    assert_eq!(desk.line("undo LAST_ID").code, 0);
}
