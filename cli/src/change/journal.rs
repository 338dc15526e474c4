//! Reads the journal for `kr journal` and `kr undo`.

use kr_client::journal::{Journal, JournalEntry};
use kr_ops::error::Kind;
use kr_text::count::counted;

use crate::context::Context;
use crate::error::CliError;

/// Returns the changes of the cluster that `-c` or `-b` selects, or all changes without these options.
///
/// If only the newest `limit` of all changes are needed, older ones may be missing.
pub fn selected_entries(context: &mut Context, limit: Option<usize>) -> Result<Vec<JournalEntry>, CliError> {
    let global = &context.global;
    if !global.bootstrap_controllers.is_empty() {
        return Err(CliError::usage("the journal cannot be filtered by controller address")
            .hint("select a cluster with -c or -b"));
    }
    if global.context.is_none() && global.bootstrap.is_empty() {
        return limit
            .map_or_else(|| entries(context), |limit| recent_entries(context, &|read| read.len() >= limit));
    }

    let mut entries = entries(context)?;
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
    read(context, &Journal::entries)
}

/// Returns the newest changes; see [`Journal::recent_entries`].
pub fn recent_entries(
    context: &Context,
    are_enough: &dyn Fn(&[JournalEntry]) -> bool,
) -> Result<Vec<JournalEntry>, CliError> {
    read(context, &|journal| journal.recent_entries(are_enough))
}

fn read(
    context: &Context,
    entries_of: &dyn Fn(&Journal) -> std::io::Result<Vec<JournalEntry>>,
) -> Result<Vec<JournalEntry>, CliError> {
    let Some(journal) = context.journal() else {
        return Err(CliError::new(
            Kind::Config,
            "cannot find the journal: neither $XDG_STATE_HOME nor $HOME is set",
        ));
    };
    entries_of(&journal).map_err(|error| {
        CliError::failed(format!("cannot read the journal {}", journal.file().display())).caused_by(error)
    })
}
