//! The command line of `kr`: arguments, contexts, commands and output.
//!
//! [`run`] is the whole program. It uses no global state of the process, so that tests can call it with their own
//! arguments, environment and streams.
//!
//! | step of a command | folder |
//! |---|---|
//! | parse | [`parse`], with the words in [`syntax`] and the global options in [`args`] |
//! | connect | [`config`] merges the settings, and [`context`] connects on first use |
//! | run | [`commands`], each with its [`declaration`], and the shared arguments in [`inputs`] |
//! | confirm | [`change`] reviews, asks, sends and records |
//! | print | [`output`] and [`error`], to the streams in [`process`] |

pub mod args;
pub mod change;
pub mod commands;
pub mod complete;
pub mod config;
pub mod context;
pub mod declaration;
pub mod error;
pub mod inputs;
mod kafka_scripts;
pub mod output;
pub mod parse;
pub mod process;
pub mod syntax;
mod watch;

use std::ffi::OsString;
use std::num::ParseIntError;

use clap::ArgMatches;
use clap::error::{ContextKind, ErrorKind};
use kr_ops::error::Kind;
use kr_ops::report::Failure;
use kr_text::local_time::show_exact_time;
use kr_text::zone;
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::time::FormatTime;

use commands::Command;
use config::Config;
use context::program::{NestedRun, Program};
use context::{Context, suggest};
use declaration::{Declaration, rights};
use kafka_scripts::Invocation;
use output::{ViewOptions, schemas, watch_option};
use parse::guess::{self, Guess, has_foreign_value};
use parse::piped_names::{self, ExpandedLine};
use parse::{mistyped_secret, output_schema, pasted_comment, repeated_options, stray_words, tree};
use syntax::help;
// These dependencies only select features; see the manifest.
use {kafka_protocol as _, num_bigint_of_jsonschema as _, once_cell as _, rustix as _, uuid as _};

pub use error::{CliError, Exit};
pub use process::environment::Environment;
pub use process::io::Io;

/// Entry points of this program, for the commands that describe it or run other command lines.
pub const PROGRAM: Program =
    Program { tree: tree::full, run_line, run_nested, runnable_line: guess::runnable_line };

/// Runs one command until it ends. All its output has been written when this function returns.
pub fn run(args: impl IntoIterator<Item = OsString>, environment: Environment, mut io: Io) -> Exit {
    let args: Vec<OsString> = args.into_iter().collect();

    // Kafka's scripts, shell completion and `--output-schema` are handled before the line is parsed.
    if let Some(script) = Invocation::from_link(&args) {
        return script.run(PROGRAM, environment, io);
    }
    let args = help::as_option(args);
    if let Some(exit) = complete::respond(&args, &environment, &mut io) {
        return exit;
    }
    if let Some(script) = Invocation::from_command(&args) {
        let _subscriber = tracing::subscriber::set_default(listener(script.global.verbose));
        return script.run(PROGRAM, environment, io);
    }
    if let Some(outcome) = output_schema::print_schema_if_requested(&args, &mut io) {
        return outcome.unwrap_or_else(|error| error::report(error, &mut io));
    }

    let words = typed_words(&args);
    let checked = pasted_comment::refuse(&words).and_then(|()| stray_words::refuse(&args));
    let line = match checked.and_then(|()| piped_names::expand(args, &mut io)) {
        Ok(expanded) => expanded,
        Err(error) => return error::report(error, &mut io),
    };

    run_expanded(line, environment, io)
}

/// Loads the configuration and runs a line, or prints its help or its error.
fn run_expanded(
    ExpandedLine { args, selects_nothing }: ExpandedLine,
    environment: Environment,
    mut io: Io,
) -> Exit {
    let (mut cli, matches) = match tree::parse(&args) {
        Ok(parsed) => parsed,
        Err(error) => return finish_parse(&error, &args, &mut io),
    };

    if let Err(error) = repeated_options::merge(&args, &matches, &mut cli.global) {
        return error::report(error, &mut io);
    }

    // The time zone applies until this guard is dropped.
    let _zone = zone::choose(cli.global.utc);
    let view = match ViewOptions::of(&matches) {
        Ok(view) => view,
        Err(error) => return error::report(error, &mut io),
    };

    // A fixture must start whatever the user has configured.
    let empty_environment = (args::innermost(&matches).0 == "dev fixture start").then(Environment::default);
    let config = match Config::load(&cli.global, empty_environment.as_ref().unwrap_or(&environment)) {
        Ok(config) => config,
        Err(mut error) => {
            // The user may have meant an option of another tool, so the translation is the first hint.
            if has_foreign_value(&cli.global) {
                let guess = Guess::of(&tree::full(), &typed_words(&args));
                error.hints.splice(0..0, guess.hints());
            }
            return error::report(error, &mut io);
        }
    };

    let mut context = Context::new(PROGRAM, cli.global, config, environment, io);
    context.view = view;
    context.ui.typed_words = typed_words(&args);
    if selects_nothing {
        return show_nothing(&matches, &mut context).unwrap_or_else(|error| context.report_error(&error));
    }
    note_unknown_zone(&mut context);
    carry_out(cli.command, &matches, &mut context)
}

/// Explains why times are printed in UTC if `TZ` is no time zone here. The parser of times refuses local ones.
fn note_unknown_zone(context: &mut Context) {
    if let Some(name) = context.environment.var("TZ")
        && zone::current().is_unknown()
    {
        context.note(format!("TZ={name} is not a time zone on this machine, so times are printed in UTC"));
    }
}

/// Prints the result of a command whose list of names is empty: a document without items, or nothing.
fn show_nothing(matches: &ArgMatches, context: &mut Context) -> Result<Exit, CliError> {
    if context.view.format == output::Format::Json
        && let Some(kind) = schemas::kind_of(&args::innermost(matches).0)
    {
        let document = output::json::empty(kind, context.config.context_name()).map_err(CliError::json)?;
        context.io.print(document)?;
    }
    context.io.flush().map(|()| Exit::DONE)
}

fn run_line(words: Vec<OsString>, context: &mut Context) -> Exit {
    match tree::parse(&words) {
        Ok((cli, matches)) => match ViewOptions::of(&matches) {
            Ok(view) => {
                context.view = view;
                carry_out(cli.command, &matches, context)
            }
            Err(error) => context.report_error(&error),
        },
        Err(error) => {
            // clap gives its message only as text.
            let text = error.render().to_string();
            let mut lines = text.trim_start_matches("error: ").lines();
            context.error(lines.next().unwrap_or_default());
            lines.filter(|line| !line.is_empty()).for_each(|line| context.statement(line));
            Exit::USAGE
        }
    }
}

fn run_nested(words: Vec<OsString>, context: &mut Context) -> NestedRun<'_> {
    Box::pin(async move {
        let (cli, matches) = tree::parse(&words)
            .map_err(|error| CliError::internal("cannot read the command line").caused_by(error))?;
        commands::run_nested(cli.command, &matches, context).await
    })
}

/// Runs a parsed command in its own runtime and reports its error, if any.
fn carry_out(command: Command, matches: &ArgMatches, context: &mut Context) -> Exit {
    let _rights = rights::declare(matches);
    context.declare_need_of_controller(matches);
    let (path, own_matches) = args::innermost(matches);
    context.change.overrides = args::overrides(own_matches);
    if let Some(declaration) = Declaration::find(&path) {
        context.ui.coverage = declaration.covers;
        // Early requests only help a command that runs once.
        if watch_option::interval(matches).is_none() {
            context.connections.needs = declaration.client_needs();
        }
    }

    match run_in_new_runtime(command, matches, context) {
        Ok(exit) => context.final_exit(exit),
        Err(error) => {
            if !context.ui.has_shown {
                // A script that asked for JSON gets a document even if the command printed none.
                show_failure(&error, matches, context);
            }
            context.report_error(&error)
        }
    }
}

/// Runs a command once, or repeatedly with `--watch`, and flushes its output.
fn run_in_new_runtime(
    command: Command,
    matches: &ArgMatches,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let runtime = context
        .environment
        .new_runtime()
        .map_err(|error| CliError::internal("cannot start the runtime").caused_by(error))?;

    let subscriber = tracing::subscriber::set_default(listener(log_verbosity(matches, context)));
    let outcome = runtime.block_on(async {
        commands::dev::warn_of_unused_options(&args::innermost(matches).0, context);
        if let Some(interval) = watch_option::interval(matches) {
            return watch::run(matches, interval, context).await;
        }
        let outcome = commands::run(command, context).await;
        suggest::names(outcome, context).await
    });
    // Without this, a blocked read of standard input would keep the process alive.
    runtime.shutdown_background();
    drop(subscriber);

    let exit = outcome?;
    error::ignore_closed_pipe(context.io.flush())?;
    Ok(exit)
}

/// Prints a JSON document with the error if the user requested JSON, so that scripts always get a document.
fn show_failure(error: &CliError, matches: &ArgMatches, context: &mut Context) {
    let (command, _) = args::innermost(matches);
    let is_json = context.view.format == output::Format::Json;
    let is_silent = matches!(error.kind, Kind::ClosedPipe | Kind::Interrupted);
    if is_json
        && !is_silent
        && let Some(kind) = schemas::kind_of(&command)
        && let Ok(document) = output::json::failed(
            kind,
            context.config.context_name(),
            &context.shown_failure(&Failure::of_command(error)),
            &context.ui.last_incomplete,
            context.change.review.as_ref(),
            context.change.journal_id.as_deref(),
        )
    {
        // There is nowhere left to report a failure of this stream.
        let _ = context.io.print(document).and_then(|()| context.io.flush());
    }
}

/// Commands whose usual view is an answer. Their subcommands count too.
const COMMANDS_WITH_ANSWER: [&str; 11] = [
    "diff",
    "doctor",
    "explain",
    "migrate check",
    "migrate dry-run",
    "migrate gate",
    "migrate plan",
    "migrate prepare",
    "migrate rollback plan",
    "migrate status",
    "migrate verify",
];

/// Returns the number of `-v` that apply to the log. An answer or a change takes the first for its details, which a log
/// would bury.
fn log_verbosity(matches: &ArgMatches, context: &Context) -> u8 {
    let (path, own_matches) = args::innermost(matches);
    let is_change = own_matches.ids().any(|id| id == "dry_run");
    let has_details = is_change || COMMANDS_WITH_ANSWER.iter().any(|command| path.starts_with(command));
    if has_details && context.wants_summary() {
        context.global.verbose.saturating_sub(1)
    } else {
        context.global.verbose
    }
}

/// Logs requests and responses to stderr with `-v`, and more details with `-vv`. Without them, only errors are logged.
fn listener(verbosity: u8) -> impl tracing::Subscriber + Send + Sync {
    let level = match verbosity {
        0 => tracing::Level::ERROR,
        1 => tracing::Level::DEBUG,
        _ => tracing::Level::TRACE,
    };
    let log = tracing_subscriber::fmt().with_max_level(level).with_timer(LogTime);
    // The library would report a closed stderr to stderr, and panic.
    log.with_writer(process::io::stderr).with_ansi(false).log_internal_errors(false).finish()
}

/// Time format of log lines. It uses the time zone in which the command shows all times.
struct LogTime;

impl FormatTime for LogTime {
    fn format_time(&self, writer: &mut Writer<'_>) -> std::fmt::Result {
        writer.write_str(&show_exact_time(jiff::Timestamp::now().as_millisecond()))
    }
}

/// Prints help and version to stdout, and usage errors to stderr.
fn finish_parse(error: &clap::Error, args: &[OsString], io: &mut Io) -> Exit {
    let words = typed_words(args);
    let page = || help::page(&tree::for_line(&words), &words, io.screen().map(|screen| screen.columns));
    let (text, is_wanted) = match error.kind() {
        _ if words.first().is_some_and(|word| word == "options") => (help::shared_options(), true),
        ErrorKind::DisplayVersion => (error.to_string(), true),
        ErrorKind::DisplayHelp => (page(), true),
        ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand => (page(), false),
        _ => (usage_error(error, &words), false),
    };
    let stream = if is_wanted { &mut io.stdout } else { &mut io.stderr };
    // There is nowhere left to report a failure of this stream.
    let _ = stream.write_all(text.as_bytes()).and_then(|()| stream.flush());
    if is_wanted { Exit::DONE } else { Exit::USAGE }
}

/// Returns the words after the name of the program.
fn typed_words(args: &[OsString]) -> Vec<String> {
    args.iter().skip(1).map(|word| word.to_string_lossy().into_owned()).collect()
}

fn usage_error(error: &clap::Error, words: &[String]) -> String {
    if let Some(text) = mistyped_secret::surplus_password(error, words) {
        return text;
    }

    let mut text = mistyped_secret::hide(error, words);
    if let Some(cause) = std::error::Error::source(error).filter(|cause| cause.is::<ParseIntError>()) {
        text = text.replace(&cause.to_string(), "use a whole number, such as 1000");
    }
    let guess = Guess::of(&tree::full(), words);
    if let Some(message) = &guess.message {
        text = format!("error: {}", output::escape::escape(message));
    }

    let is_option =
        |word: String| word.trim_start_matches('-').starts_with(char::is_alphabetic) && word.starts_with('-');
    let is_unknown = match error.kind() {
        ErrorKind::UnknownArgument => {
            error.get(ContextKind::InvalidArg).map(ToString::to_string).is_some_and(is_option)
        }
        kind => kind == ErrorKind::InvalidSubcommand,
    };
    let hints = if is_unknown || guess.message.is_some() { guess.hints_or_help() } else { guess.hints() };
    if hints.is_empty() {
        return text;
    }
    // The hints replace clap's own suggestions, which only compare spellings.
    let message = text.split("\n\n").next().unwrap_or_default();
    hints.iter().fold(format!("{message}\n"), |text, hint| format!("{text}hint: {hint}\n"))
}
