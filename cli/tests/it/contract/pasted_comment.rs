//! Rule for a comment that the shell passes on as arguments: no command changes anything.

use kr::parse::tree;

use super::rows::ROWS;
use super::{TREE, TestRun, changing_commands, has_option};

const REFUSAL: &str = "looks like the start of a comment";

#[test]
fn every_changing_command_refuses_a_comment() {
    let mut commands: Vec<String> = tree::leaves(&TREE).into_iter().map(|leaf| leaf.path).collect();
    commands.retain(|command| {
        has_option(command, "dry_run")
            || has_option(command, "yes")
            || changing_commands().any(|row| row.leaf == command)
    });
    commands.extend(["produce", "dev kill", "context rename"].map(str::to_owned));

    let test = TestRun::new();
    for command in commands {
        let args = ROWS.iter().find(|row| row.leaf == command).map_or("", |row| row.args);
        let ran = test.run(&command, args, &["#", "all", "orders"]);
        assert!(ran.code == 2 && ran.stderr.contains(REFUSAL), "{command}: {}", ran.page());
    }
    assert!(test.run("topic delete", "--yes -- audit # orders", &[]).stderr.contains(REFUSAL));
    assert!(test.run("topic delete", "--yes audit #keep orders", &[]).stderr.contains(REFUSAL));
    assert!(test.writes().is_empty());
}

#[test]
fn number_sign_is_still_a_valid_name_and_value() {
    let test = TestRun::new();
    for (command, args) in [
        ("produce", "orders -k #"),
        ("group create", "-t orders --to earliest -- #"),
        ("group create", "#general -t orders --to earliest"),
        ("group describe", "#"),
        ("group delete", "--yes -- #"),
    ] {
        let ran = test.run(command, args, &[]);
        assert_eq!(ran.code, 0, "{command}: {}", ran.page());
    }
    assert!(!test.cluster.state().groups.contains_key("#"));
}
