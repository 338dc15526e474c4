//! Rules for names that a shell or a spreadsheet would run: they stay text in everything that commands print.

use kr_test_support::fake::Reply;

use super::rows::{Effect, Row};
use super::{TestRun, check_rule, cluster_commands, has_json_output, sample_rows};

/// Names in the rows and in the cluster, with replacements of the same length.
const NAMES: [(&str, &str); 7] = [
    ("billing", "=$(x);1"),
    ("orders", "=$(x);"),
    ("import", "@$(x);"),
    ("latency", "=$(x);2"),
    ("audit", "=$(x)"),
    ("shop", "$(x)"),
    ("nope", "$(y)"),
];

/// Starts a cluster whose responses contain the replacements, which it also accepts in place of its groups and topics.
fn cluster_with_dangerous_names() -> TestRun {
    let test = TestRun::new();
    let mut state = test.cluster.state();
    for (name, dangerous) in NAMES {
        if let Some(group) = state.groups.remove(name) {
            state.groups.insert(dangerous.to_owned(), group);
        }
        if let Some(topic) = state.topics.remove(name) {
            state.topics.insert(dangerous.to_owned(), topic);
        }
    }
    for group in state.groups.values_mut() {
        let committed = std::mem::take(&mut group.committed).into_iter();
        group.committed =
            committed.map(|((topic, index), offset)| ((replaced(&topic), index), offset)).collect();
    }
    drop(state);
    test.cluster.twist(|_, mut answer| {
        for (name, dangerous) in NAMES {
            while let Some(at) = answer.windows(name.len()).position(|part| part == name.as_bytes()) {
                answer[at..at + name.len()].copy_from_slice(dangerous.as_bytes());
            }
        }
        Reply::Raw(answer)
    });
    test
}

fn replaced(text: &str) -> String {
    NAMES.iter().fold(text.to_owned(), |text, (name, dangerous)| text.replace(name, dangerous))
}

/// Returns the commands in backticks that a text suggests.
fn suggested(text: &str) -> impl Iterator<Item = &str> {
    text.split("`kr ").skip(1).filter_map(|rest| Some(rest.split_once('`')?.0))
}

#[test]
fn suggested_commands_quote_names_and_address_the_same_cluster() {
    // `wait` would wait for a topic that does not exist.
    let rows = cluster_commands().filter(|row| row.leaf != "wait");
    check_rule(sample_rows("quoted names", rows), |row| {
        let consent: &[&str] = if row.effect == Effect::LosesData { &["--yes"] } else { &[] };
        let missing = Some(row.none).filter(|args| !args.is_empty());
        for args in missing.into_iter().chain([row.args]) {
            let test = cluster_with_dangerous_names();
            let ran =
                test.run(row.leaf, &replaced(args), &[consent, &["-c", "prod", "--timeout", "5s"]].concat());
            let page = ran.page();
            for command in suggested(&page) {
                let is_quoted = command.split('\'').step_by(2).all(|outside| !outside.contains("$("));
                let is_local =
                    ["dev", "context", "migrate", "journal"].iter().any(|noun| command.starts_with(noun));
                if !is_quoted || !(is_local || command.contains("-c prod") || command.contains("--help")) {
                    return Err(format!("`kr {command}`\n{page}"));
                }
            }
        }
        Ok(())
    });
}

#[test]
fn csv_contains_no_formulas() {
    let has_csv = |row: &&Row| row.effect == Effect::Reads && row.leaf != "wait" && has_json_output(row.leaf);
    check_rule(cluster_commands().filter(has_csv), |row| {
        let csv = cluster_with_dangerous_names().run(row.leaf, &replaced(row.args), &["-o", "csv"]).stdout;
        let mut reader = csv::Reader::from_reader(csv.as_bytes());
        let has_formula =
            reader.records().flatten().any(|row| row.iter().any(|cell| cell.starts_with(['=', '@'])));
        // These commands show that the names reach the output.
        let lacks_name =
            matches!(row.leaf, "group list" | "topic list" | "txn list") && !csv.contains("$(x)");
        if has_formula || lacks_name { Err(csv) } else { Ok(()) }
    });
}
