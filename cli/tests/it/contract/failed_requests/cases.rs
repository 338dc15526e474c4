//! Command lines whose requests are failed: the rows of the contract, and those of `cases.txt`.

use std::fmt;

use kr::parse::tree;

use crate::contract::rows::{Effect, ROWS};
use crate::contract::{TREE, cluster_commands, has_json_output};

/// Commands that have no case, with their subcommands, and the reason.
const WITHOUT_CASE: &[(&str, &str)] = &[
    ("completion", "it sends no request"),
    ("context trust", "it sends no request"),
    ("man", "it sends no request"),
    ("dev", "it controls the processes of a local cluster"),
    ("migrate rehearse", "it starts its own cluster"),
    ("migrate config", "it works on files"),
    ("migrate dry-run", "it works on the data of ZooKeeper"),
    ("migrate export", "it works on the data of ZooKeeper"),
    ("migrate plan", "it has the inputs of `migrate check`"),
    ("migrate prepare", "it has the inputs of `migrate check`"),
    ("migrate post", "it needs a metadata log, which the fake cluster lacks"),
    ("migrate rollback", "it needs a metadata log, which the fake cluster lacks"),
    ("migrate verify", "it needs a metadata log, which the fake cluster lacks"),
    ("perf", "its result is a measurement, which differs in every run"),
    ("tail", "its row can wait for new records without end, so `cases.txt` has one that stops"),
    ("tui", "it has no final result, and shares its requests with `pulse`"),
    ("watch", "it has no final result, and shares its requests with `pulse`"),
    ("group get", "it is `group describe`"),
    ("offset reset", "it is `group reset`"),
    ("topic consume", "it is `consume`"),
    ("topic get", "it is `topic describe`"),
    ("topic produce", "it is `produce`"),
];

/// Command line with the cluster that it runs on.
pub struct Case {
    /// Name of the scene.
    pub scene: String,
    /// Command lines that run first, without faults.
    pub preparation: Vec<String>,
    /// Command line without `kr`.
    pub line: String,
    /// Exit code of the undisturbed run. It shows that the command finds what the scene has.
    pub code: u8,
    /// True if every sample has this case.
    pub runs_always: bool,
}

impl fmt::Display for Case {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "kr {} [{}]", self.line, self.scene)
    }
}

/// Returns all cases.
pub fn all() -> Vec<Case> {
    let mut cases = from_file();
    for row in cluster_commands().filter(|row| !is_left_out(row.leaf)) {
        let yes = if row.effect == Effect::LosesData { " --yes" } else { "" };
        let output = if has_json_output(row.leaf) { " -o json" } else { "" };
        let line = format!("{} {}{yes}{output}", row.leaf, row.args);
        cases.push(Case {
            scene: "contract".to_owned(),
            preparation: Vec::new(),
            line,
            code: 0,
            runs_always: false,
        });
    }
    cases
}

fn from_file() -> Vec<Case> {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/it/contract/failed_requests/cases.txt");
    let text = std::fs::read_to_string(path).unwrap();

    let mut cases = Vec::new();
    let mut scene = "";
    for entry in text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        let Some((code, lines)) = entry.split_once(' ') else {
            scene = entry.trim_matches(['[', ']']);
            continue;
        };
        let mut lines: Vec<String> = lines.split("; ").map(str::to_owned).collect();
        cases.push(Case {
            scene: scene.to_owned(),
            line: lines.pop().unwrap(),
            preparation: lines,
            code: code.trim_end_matches('!').parse().unwrap(),
            runs_always: code.ends_with('!'),
        });
    }
    cases
}

fn starts_with_command(line: &str, command: &str) -> bool {
    line.strip_prefix(command).is_some_and(|rest| rest.is_empty() || rest.starts_with(' '))
}

fn is_left_out(leaf: &str) -> bool {
    WITHOUT_CASE.iter().any(|(command, _)| starts_with_command(leaf, command))
}

#[test]
fn every_command_has_a_case_or_a_reason() {
    let cases = all();
    let mut leaves: Vec<String> = tree::leaves(&TREE).into_iter().map(|leaf| leaf.path).collect();
    for (command, _) in WITHOUT_CASE {
        assert!(leaves.iter().any(|leaf| starts_with_command(leaf, command)), "{command} no longer exists");
    }

    leaves.retain(|leaf| {
        let is_local = ROWS.iter().any(|row| row.leaf == leaf && row.effect == Effect::Local);
        let has_case = cases.iter().any(|case| starts_with_command(&case.line, leaf));
        !is_local && !has_case && !is_left_out(leaf)
    });
    assert!(leaves.is_empty(), "add a line to contract/failed_requests/cases.txt for: {leaves:?}");
}
