//! Tests of help, version and wrong usage.

use super::kr;

#[test]
fn help_of_dev_groups_its_verbs() {
    assert!(kr(&["dev", "--help"]).stdout.contains("\n Faults\n  fault "));
}

#[test]
fn command_of_another_tool_gets_a_hint_with_the_equivalent() {
    insta::assert_snapshot!(kr(&["create", "topic", "orders"]).page(), @"
    [exit 2]
    [stderr]
    error: unrecognized subcommand 'create'
    hint: did you mean `kr topic create orders`?
    ");
}

#[test]
fn version_is_printed_on_stdout() {
    let ran = kr(&["--version"]);
    assert_eq!((ran.code, ran.stdout.as_str()), (0, concat!("kr ", env!("CARGO_PKG_VERSION"), "\n")));
}

#[test]
fn wrong_usage_exits_with_2_and_prints_to_stderr() {
    for args in [
        &["topik", "list"][..],
        &["topic", "list", "--no-such-flag"],
        &["topic", "describe"],
        &["topic", "create", "t", "-p", "0"],
        &["topic", "create", "t", "-C", "novalue"],
        &["consume"],
        &["consume", "t", "--commit"],
        &["consume", "t", "-f", "%q"],
        &["produce"],
        &["topic", "list", "-X", "novalue"],
        &["topic", "list", "-X", "security.protocol=SASL_SSL"],
        &["topic", "list", "-b", "no address:x"],
    ] {
        let ran = kr(args);
        assert_eq!((ran.code, ran.stdout.as_str()), (2, ""), "{args:?}: {}", ran.stderr);
        assert!(!ran.stderr.is_empty());
    }
}

#[test]
fn number_with_a_unit_or_separator_is_explained() {
    for args in [&["consume", "t", "-n", "1k"][..], &["topic", "create", "t", "-p", "1,000"]] {
        let ran = kr(args);
        assert!(ran.stderr.contains(": use a whole number, such as 1000"), "{}", ran.page());
        assert_eq!(ran.code, 2);
    }
}

#[test]
fn unsupported_options_are_rejected() {
    insta::assert_snapshot!(kr(&["topic", "list", "-X", "security.protocol=SASL_SSL"]).page(), @r"
    [exit 2]
    [stderr]
    error: sasl.mechanism is missing: security.protocol requires SASL
    hint: for Kerberos with the ticket of kinit, set sasl.mechanism=GSSAPI
    ");
}

#[test]
fn plural_nouns_are_accepted() {
    for args in [&["topics", "ls", "--help"][..], &["groups", "ls", "--help"]] {
        assert_eq!(kr(args).code, 0, "{args:?}");
    }
}

#[test]
fn help_fits_a_screen() {
    const LINES_MAX: usize = 62;
    let root = kr::parse::tree::full();
    let leaves = kr::parse::tree::leaves(&root);
    let is_everyday =
        |path: &&str| ["topic ", "group ", "partition ", "offset "].iter().any(|noun| path.starts_with(noun));
    let paths = || leaves.iter().filter(|leaf| !leaf.is_hidden).map(|leaf| leaf.path.as_str());
    let long =
        paths().filter(is_everyday).chain(["", "dev", "doctor", "tui"]).map(|path| format!("{path} --help"));
    let lengths = long.chain(paths().map(|path| format!("{path} -h"))).map(|line| {
        let words: Vec<String> = line.split_whitespace().map(str::to_owned).collect();
        (kr::syntax::help::page(&root, &words, Some(100)).lines().count(), line)
    });
    assert_eq!(Vec::from_iter(lengths.filter(|(lines, _)| *lines > LINES_MAX)), []);
}

#[test]
fn help_points_to_the_options_that_it_omits() {
    let (page, shared) = (kr(&["help", "topic", "list"]).stdout, kr(&["help", "options"]).stdout);
    for text in ["-b, --bootstrap-server", "-c, --context", "--sort-by", "Examples:", "`kr help options`"] {
        assert!(page.contains(text), "{text}\n{page}");
    }
    assert!(!page.contains("--proxy") && shared.contains("--proxy <URL>") && shared.contains("--sort-by <"));
    let (short, long) = (kr(&["dev", "up", "-h"]).stdout, kr(&["dev", "up", "--help"]).stdout);
    assert!(
        short.contains("--racks,") && !short.contains("--racks <") && long.contains("--racks <"),
        "{short}"
    );
}

#[test]
fn long_lists_of_options_are_divided_by_headings() {
    const OPTIONS_MAX: usize = 14;
    let root = kr::parse::tree::full();
    for leaf in kr::parse::tree::leaves(&root) {
        let shown = leaf.command.get_arguments().filter(|arg| !arg.is_hide_set() && !arg.is_positional());
        let mut headings: Vec<&str> = shown.map(|arg| arg.get_help_heading().unwrap_or("Options")).collect();
        headings.sort_unstable();

        for section in headings.chunk_by(|a, b| a == b) {
            assert!(
                section.len() <= OPTIONS_MAX,
                "kr {}: divide {:?} with help_heading",
                leaf.path,
                section[0]
            );
        }
    }
}

#[test]
fn long_pages_begin_with_the_everyday_options_and_end_with_the_global_ones() {
    for (line, everyday) in [
        ("dev up --help", ["--detach", "--nodes", "--port"]),
        ("consume --help", ["--follow", "--json", "--where"]),
        ("produce --help", ["--key", "--header", "--json"]),
        ("copy --help", ["--from <", "--to <", "--verify"]),
        ("migrate check --help", ["--fail-on", "--only", "--report"]),
    ] {
        let page = kr(&line.split(' ').collect::<Vec<_>>()).stdout;
        let sections: Vec<&str> = page
            .split("\n\n")
            .filter(|text| text.contains(":\n  -") || text.contains(":\n      --"))
            .collect();

        assert!(everyday.iter().all(|option| sections[0].contains(option)), "{page}");
        assert!(sections.last().unwrap().starts_with("Global options:"), "{page}");
    }
}

#[test]
fn help_of_an_unknown_verb_gets_a_hint_with_a_command() {
    for line in ["topic alter --help", "topic alter -h", "topic alter orders --help"] {
        let ran = kr(&line.split(' ').collect::<Vec<_>>());
        assert!(ran.stderr.contains("`kr topic ") && !ran.stderr.contains("hint: \n"), "{}", ran.page());
    }
}
