//! Runs every command of `kr dev` that asks at a pseudoterminal. Only an answer that is typed after the question may confirm.

use kr::parse::tree;

use super::typing::{self, OTHER_ANSWERS, answer, earlier_inputs, shown};
use super::{User, words};

/// Command lines that ask, in an order in which each can succeed.
const LINES: [&str; 5] = [
    "dev snapshot save base",
    "dev snapshot restore base",
    "dev snapshot delete base",
    "dev node replace-disk 1 --unsafe",
    "dev down --delete",
];

#[test]
fn every_command_that_asks_is_covered() {
    let root = tree::full();
    let mut asking = tree::leaves(&root);
    asking.retain(|leaf| leaf.path.starts_with("dev "));
    asking.retain(|leaf| leaf.command.get_arguments().any(|arg| arg.get_id() == "yes"));

    assert!(!asking.is_empty());
    for leaf in asking {
        assert!(LINES.iter().any(|line| line.starts_with(&leaf.path)), "add a line for kr {}", leaf.path);
    }
}

#[test]
fn only_y_or_yes_after_the_question_confirms() {
    let user = User::new();
    user.done(&words("dev up -d --port 0 --quorum dynamic --topic orders:1:3"));
    user.done(&words("dev snapshot save base"));

    let inputs = earlier_inputs();
    for (turn, line) in LINES.into_iter().enumerate() {
        let record = u32::try_from(turn).unwrap();
        user.produce("orders", record..record + 1);
        let state = || (user.consume("orders"), user.done(&words("dev snapshot list -o json")));
        let before = state();

        let confirmation = if turn % 2 == 0 { "y\r" } else { "yes\r" };
        let declined = [(&*inputs[turn], OTHER_ANSWERS[turn], 6), (&*inputs[turn + 3], "\x03", 130)];
        for (input, keys, code) in declined {
            let mut terminal = typing::start(user.home.path(), &words(line), input);
            assert_eq!(answer(&mut terminal, keys), code, "{line}\n{}", shown(&terminal));
        }
        assert_eq!(state(), before, "{line}");

        let mut terminal = typing::start(user.home.path(), &words(line), "n\r");
        assert_eq!(answer(&mut terminal, confirmation), 0, "{line}\n{}", shown(&terminal));
    }
}
