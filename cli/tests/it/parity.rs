//! Checks that every option of Apache Kafka's tools has an equivalent command in `kr`, or is not supported ("no") or not
//! needed ("unneeded"), with a reason. `docs/reference/parity.md` is generated from `docs/reference/parity.tsv`; `UPDATE=1`
//! updates it. The options are those in the `--help` of the tools of Kafka 4.3.1 and, for the scripts that `kr` runs, of 4.4
//! (`tests/data/apache-flags.tsv`).

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use clap::Command;

use kr::parse::tree;

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

/// Returns tool, option and equivalent of every row.
fn rows() -> Vec<(String, String, String)> {
    let text = std::fs::read_to_string(root().join("docs/reference/parity.tsv")).unwrap();
    let row = |line: &str| {
        let mut fields = line.split('\t').map(str::to_owned);
        (fields.next().unwrap(), fields.next().unwrap(), fields.next().expect(line))
    };
    text.lines().map(row).collect()
}

#[test]
fn every_option_of_apache_kafkas_tools_has_a_row() {
    let flags = include_str!("../data/apache-flags.tsv");
    let known: BTreeSet<(&str, &str)> = flags.lines().filter_map(|line| line.split_once('\t')).collect();
    let rows = rows();
    let placed: BTreeSet<(&str, &str)> =
        rows.iter().map(|(tool, flag, _)| (tool.as_str(), flag.as_str())).collect();
    assert_eq!(known.difference(&placed).collect::<Vec<_>>(), Vec::<&(&str, &str)>::new());
    assert_eq!(placed.difference(&known).collect::<Vec<_>>(), Vec::<&(&str, &str)>::new());
}

#[test]
fn every_row_has_a_valid_command_or_a_reason() {
    let mut command = tree::full();
    command.build();
    let wrong: BTreeSet<String> = rows()
        .into_iter()
        .filter_map(|(tool, flag, equivalent)| {
            let why = match equivalent.split_once(' ') {
                Some(("kr", rest)) => missing(&command, rest)?,
                Some(("no:" | "unneeded:", reason)) if !reason.trim().is_empty() => return None,
                _ => "is neither a command nor a reason".to_owned(),
            };
            Some(format!("{tool} {flag}: {equivalent}: {why}"))
        })
        .collect();
    assert!(wrong.is_empty(), "{}", wrong.into_iter().collect::<Vec<_>>().join("\n"));
}

/// The help of a script lists the options that it runs. No other may pass, not even as an abbreviation of one of them.
#[test]
fn script_runs_each_option_of_kafka_or_names_its_equivalent() {
    const RUN: [&str; 6] =
        ["api-versions", "cluster-id", "list-endpoints", "describe", "format", "random-uuid"];
    let mut refused = 0;
    for (tool, flag, equivalent) in rows() {
        let mut line: Vec<&str> = tool.split(' ').collect();
        let help = super::kr(&[line[0], "--help"]).stdout;
        let Some(listed) = help.strip_prefix(&format!("{} supports ", line[0])) else { continue };
        let is_listed = listed.split(".\n").next().unwrap().split(", ").any(|option| option == flag);
        if is_listed || ["--help", "--version"].contains(&flag.as_str()) || RUN.contains(&flag.as_str()) {
            continue;
        }

        line.push(&flag);
        let ran = super::kr(&line);
        let advice = equivalent.split_once(": ").map_or(equivalent.as_str(), |(_, reason)| reason);
        assert!(ran.stderr.contains(&format!("does not support {flag} here")), "{line:?}: {}", ran.stderr);
        assert!(ran.stderr.contains(advice), "{line:?}: {}", ran.stderr);
        refused += 1;
    }
    assert!(refused > 20, "{refused}");
}

/// Returns the first part of a command line that does not exist; hidden commands do not count.
fn missing(root: &Command, line: &str) -> Option<String> {
    let mut command = root;
    for word in line.split_whitespace() {
        let is_value = word.contains("VALUE") || !word.starts_with('-') && !command.has_subcommands();
        if is_value {
            continue;
        }
        if word.starts_with('-') {
            let is_it = |arg: &clap::Arg| {
                !arg.is_hide_set()
                    && (arg.get_long().is_some_and(|long| word == format!("--{long}"))
                        || arg.get_short().is_some_and(|short| word == format!("-{short}")))
            };
            let has = command.get_arguments().any(is_it) || root.get_arguments().any(is_it);
            if !has && word != "--help" && word != "--version" {
                return Some(format!("there is no {word}"));
            }
            continue;
        }
        match command.find_subcommand(word).filter(|found| !found.is_hide_set()) {
            Some(found) => command = found,
            None => return Some(format!("there is no command \"{word}\"")),
        }
    }
    None
}

/// Returns the text of the page. Flags that `kr` has as global options are named once, not for each tool.
fn page() -> String {
    let rows = rows();
    let supported = rows.iter().filter(|(_, _, equivalent)| equivalent.starts_with("kr ")).count();
    let mut global: BTreeSet<String> = BTreeSet::new();
    // For each tool, the equivalents with their flags.
    let mut tools: BTreeMap<&str, Vec<(&str, Vec<String>)>> = BTreeMap::new();
    for (tool, flag, equivalent) in &rows {
        let quoted = format!("`{flag}`");
        if equivalent.strip_prefix("kr ") == Some(flag) {
            global.insert(quoted);
            continue;
        }
        let (tool, quoted) = match tool.split_once(' ') {
            Some((tool, subcommand)) => (tool, format!("`{subcommand} {flag}`")),
            None => (tool.as_ref(), quoted),
        };
        let lines = tools.entry(tool).or_default();
        match lines.iter_mut().find(|(other, _)| other == equivalent) {
            Some((_, flags)) => flags.push(quoted),
            None => lines.push((equivalent, vec![quoted])),
        }
    }
    let mut text = format!(
        "# Apache Kafka's tools and `kr`\n\n\
         The `kr` command for each flag of Apache Kafka's tools: {supported} flags have one, and {} are not supported or not needed.\n\
         `kr` also [runs the common scripts](command-line.md#kafkas-scripts) itself. VALUE is the value of the flag.\n\
         A negative number or a regular expression may need another form; see the `--help` of the command.\n\
         `.ci/refresh` generates this page from `parity.tsv`.\n\n\
         Unless a table lists them, these flags are the same in `kr`:\n{}.\n",
        rows.len() - supported,
        Vec::from_iter(global).join(", ")
    );
    for (tool, lines) in &tools {
        text.push_str(&format!("\n## {tool}\n\n| flag | in `kr` |\n|---|---|\n"));
        for (equivalent, flags) in lines {
            let equivalent = match equivalent.split_once(": ") {
                Some(("no", reason)) => format!("not supported: {reason}"),
                Some(("unneeded", reason)) => format!("not needed: {reason}"),
                _ => format!("`{equivalent}`"),
            };
            text.push_str(&format!("| {} | {equivalent} |\n", flags.join(", ")));
        }
    }
    text
}

#[test]
fn table_is_up_to_date() {
    let text = page();
    let file = root().join("docs/reference/parity.md");
    if std::env::var_os("UPDATE").is_some() {
        std::fs::write(&file, &text).unwrap();
    }
    let written = std::fs::read_to_string(&file).unwrap_or_default();
    assert!(written == text, "docs/reference/parity.md is outdated, run: .ci/refresh");
}

/// In debug builds, clap also checks that the options of a command have different names.
#[test]
fn command_tree_is_consistent() {
    tree::full().debug_assert();
}
