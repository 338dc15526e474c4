//! Tests of the help and hints that everyday commands give, and of the cases in which they stay quiet.

use kr::parse::tree;
use kr_test_support::fake::batch;
use kr_wire::compression::Codec;

use super::{FakeCluster, Ran, kr, kr_on};

fn run(line: &str) -> Ran {
    let cluster = FakeCluster::start(1);
    cluster.state().add_topic("orders", 1);
    cluster.state().partition("orders", 0).append(&batch(&["a", "b", "c"], Codec::None)).unwrap();
    cluster.state().groups.entry("billing".to_owned()).or_default();
    kr_on(&cluster, &Vec::from_iter(line.split(' ')))
}

#[test]
fn first_screen_of_every_help_page_has_the_usage_and_all_examples() {
    const SCREEN_LINES: usize = 24;
    let root = tree::full();
    let mut missing = Vec::new();
    for leaf in tree::leaves(&root).iter().filter(|leaf| !leaf.is_hidden) {
        let words: Vec<String> = leaf.path.split(' ').chain(["--help"]).map(str::to_owned).collect();
        let page = kr::syntax::help::page(&root, &words, Some(80));
        let screen: String = page.lines().take(SCREEN_LINES).collect();

        let examples = page.lines().skip_while(|line| !line.starts_with("Examples"));
        let mut wanted = examples.take_while(|line| !line.is_empty()).chain(["Examples", "Usage:"]);
        if !wanted.all(|line| screen.contains(line)) {
            missing.push(leaf.path.clone());
        }
    }
    assert!(missing.is_empty(), "{missing:?}");
}

#[test]
fn first_screen_of_large_commands_has_their_everyday_options() {
    for (command, option) in
        [("dev up", "--schema-registry"), ("produce", "-p, --partition N"), ("consume", "-F, --follow")]
    {
        let words: Vec<String> = command.split(' ').chain(["--help"]).map(str::to_owned).collect();
        let page = kr::syntax::help::page(&tree::full(), &words, Some(80));
        assert!(page.lines().take(24).any(|line| line.ends_with(option)), "{page}");
    }
}

#[test]
fn long_help_lists_common_options_before_rare_ones() {
    let page = kr(&["dev", "up", "--help"]).stdout;
    assert!(page.find("-d, --detach").unwrap() < page.find("--ephemeral").unwrap(), "{page}");
}

#[test]
fn list_says_that_a_name_matches_nothing() {
    for (line, hint) in [
        ("topic list orders*", "no topic is named \"orders*\"; for a pattern, use --prefix or --regex"),
        ("topic list --regex ord*", "no topic matches \"ord*\"; --regex must match the whole name"),
        ("group list bill", "no group is named \"bill\""),
        ("group list --prefix x", "no group starts with \"x\""),
    ] {
        let ran = run(&format!("{line} -o name"));
        assert!(ran.code == 0 && ran.stdout.is_empty() && ran.stderr.contains(hint), "{}", ran.page());
    }
}

#[test]
fn list_has_no_hint_if_the_name_matches_or_with_quiet() {
    for line in ["topic list orders", "group list billing --state stable", "topic list x --quiet"] {
        assert_eq!(run(line).stderr, "", "{line}");
    }
}

#[test]
fn empty_range_reads_nothing_and_reversed_range_fails() {
    for (range, code) in [("0:0", 0), ("1:1", 0), ("3:3", 0), ("2:1", 2)] {
        let ran = run(&format!("consume orders -o {range}"));
        assert_eq!((ran.code, ran.stdout.as_str()), (code, ""), "{range}: {}", ran.stderr);
    }
}

#[test]
fn properties_given_as_config_get_a_hint() {
    let directory = tempfile::tempdir().unwrap();
    for (name, has_hint) in [("server.properties", true), ("client.conf", true), ("config.toml", false)] {
        let file = directory.path().join(name);
        std::fs::write(&file, "security.protocol=SSL\n").unwrap();

        let ran = kr(&["context", "list", "--config", file.to_str().unwrap()]);
        assert_eq!(ran.code, 2);
        for option in ["--command-config", "--properties"] {
            assert_eq!(ran.stderr.contains(option), has_hint, "{}", ran.page());
        }
    }
}
