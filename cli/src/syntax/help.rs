//! Help pages whose first screen is enough for everyday use: a description and examples, then the command's own options,
//! with the rare ones last under each heading.
//!
//! clap renders a copy of the command, always in its compact layout. The options that all commands share are on one page
//! of their own, `kr help options`.

use std::ffi::OsString;

use clap::{Arg, Args as _, Command};

use crate::args::{GLOBAL, GlobalArgs};
use crate::declaration::EverydayOptions;
use crate::output::options::{HEADING as OUTPUT, ViewArgs};
use crate::output::watch_option;
use crate::syntax::split_line::SplitLine;

/// Commands that the first help describes, in its order.
const MAIN_COMMANDS: [&str; 14] = [
    "dev",
    "topic",
    "partition",
    "group",
    "offset",
    "tui",
    "migrate",
    "context",
    "produce",
    "consume",
    "broker",
    "doctor",
    "explain",
    "undo",
];

/// Commands that the first help only names, by subject.
const MORE_COMMANDS: [(&str, &str); 6] = [
    ("Records", "tail schema copy resend decode key perf"),
    ("Health", "pulse watch wait"),
    ("Cluster", "cluster reassign quorum controller feature logdir throttle txn connect"),
    ("Clients", "acl user token quota client-metrics"),
    ("Files", "export diff apply journal"),
    ("Shell", "completion man"),
];

/// Headings in the list of the verbs of `kr dev`.
const DEV_HEADINGS: &[(&str, &str)] = &[
    ("Clusters", "up"),
    ("Watching", "logs"),
    ("Faults", "fault"),
    ("Security", "acls"),
    ("Apache Kafka", "export"),
];

/// Verbs of `kr migrate` that its help names in one line, because operators do not need them.
const VERBS_FOR_SCRIPTS: [&str; 6] = ["check", "gate", "verify", "config", "rollback", "export"];

/// Stands for the blanks in an example while clap wraps the help, so that the example can be pasted.
const NO_BREAK_SPACE: &str = "\u{a0}";

const TEMPLATE: &str = "{before-help}{usage-heading} {usage}\n\n{all-args}{after-help}";
const WIDTH_MAX: usize = 100;

/// Number of own options above which `-h` describes only the common ones, and names the others.
const OPTIONS_MAX: usize = 14;
/// Options that are common although they have no short name and are in no example.
const COMMON: [&str; 7] = ["commit", "dry-run", "file", "fresh", "name", "port", "set"];

/// Turns `kr help topic list` into `kr topic list --help`.
pub(crate) fn as_option(mut words: Vec<OsString>) -> Vec<OsString> {
    if words.get(1).is_some_and(|word| word == "help") {
        words.remove(1);
        words.push("--help".into());
    }
    words
}

/// Returns the page of `kr help options`.
pub(crate) fn shared_options() -> String {
    let command =
        ViewArgs::augment_args(GlobalArgs::augment_args(Command::new("kr"))).arg(watch_option::arg());
    let about = "Global options work before and after any command. Output options work with the commands that list, \
        describe or change something. `kr --version` prints the version.";
    let command = command.before_help(about).help_template("{before-help}{all-args}");
    command.disable_help_flag(true).max_term_width(WIDTH_MAX).render_help().to_string()
}

/// Returns the help of the command that a line names, for a terminal with this number of columns.
///
/// `--help` selects the long texts. Otherwise the page is short, and only names the rare options.
pub fn page(root: &Command, words: &[String], columns: Option<u16>) -> String {
    let SplitLine { command, path, .. } = SplitLine::of(root, words);
    let is_long = words.iter().any(|word| word == "--help");
    let long_about = if is_long { command.get_long_about() } else { None };
    let about = long_about.or(command.get_about());
    let long_examples = if is_long { command.get_after_long_help() } else { None };
    let examples = long_examples.or(command.get_after_help());
    let examples = examples.map(ToString::to_string).unwrap_or_default();
    let rare = rare_options(command, &examples);
    let is_rare = |arg: &Arg| rare.iter().any(|rare| rare.get_id() == arg.get_id());

    // A list of commands matters more than examples, so it stays above them.
    let is_opening = |paragraph: &String| paragraph.starts_with("Examples") && !lists_commands(command);
    let (mut opening, mut closing): (Vec<_>, Vec<_>) = paragraphs(&examples, is_long).partition(is_opening);
    let about = about.map(ToString::to_string).unwrap_or_default();
    match (everyday_options(command), about.split_once("\n\n")) {
        // The details give way, so that these options are on the first screen.
        (Some(options), Some((summary, details))) => {
            opening.splice(0..0, [summary.to_owned(), options]);
            closing.insert(0, details.to_owned());
        }
        _ => opening.insert(0, about),
    }
    let (unlisted, names) = only_named(&path);
    closing.splice(0..0, names);
    closing.push(footer(command, if is_long { &[] } else { &rare }));

    // Of the global options, `-b` and `-c` are added to the copy of the command, unless it already has them.
    let is_new = |global: &&Arg| command.get_arguments().all(|own| own.get_id() != global.get_id());
    let globals =
        root.get_arguments().filter(|arg| matches!(arg.get_short(), Some('b' | 'c'))).filter(is_new);
    let is_root = path.is_empty();
    let is_hidden = |arg: &Arg| is_root || is_on_shared_page(arg) || (!is_long && is_rare(arg));

    let mut shown = with_shared_options_last(command.clone().args(globals))
        .mut_args(|arg| if is_hidden(&arg) { arg.hide(true) } else { compact(arg, is_long) })
        .mut_subcommands(|inner| if unlisted.contains(&inner.get_name()) { inner.hide(true) } else { inner })
        .mut_subcommands(|inner| {
            match MAIN_COMMANDS.iter().position(|name| is_root && *name == inner.get_name()) {
                Some(position) => inner.display_order(position),
                None => inner,
            }
        })
        .mut_args(|arg| if is_rare(&arg) { listed_last(arg) } else { arg })
        .bin_name(format!("kr {}", path.join(" ")).trim_end())
        .disable_help_flag(true)
        .disable_version_flag(true)
        .disable_help_subcommand(true)
        .term_width(columns.map_or(WIDTH_MAX, usize::from).min(WIDTH_MAX))
        .help_template(TEMPLATE)
        .before_help(opening.join("\n\n"))
        .after_help(closing.join("\n\n").trim_start().to_owned());
    with_headings(&path.join(" "), shown.render_help().to_string().replace(NO_BREAK_SPACE, " "))
}

/// Returns the subcommands that a page does not describe, and the paragraph that names them.
fn only_named(path: &[String]) -> (Vec<&'static str>, Option<String>) {
    match path {
        [] => {
            let lines = MORE_COMMANDS.map(|(subject, names)| format!("\n  {subject:9}  {names}"));
            let names = MORE_COMMANDS.iter().flat_map(|(_, names)| names.split(' '));
            (names.collect(), Some(format!("More commands:{}", lines.concat())))
        }
        [noun] if noun == "migrate" => (
            VERBS_FOR_SCRIPTS.into(),
            Some(format!("For scripts and Kubernetes: {}", VERBS_FOR_SCRIPTS.join(", "))),
        ),
        _ => (Vec::new(), None),
    }
}

/// Lists the [`EverydayOptions`] of a command, if it has some.
fn everyday_options(command: &Command) -> Option<String> {
    let EverydayOptions(options) = command.get()?;
    let spelled = |long: &str| {
        let arg =
            command.get_arguments().find(|arg| arg.get_long() == Some(long)).expect("a test shows each page");
        let value =
            arg.get_value_names().filter(|_| !arg.is_require_equals_set() && arg.get_action().takes_values());
        let short = arg.get_short().map(|short| format!("-{short}, ")).unwrap_or_default();
        format!("{short}--{long} {}", value.map_or("", |names| names[0].as_str()))
    };
    let width = options.iter().map(|(_, meaning)| meaning.len()).max()?;
    let lines =
        options.iter().map(|(long, meaning)| format!("\n  {meaning:width$}  {}", spelled(long).trim_end()));
    Some(format!("Everyday options:{}", lines.collect::<String>()))
}

fn lists_commands(command: &Command) -> bool {
    command.get_subcommands().any(|inner| !inner.is_hide_set())
}

/// Moves an option behind the others of its heading. Moved options keep their order.
fn listed_last(arg: Arg) -> Arg {
    /// Greater than any position that clap assigns.
    const END: usize = 1000;
    let position = END + arg.get_display_order();
    arg.display_order(position)
}

/// Moves the output options and the global ones to the end, because clap orders headings by their first option.
fn with_shared_options_last(command: Command) -> Command {
    let mut shared: Vec<Arg> = command.get_arguments().filter(|arg| is_shared(arg)).cloned().collect();
    shared.sort_by_key(|arg| arg.get_help_heading() == Some(GLOBAL));
    // `mut_arg` removes an argument and appends it again.
    shared.iter().fold(command, |command, arg| command.mut_arg(arg.get_id(), |same| same))
}

fn is_shared(arg: &Arg) -> bool {
    matches!(arg.get_help_heading(), Some(GLOBAL | OUTPUT))
}

/// Returns true if only `kr help options` describes an option.
fn is_on_shared_page(arg: &Arg) -> bool {
    is_shared(arg) && !matches!(arg.get_short(), Some('b' | 'c' | 'o'))
}

/// Returns the options of a large command that `-h` only names, and `--help` lists last.
fn rare_options<'c>(command: &'c Command, examples: &str) -> Vec<&'c Arg> {
    let mut own: Vec<&Arg> =
        command.get_arguments().filter(|arg| !arg.is_hide_set() && !is_shared(arg)).collect();
    let is_large = own.len() > OPTIONS_MAX;
    let is_common = |name: &str| {
        COMMON.contains(&name)
            || examples.split_whitespace().any(|word| word.strip_prefix("--") == Some(name))
    };
    own.retain(|arg| {
        is_large
            && arg.get_short().is_none()
            && !arg.is_required_set()
            && !arg.get_long().is_none_or(is_common)
    });
    own
}

/// Names the options that the page does not describe, and the pages that do.
fn footer(command: &Command, omitted: &[&Arg]) -> String {
    let names = |args: &[&Arg]| {
        args.iter().filter_map(|arg| Some(format!("--{}", arg.get_long()?))).collect::<Vec<_>>().join(", ")
    };
    let of_output = |arg: &&Arg| arg.get_help_heading() == Some(OUTPUT) && is_on_shared_page(arg);
    let shared = match names(&Vec::from_iter(command.get_arguments().filter(of_output))).as_str() {
        "" => "See `kr help options` for all global options.".to_owned(),
        output => format!("See `kr help options` for {output} and all global options."),
    };
    if omitted.is_empty() { shared } else { format!("See --help for {}.\n{shared}", names(omitted)) }
}

/// Puts the details of an argument into its short help: the meanings of its values, and its default on a line of its own.
fn compact(mut arg: Arg, is_long: bool) -> Arg {
    if !is_long {
        return arg;
    }
    let mut help = arg.get_long_help().or(arg.get_help()).map(ToString::to_string).unwrap_or_default();
    let defaults: Vec<_> = arg.get_default_values().iter().map(|value| value.to_string_lossy()).collect();
    if !defaults.is_empty() && !arg.is_hide_default_value_set() {
        help += &format!(" [default: {}]", defaults.join(" "));
    }
    help = help.replace(" [default: ", "\n[default: ");
    if !arg.get_action().takes_values() {
        return arg.help(help);
    }
    let mut values = arg.get_possible_values();
    values.retain(|value| !value.is_hide_set() && !arg.is_hide_possible_values_set());
    if values.iter().any(|value| value.get_help().is_some()) {
        for value in values {
            let meaning = value.get_help().map(|help| format!(": {help}")).unwrap_or_default();
            help += &format!("\n- {}{meaning}", value.get_name());
        }
        arg = arg.hide_possible_values(true);
    }
    let is_positional = arg.is_positional();
    arg.help(help).hide_default_value(true).next_line_help(is_positional)
}

/// Returns true if a paragraph after the options has sentences, and neither examples nor a table.
pub(crate) fn is_prose(paragraph: &str) -> bool {
    !paragraph.lines().any(|line| line.starts_with(' '))
}

/// Prepares the examples, tables and prose of a command for wrapping. Only `--help` has the prose.
fn paragraphs(text: &str, is_long: bool) -> impl Iterator<Item = String> {
    let line = |line: &str| {
        if line.starts_with("  ") && line.contains("kr ") {
            line.replace(' ', NO_BREAK_SPACE)
        } else {
            line.to_owned()
        }
    };
    let paragraphs = text.split("\n\n").filter(move |paragraph| is_long || !is_prose(paragraph));
    paragraphs.map(move |paragraph| match is_prose(paragraph) {
        true => paragraph.replace('\n', " "),
        false => paragraph.lines().map(line).collect::<Vec<_>>().join("\n"),
    })
}

/// Adds headings to a long list of commands. They are indented, so that all commands stay in the section `Commands:`,
/// where scripts look for them.
fn with_headings(path: &str, page: String) -> String {
    let headings = if path == "dev" { DEV_HEADINGS } else { &[] };
    headings.iter().fold(page, |page, (heading, first)| {
        page.replacen(&format!("\n  {first} "), &format!("\n {heading}\n  {first} "), 1)
    })
}
