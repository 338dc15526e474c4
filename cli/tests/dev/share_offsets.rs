//! Changes of the start offsets of share groups, and their undo.

use super::{User, text, words};

/// Returns a cluster in which the classic group `c` and the share group `s` are at offset 1 of 3.
fn cluster() -> User {
    let user = User::new();
    user.done(&words("dev up -d -n 1 --port 0 --topic jobs:1:1"));
    user.produce("jobs", 0..3);
    user.done(&words("group create s --type share -t jobs --to 1"));
    user.done(&words("group create c -t jobs --to 1"));
    user
}

#[test]
fn undo_does_not_skip_the_reset_of_a_share_group_to_its_own_offset() {
    let user = cluster();
    let said = text(&user.kr(&words("group reset s -t jobs --to current --yes")).stderr);
    assert!(!said.contains("warning"), "{said}");
    let (code, said) = user.fails(&words("undo LAST_ID --yes"));
    assert!(code == 1 && said.contains("cannot be undone"), "{said}");
    assert!(user.done(&words("offset export c")).contains("jobs,0,1"));
}

#[test]
fn undo_restores_the_other_groups_and_names_the_share_groups() {
    let user = cluster();
    for change in ["group reset --all-groups -t jobs --to latest --yes", "group delete c s --yes"] {
        user.done(&words(change));
        let (code, said) = user.fails(&words("undo LAST_ID --yes"));
        assert!(code == 1 && said.contains("cannot restore share group \"s\""), "{said}");
        assert!(user.done(&words("offset export c")).contains("jobs,0,1"));
    }
}
