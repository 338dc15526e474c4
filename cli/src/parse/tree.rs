//! The command tree for parsing, completion and documentation: the tree derived by clap, with the options that all
//! commands of a kind have in common.

use std::ffi::OsString;

use clap::error::ErrorKind;
use clap::{Arg, ArgMatches, Args as _, Command, CommandFactory, FromArgMatches, Subcommand as _};

use crate::args::GlobalArgs;
use crate::commands::connect::ConnectCommand;
use crate::commands::{self, Cli, dev};
use crate::output::options::{ExtraFormat, ViewArgs};
use crate::output::{condition, schemas, watch_option};
use crate::parse::config_pair;
use crate::process::discard::discard;
use crate::syntax::split_line::{SplitLine, needs_verb};
use crate::syntax::vocabulary;

/// Options that print the version. Prompts and scripts use them often, so they are handled without building the command
/// tree.
const VERSION: [&str; 2] = ["--version", "-V"];

/// Command line as values and as clap has matched it.
pub type Parsed = Result<(Cli, ArgMatches), clap::Error>;

/// Parses a command line.
///
/// Returns clap's errors, which include requests for help and the version.
pub fn parse(words: &[OsString]) -> Parsed {
    let words = &config_pair::renamed(words, full)[..];

    // Building all commands would take a fifth of the time that a dev cluster needs to start. Errors and help need them.
    if let Some(Ok(parsed)) =
        only_named_command(words).map(|root| parse_exactly(&mut for_line(root, words), words))
    {
        return Ok(parsed);
    }
    let mut tree = match words {
        [_, word] if VERSION.iter().any(|name| word == name) => {
            Command::new("kr").version(env!("CARGO_PKG_VERSION"))
        }
        _ => for_line(Cli::command(), words),
    };
    let parsed = parse_with(&mut tree, words);
    discard(tree);
    parsed
}

/// Returns a root with one command, if the line begins with a common one.
fn only_named_command(words: &[OsString]) -> Option<Command> {
    type Augment = fn(Command) -> Command;
    const COMMON: [(&str, Augment); 21] = [
        ("acl", commands::acl::AclCommand::augment_subcommands),
        ("apply", commands::apply::ApplyArgs::augment_args),
        ("broker", commands::broker::BrokerCommand::augment_subcommands),
        ("cluster", commands::cluster::ClusterCommand::augment_subcommands),
        ("consume", commands::consume::ConsumeArgs::augment_args),
        ("context", commands::context::ContextCommand::augment_subcommands),
        ("copy", commands::copy::CopyArgs::augment_args),
        ("dev", dev::DevCommand::augment_subcommands),
        ("doctor", commands::doctor::DoctorArgs::augment_args),
        ("export", commands::export::ExportArgs::augment_args),
        ("group", commands::group::GroupCommand::augment_subcommands),
        ("migrate", commands::migrate::MigrateCommand::augment_subcommands),
        ("offset", commands::OffsetCommand::augment_subcommands),
        ("partition", commands::partition::PartitionCommand::augment_subcommands),
        ("produce", commands::produce::ProduceArgs::augment_args),
        ("pulse", commands::pulse::PulseArgs::augment_args),
        ("quota", commands::quota::QuotaCommand::augment_subcommands),
        ("reassign", commands::reassign::ReassignCommand::augment_subcommands),
        ("schema", commands::schema::SchemaCommand::augment_subcommands),
        ("topic", commands::TopicOrRecordsCommand::augment_subcommands),
        ("wait", commands::wait::WaitArgs::augment_args),
    ];
    let first = words.get(1)?;
    let (name, augment) = COMMON.into_iter().find(|(name, _)| first == name)?;
    let mut command = augment(Command::new(name));
    if command.has_subcommands() {
        let verb = std::mem::take(command.find_subcommand_mut(words.get(2)?)?);
        discard(command);
        command = Command::new(name).subcommand(verb);
    }
    Some(GlobalArgs::augment_args(Command::new("kr")).subcommand(command))
}

fn parse_exactly(tree: &mut Command, words: &[OsString]) -> Parsed {
    let matches = tree.try_get_matches_from_mut(words)?;
    let mut cli = Cli::from_arg_matches(&matches).map_err(|error| error.format(tree))?;

    // Clap does not report which alias was typed.
    if let commands::Command::Connect(ConnectCommand::Apply(args)) = &mut cli.command {
        let typed: Vec<String> = words[1..].iter().map(|word| word.to_string_lossy().into_owned()).collect();
        args.is_create = SplitLine::of(tree, &typed).typed_name == "create";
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

/// Returns the tree for one command line. To save time, only the commands that the line names get the common options.
fn for_line(root: Command, words: &[OsString]) -> Command {
    let is_named = |command: &Command| {
        let mut names = std::iter::once(command.get_name()).chain(command.get_all_aliases());
        names.any(|name| words.iter().any(|word| word == name))
    };
    let globals = global_options(&root);
    root.mut_subcommands(|inner| {
        if !is_named(&inner) {
            return inner;
        }
        let mut path = vec![inner.get_name().to_owned()];
        finish(inner, &mut path, &globals)
    })
}

/// Returns the tree with all commands and their common options.
pub fn full() -> Command {
    let root = Cli::command();
    let globals = global_options(&root);
    finish(root, &mut Vec::new(), &globals)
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

/// Adds what commands have in common: output options, `--watch` and the spellings of `delete`.
fn finish(command: Command, path: &mut Vec<String>, globals: &[Arg]) -> Command {
    let command = command.mut_subcommands(|inner| {
        path.push(inner.get_name().to_owned());
        let finished = finish(inner, path, globals);
        path.pop();
        finished
    });
    let command = if needs_verb(&command) { command } else { with_output_options(command, path) };
    vocabulary::accept_spellings_of_delete(hide_unused_options(command, &path.join(" "), globals))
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
            assert_eq!(format!("{cli:?}"), format!("{:?}", Cli::from_arg_matches(&whole).unwrap()), "{line}");
            assert_eq!(matches.subcommand_name(), whole.subcommand_name());
        }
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
