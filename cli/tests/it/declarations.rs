//! Checks that every command and every argument has its declaration, and says what to add if one is missing.

use clap::{Arg, Command, ValueHint};
use clap_complete::{ArgValueCandidates, ArgValueCompleter};
use kr::declaration::{Dash, Declaration, Names, Selects};
use kr::parse::tree::{self, Leaf};

/// Placeholders that never stand for a name, so that their arguments need not declare `Names::FreeText`.
const NO_NAMES: &str = "ADDRESS BYTES BYTES/S COUNT DURATION EXPR FD FORMAT INTERVAL N NUMBER OFFSET \
    PARTITIONS PATH PORT POSITION RATE REGEX SIZE TEXT TIME URL";

#[test]
fn every_command_and_argument_is_declared() {
    let root = tree::full();
    let leaves = tree::leaves(&root);

    let mut faults = faults_of_arguments("kr", &root);
    for leaf in &leaves {
        faults.extend(fault_of_command(leaf).map(|fault| format!("kr {}: {fault}", leaf.path)));
        faults.extend(faults_of_arguments(&format!("kr {}", leaf.path), leaf.command));
    }
    let unknown = Declaration::all().filter(|(path, _)| leaves.iter().all(|leaf| leaf.path != *path));
    faults.extend(unknown.map(|(path, _)| format!("kr {path} does not exist: correct its `declare!`")));

    assert!(faults.is_empty(), "{}\nThe values are described in cli/src/declaration.", faults.join("\n"));
}

#[test]
fn missing_declarations_are_reported_with_the_code_to_add() {
    let command = Command::new("new");
    let leaf = Leaf { path: "topic new".to_owned(), command: &command, is_hidden: false };
    assert!(fault_of_command(&leaf).unwrap().contains("declare!(\"topic new\""));

    let operand = Arg::new("topic").value_name("TOPIC");
    assert!(fault_of_argument(&operand).unwrap().contains("add = Names::"));
    let operand = operand.add(Names::TOPICS);
    assert!(fault_of_argument(&operand).unwrap().contains("add = Dash::"));
    assert_eq!(fault_of_argument(&operand.add(Dash::PipedNames)), None);
}

fn fault_of_command(leaf: &Leaf<'_>) -> Option<String> {
    let path = &leaf.path;
    let Some(declaration) = Declaration::find(path) else {
        return Some(format!("add `declare!({path:?}, selects: Cluster, needs: []);` to its file"));
    };
    if Declaration::all().filter(|(declared, _)| declared == path).count() > 1 {
        return Some("keep only one `declare!`".to_owned());
    }

    let has_argument = |id: &str| leaf.command.get_arguments().any(|arg| arg.get_id() == id);
    let takes_options_of_hints = match declaration.selects {
        Selects::Cluster => !path.starts_with("dev "),
        Selects::Migration => has_argument("folder"),
        Selects::DevCluster => leaf.command.get_arguments().any(|arg| arg.get_long() == Some("name")),
        Selects::ConfigFile | Selects::Nothing => true,
    };
    if !takes_options_of_hints && !leaf.is_hidden {
        return Some(format!(
            "change `selects: {:?}`, which does not fit its arguments",
            declaration.selects
        ));
    }
    None
}

fn faults_of_arguments(line: &str, command: &Command) -> Vec<String> {
    let with_values =
        command.get_arguments().filter(|arg| arg.get_action().takes_values() && !arg.is_hide_set());
    with_values
        .filter_map(|arg| Some(format!("{line}, `{}`: {}", arg.get_id(), fault_of_argument(arg)?)))
        .collect()
}

fn fault_of_argument(arg: &Arg) -> Option<&'static str> {
    match arg.get::<Names>() {
        None if is_completed_by_clap(arg) || takes_no_name(arg) => None,
        None => Some("add its kind of names, such as `#[arg(add = Names::TOPICS)]` or `Names::FreeText`"),
        Some(Names::FreeText) => None,
        Some(_) if arg.is_positional() && arg.get::<Dash>().is_none() => {
            Some("add `#[arg(add = Dash::PipedNames)]` to read names from a pipe, or else `Dash::AsTyped`")
        }
        Some(_) => None,
    }
}

fn is_completed_by_clap(arg: &Arg) -> bool {
    !arg.get_possible_values().is_empty()
        || arg.get_value_hint() == ValueHint::AnyPath
        || arg.get::<ArgValueCandidates>().is_some()
        || arg.get::<ArgValueCompleter>().is_some()
}

fn takes_no_name(arg: &Arg) -> bool {
    let Some([placeholder]) = arg.get_value_names() else { return false };
    NO_NAMES.split(' ').any(|known| known == placeholder.as_str())
}

#[test]
fn declared_rights_name_existing_commands_and_arguments() {
    let root = tree::full();
    let mut unknown = Vec::new();
    for right in kr::declaration::rights::RIGHTS {
        for path in right.commands.split('|') {
            let command =
                path.split(' ').try_fold(&root, |command, word| command.find_subcommand(word)).expect(path);
            let ids = right.conditions.iter().map(|(id, _)| *id).chain(right.named_by);
            unknown.extend(
                ids.filter(|id| command.get_arguments().all(|arg| arg.get_id() != id)).map(|id| (path, id)),
            );
        }
    }
    assert_eq!(unknown, []);
}
