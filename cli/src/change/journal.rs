//! Reads the journal for `kr journal` and `kr undo`, and notes the commands that have started no change.

use clap::{ArgMatches, Command};
use kr_client::journal::{IdleCommand, Journal, JournalEntry};
use kr_ops::error::Kind;
use kr_text::count::counted;
use kr_text::spelling::nearest;

use crate::args;
use crate::context::Context;
use crate::declaration::{Declaration, Selects};
use crate::error::{CliError, Exit};
use crate::process::environment::Environment;
use crate::syntax::split_line::{SplitLine, needs_verb};

/// Commands with the options of a change that nobody expects `kr undo` to revert, by their first words.
const NO_ATTEMPTS: [&str; 3] = ["undo", "backup", "txn hung"];

/// Running command that may change a cluster. If it leaves no trace, `kr undo` would take an older change for its own.
pub struct Attempt {
    command: String,
    journal: Journal,
    journal_bytes: u64,
}

impl Attempt {
    /// Returns `None` for another command, for a dry run, and if the journal has no older change.
    pub fn begin(matches: &ArgMatches, context: &mut Context) -> Option<Self> {
        let (path, own) = args::innermost(matches);
        let flag = |id: &str| own.try_get_one::<bool>(id).ok().flatten().copied();
        let is_change = flag("dry_run") == Some(false) && flag("yes").is_some() && changes_cluster(&path);
        context.attempted_command = is_change.then(|| format!("kr {path}"));
        Self::of(context.attempted_command.clone()?, &context.environment)
    }

    /// Begins a command that is known to be a change. Returns `None` if the journal has no older one.
    pub fn of(command: String, environment: &Environment) -> Option<Self> {
        let journal = Journal::at(environment.journal_file()?);
        let journal_bytes = size(&journal).filter(|bytes| *bytes > 0)?;
        Some(Self { command, journal, journal_bytes })
    }

    /// Notes a line that has failed before its command began, if its words name a change.
    pub fn note_rejected(root: &Command, words: &[String], environment: &Environment) {
        let line = with_nearest_commands(root, words);
        let has_option = |id: &str| line.command.get_arguments().any(|option| option.get_id() == id);
        // The mistake may be in this very option.
        let mut names = words.iter().filter_map(|word| word.strip_prefix('-')?.split('=').next());
        let only_shows = names.any(|name| name.contains("dry") || ["h", "-help"].contains(&name));
        let path = line.path.join(" ");
        if has_option("dry_run") && has_option("yes") && !only_shows && changes_cluster(&path) {
            Self::end_with(Self::of(format!("kr {path}"), environment), Exit::USAGE);
        }
    }

    /// Notes the command in the journal, unless it has written an entry.
    pub fn end(attempt: Option<Self>, outcome: &Result<Exit, CliError>) {
        Self::end_with(attempt, outcome.as_ref().copied().unwrap_or(Exit::FAILED));
    }

    /// Like [`Attempt::end`], for a command that has reported its error.
    pub fn end_with(attempt: Option<Self>, exit: Exit) {
        let Some(Self { command, journal, journal_bytes }) = attempt else { return };
        if size(&journal) == Some(journal_bytes) {
            // The next change warns of a journal that cannot be written.
            let _ = journal.idle(command, exit != Exit::DONE);
        }
    }
}

/// Splits a line as if its mistyped nouns and verbs were the most similar ones.
fn with_nearest_commands<'c>(root: &'c Command, words: &[String]) -> SplitLine<'c> {
    let line = SplitLine::of(root, words);
    let names = line.command.get_subcommands().map(Command::get_name);
    let meant = line.rest.first().filter(|_| needs_verb(line.command)).and_then(|word| nearest(word, names));
    let Some(meant) = meant else { return line };
    with_nearest_commands(root, &[&line.path, &[meant.to_owned()][..], &line.rest[1..]].concat())
}

/// Returns true if `kr undo` is expected to revert a command that has the options of a change.
fn changes_cluster(path: &str) -> bool {
    Declaration::find(path).is_some_and(|declaration| declaration.selects == Selects::Cluster)
        && !NO_ATTEMPTS.iter().any(|words| path.starts_with(words))
}

fn size(journal: &Journal) -> Option<u64> {
    journal.file().metadata().ok().map(|metadata| metadata.len())
}

/// Returns the changes of the cluster that `-c` or `-b` selects, or all changes without these options.
pub fn selected_entries(context: &mut Context) -> Result<Vec<JournalEntry>, CliError> {
    let mut entries = entries(context)?;
    let global = &context.global;
    if !global.bootstrap_controllers.is_empty() {
        return Err(CliError::usage("the journal cannot be filtered by controller address")
            .hint("select a cluster with -c or -b"));
    }
    if global.context.is_none() && global.bootstrap.is_empty() {
        return Ok(entries);
    }

    context.config.check_context()?;
    // The name does not identify a context that the clusters of several data directories share.
    let is_shared = |name: &String| {
        context.config.store.contexts.get(name).is_some_and(|entry| entry.data_dirs.len() > 1)
    };
    let name = global.context.as_ref().filter(|name| global.bootstrap.is_empty() && !is_shared(name));
    let all = entries.len();
    let servers = &context.config.bootstrap.value;
    entries.retain(|entry| {
        let is_same_context = name.is_some() && entry.begun.context.as_ref() == name;
        is_same_context || entry.begun.bootstrap.iter().any(|server| servers.contains(server))
    });

    if entries.len() < all {
        let others = counted(all - entries.len(), "change");
        context.status(format!("not shown: {others} made with other contexts or broker addresses"));
    }
    Ok(entries)
}

/// Returns all changes in the journal, oldest first.
pub fn entries(context: &Context) -> Result<Vec<JournalEntry>, CliError> {
    read(context).map(|(entries, _)| entries)
}

/// Like [`entries`], and also returns the commands that have started no change.
pub fn read(context: &Context) -> Result<(Vec<JournalEntry>, Vec<IdleCommand>), CliError> {
    let Some(journal) = context.journal() else {
        return Err(CliError::new(
            Kind::Config,
            "cannot find the journal: neither $XDG_STATE_HOME nor $HOME is set",
        ));
    };
    journal.read().map_err(|error| {
        CliError::failed(format!("cannot read the journal {}", journal.file().display())).caused_by(error)
    })
}
