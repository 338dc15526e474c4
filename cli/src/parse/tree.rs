//! The command tree for parsing, completion and documentation: the tree derived by clap, with the options that all
//! commands of a kind have in common.

use std::ffi::OsString;

use clap::error::ErrorKind;
use clap::{Arg, ArgMatches, Args as _, Command, CommandFactory, FromArgMatches};

use crate::commands::connect::ConnectCommand;
use crate::commands::{self, BUILDERS, Cli, Heading, Unbuilt, dev};
use crate::output::options::{ExtraFormat, ViewArgs};
use crate::output::{condition, schemas, watch_option};
use crate::parse::config_pair;
use crate::process::discard::discard;
use crate::syntax::split_line::{SplitLine, needs_verb};
use crate::syntax::vocabulary;

/// Command line as values and as clap has matched it.
pub type Parsed = Result<(Cli, ArgMatches), clap::Error>;

/// Parses a command line.
///
/// Returns clap's errors, which include requests for help and the version.
pub fn parse(words: &[OsString]) -> Parsed {
    let words = &config_pair::renamed(words, for_line)[..];
    let mut tree = for_line(&crate::typed_words(words));
    let parsed = parse_with(&mut tree, words);
    discard(tree);
    parsed
}

fn parse_exactly(tree: &mut Command, words: &[OsString]) -> Parsed {
    let matches = tree.try_get_matches_from_mut(words)?;
    let mut cli = <Cli>::from_arg_matches(&matches).map_err(|error| error.format(tree))?;

    // Clap does not report which alias was typed.
    if let commands::Command::Connect(ConnectCommand::Apply(args)) = &mut cli.command {
        args.is_create = SplitLine::of(tree, &crate::typed_words(words)).typed_name == "create";
    }
    Ok((cli, matches))
}

fn parse_with(tree: &mut Command, words: &[OsString]) -> Parsed {
    let wrong = match parse_exactly(tree, words) {
        Ok(parsed) => return Ok(parsed),
        Err(error) => error,
    };

    let is_short = matches!(
        wrong.kind(),
        ErrorKind::MissingSubcommand
            | ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand
            | ErrorKind::UnknownArgument
    );
    if !is_short {
        return Err(wrong);
    }
    with_list(tree, words).and_then(|words| parse(&words).ok()).ok_or(wrong)
}

/// Adds the omitted `list` to lines such as `kr topics` and `kr topics -o json`. Returns `None` if the line names no
/// plural, or if a word follows that may be a subcommand.
fn with_list(root: &Command, words: &[OsString]) -> Option<Vec<OsString>> {
    let plurals: Vec<&str> = root
        .get_subcommands()
        .flat_map(Command::get_all_aliases)
        .filter(|name| name.ends_with('s'))
        .collect();
    let at = words.iter().position(|word| plurals.iter().any(|plural| word == plural))?;
    let is_option = |word: &OsString| word.to_string_lossy().starts_with('-');
    words.get(at + 1).is_none_or(is_option).then(|| {
        let verb = OsString::from("list");
        [&words[..=at], &[verb], &words[at + 1..]].concat()
    })
}

/// Returns the part of the tree that is needed to parse, explain or complete a line. `words` follow the program's name.
///
/// If the line has a command, the tree has only that one. Otherwise it has the names and descriptions of all.
pub fn for_line(words: &[String]) -> Command {
    let is_named = |command: &Command| {
        let mut names = std::iter::once(command.get_name()).chain(command.get_all_aliases());
        names.any(|name| words.iter().any(|word| word == name))
    };
    let root = Cli::<Unbuilt>::command();
    let headings = Cli::<Heading>::command();
    let first = SplitLine::of(&headings, words).path.into_iter().next();

    let globals = global_options(&root);
    let commands = headings.get_subcommands().zip(BUILDERS).filter_map(|(heading, builder)| {
        // After a wrong option, clap looks for it in the commands that follow.
        let is_needed = first.as_ref().map_or_else(|| is_named(heading), |name| name == heading.get_name());
        if !is_needed {
            return first.is_none().then(|| heading.clone());
        }
        let command = build(*builder).display_order(heading.get_display_order());
        Some(finish(command, &mut vec![heading.get_name().to_owned()], &globals, &is_named))
    });
    let root = root.subcommands(commands);
    discard(headings);
    root
}

fn build(builder: fn(Command) -> Command) -> Command {
    builder(Command::default()).get_subcommands_mut().next().map(std::mem::take).unwrap_or_default()
}

/// Returns the tree with all commands and their common options.
pub fn full() -> Command {
    let root = BUILDERS.iter().fold(Cli::<Unbuilt>::command(), |root, builder| builder(root));
    let globals = global_options(&root);
    finish(root, &mut Vec::new(), &globals, &|_| true)
}

fn global_options(root: &Command) -> Vec<Arg> {
    root.get_arguments().filter(|arg| arg.is_global_set()).cloned().collect()
}

/// Omits the global options that a command cannot use from its help. They are still parsed, and get a warning.
fn hide_unused_options(command: Command, path: &str, globals: &[Arg]) -> Command {
    let unused = dev::unused_options(path);
    let is_unused =
        |arg: &&Arg| unused.iter().flat_map(|unused| unused.names).any(|name| arg.get_long() == Some(name));
    globals.iter().filter(is_unused).fold(command, |command, global| {
        if command.get_arguments().any(|own| own.get_id() == global.get_id()) {
            command.mut_arg(global.get_id(), |own| own.hide(true))
        } else {
            command.arg(global.clone().hide(true))
        }
    })
}

/// Command that runs without a further verb.
#[derive(Debug)]
pub struct Leaf<'a> {
    /// Words after `kr`, such as `topic list`.
    pub path: String,
    /// Definition with its arguments and help.
    pub command: &'a Command,
    /// True if help and completion omit the command.
    pub is_hidden: bool,
}

/// Returns all commands that run without a further verb, in the order of the help.
pub fn leaves(root: &Command) -> Vec<Leaf<'_>> {
    fn visit<'a>(command: &'a Command, path: &mut Vec<&'a str>, is_hidden: bool, found: &mut Vec<Leaf<'a>>) {
        if !needs_verb(command) {
            found.push(Leaf { path: path.join(" "), command, is_hidden });
        }
        for inner in command.get_subcommands() {
            path.push(inner.get_name());
            visit(inner, path, is_hidden || inner.is_hide_set(), found);
            path.pop();
        }
    }
    let mut found = Vec::new();
    visit(root, &mut Vec::new(), false, &mut found);
    found
}

/// Adds what commands have in common: output options, `--watch` and the spellings of `delete`. Skips the verbs that are not
/// needed.
fn finish(
    command: Command,
    path: &mut Vec<String>,
    globals: &[Arg],
    is_needed: &dyn Fn(&Command) -> bool,
) -> Command {
    let command = vocabulary::accept_spellings_of_delete(command).mut_subcommands(|inner| {
        if !is_needed(&inner) {
            return inner;
        }
        path.push(inner.get_name().to_owned());
        let finished = finish(inner, path, globals, is_needed);
        path.pop();
        finished
    });
    let command = if needs_verb(&command) { command } else { with_output_options(command, path) };
    hide_unused_options(command, &path.join(" "), globals)
}

/// Adds the output options if the command prints items, and `--where` and `--watch` if it supports them.
fn with_output_options(mut command: Command, path: &[String]) -> Command {
    // `kr produce` has its own `-o`.
    let has_own = command.get_arguments().any(|arg| arg.get_id() == "output");
    if !has_own && schemas::prints_items(&path.join(" ")) {
        command = ViewArgs::augment_args(command);
    }
    if let Some(extra) = ExtraFormat::find(&path.join(" ")) {
        command = command.mut_args(|arg| if arg.get_id() == "output" { extra.add_to(arg) } else { arg });
    }
    if condition::is_list(path, &command) {
        command = command.arg(condition::arg());
    }
    if watch_option::can_be_watched(path, &command) { command.arg(watch_option::arg()) } else { command }
}

#[cfg(test)]
mod tests {
    use kr_test_support::sample::sample;

    use super::*;
    use crate::output::watch_option::ID;

    #[test]
    fn command_tree_is_valid() {
        full().debug_assert();
    }

    #[test]
    fn partial_tree_reports_the_same_errors_as_the_full_tree() {
        let mut root = full();
        let paths: Vec<String> = leaves(&root).into_iter().map(|leaf| leaf.path).collect();
        let lines = sample("partial trees", 10, paths).into_iter().chain(
            [
                "",
                "topics ls",
                "topics",
                "topik",
                "-c topic group list",
                "--context topic dev up",
                "group lst",
            ]
            .map(str::to_owned),
        );
        for line in lines {
            for more in ["--help", "-h", "--no-such-option", "--version", "-V"] {
                let words: Vec<OsString> = ["kr"]
                    .into_iter()
                    .chain(line.split(' '))
                    .chain([more])
                    .filter(|w| !w.is_empty())
                    .map(Into::into)
                    .collect();
                let wanted = root.try_get_matches_from_mut(&words).err().map(|error| error.to_string());
                assert_eq!(parse(&words).err().map(|error| error.to_string()), wanted, "{words:?}");
            }
        }
    }

    #[test]
    fn partial_tree_parses_command_lines_like_the_full_tree() {
        for line in [
            "topic list -b h:1 --watch 2s -o json",
            "topics ls orders --prefix -c prod",
            "topics list -o json",
            "-c topic topics list --under-replicated",
            "topic config set orders retention.ms=1000 --yes -v",
            "group reset topic --to +5 --topic orders:0 --context prod",
            "consume topic -o -3 -n 1 --utc",
            "dev up --profile real --brokers 3",
            "apply cluster.yaml --prune --dry-run",
            "copy orders --from old --to new --verify",
            "doctor --all -o json",
            "export -c prod",
            "migrate gate controllers m -o json",
            "pulse -o prometheus",
            "schema list -v",
            "wait --for isr-full --timeout 2m",
        ] {
            let words: Vec<OsString> = ["kr"].into_iter().chain(line.split(' ')).map(Into::into).collect();
            let (cli, matches) = parse(&words).unwrap_or_else(|error| panic!("{line}: {error}"));
            let whole = full().try_get_matches_from(&words).expect("the command line is valid");
            assert_eq!(
                format!("{cli:?}"),
                format!("{:?}", <Cli>::from_arg_matches(&whole).unwrap()),
                "{line}"
            );
            assert_eq!(matches.subcommand_name(), whole.subcommand_name());
        }
    }

    #[test]
    fn line_builds_only_its_own_command() {
        let tree = |line: &str| for_line(&Vec::from_iter(line.split(' ').map(str::to_owned)));
        let root = tree("-c dev topics rm group");
        assert_eq!(Vec::from_iter(root.get_subcommands().map(Command::get_name)), ["topic"]);
        let has_output = |verb: &str| {
            let verb = root.find_subcommand("topic").unwrap().find_subcommand(verb).unwrap();
            verb.get_arguments().any(|arg| arg.get_id() == "output")
        };
        assert!(has_output("delete") && !has_output("list"));

        let root = tree("top");
        assert_eq!(root.get_subcommands().count(), full().get_subcommands().count());
        assert!(root.get_subcommands().all(|heading| heading.get_arguments().next().is_none()));
    }

    #[test]
    fn plural_alone_means_list() {
        let words =
            |line: &str| ["kr"].into_iter().chain(line.split(' ')).map(OsString::from).collect::<Vec<_>>();
        let parsed =
            |line: &str| parse(&words(line)).map(|(cli, _)| format!("{cli:?}")).map_err(|e| e.kind());
        assert_eq!(parsed("topics"), parsed("topic list"));
        assert_eq!(parsed("-b h:1 groups -o json"), parsed("-b h:1 group list -o json"));
        assert!(parsed("topic").is_err() && parsed("topics orders").is_err());
    }

    #[test]
    fn only_commands_that_show_something_can_be_watched() {
        let root = full();
        let watched: Vec<String> = leaves(&root)
            .into_iter()
            .filter(|leaf| leaf.command.get_arguments().any(|arg| arg.get_id() == ID))
            .map(|leaf| leaf.path)
            .collect();
        for path in ["topic list", "topic describe", "group describe", "quorum status", "dev status"] {
            assert!(watched.iter().any(|watched| watched == path), "{path} not in {watched:?}");
        }
        for path in
            ["topic create", "topic delete", "produce", "dev up", "dev down", "dev kill", "context use"]
        {
            assert!(!watched.iter().any(|watched| watched == path), "{path} in {watched:?}");
        }
    }
}
