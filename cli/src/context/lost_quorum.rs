//! Names a lost quorum as the reason why a command waits or fails.

use clap::ArgMatches;
use kr_client::Client;
use kr_ops::cluster::lost_quorum::QuorumWatch;
use kr_ops::report::Failure;

use super::Context;
use crate::args::{innermost, is_below};
use crate::output::escape::escape;

/// Commands that need the active controller although they have no `--dry-run`. A producer gets its id from there.
const WITHOUT_DRY_RUN: [&str; 6] = ["controller", "decode", "perf", "produce", "quorum", "topic produce"];

impl Context {
    /// Asks for the diagnosis if this command changes the cluster or needs the controller for another reason. Commands
    /// such as `kr doctor` examine the quorum themselves.
    pub(crate) fn declare_need_of_controller(&mut self, matches: &ArgMatches) {
        let (path, options) = innermost(matches);
        let is_change = options.ids().any(|id| id == "dry_run");
        let is_listed = WITHOUT_DRY_RUN.iter().any(|command| is_below(&path, command));
        self.connections.needs_controller |= is_change || is_listed;
    }

    /// Starts to watch the calls of the client if the command needs the controller.
    pub(super) fn watch_quorum(&mut self, client: &Client) {
        if self.connections.needs_controller && self.connections.quorum_watch.is_none() {
            let stderr = self.connections.stderr.clone();
            let warn =
                move |diagnosis: &str| stderr.print(&format!("warning: {}; waiting\n", escape(diagnosis)));
            self.connections.quorum_watch = Some(QuorumWatch::start(client.clone(), warn));
        }
    }

    /// Returns the diagnosis of a lost quorum if that explains the failure.
    pub(super) fn lost_quorum_hints(&self, failure: &Failure) -> Option<Vec<String>> {
        if failure.may_lack_controller() { self.connections.quorum_watch.as_ref()?.hints() } else { None }
    }
}
