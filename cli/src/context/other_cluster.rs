//! Commands that read one cluster and change another.

use super::Context;
use crate::args::GlobalArgs;
use crate::config::Config;
use crate::error::CliError;

impl Context {
    /// Returns the global options for a cluster that is given by its context or by the HOST:PORT of a broker. They have no
    /// logins or addresses of the selected cluster.
    pub(crate) fn options_for(&self, name: &str) -> GlobalArgs {
        let is_address = name.contains(':') && !self.config.store.contexts.contains_key(name);
        let GlobalArgs { config, timeout, utc, verbose, quiet, no_color, .. } = self.global.clone();
        GlobalArgs {
            bootstrap: if is_address { crate::config::split(name) } else { Vec::new() },
            context: (!is_address).then(|| name.to_owned()),
            config,
            timeout,
            utc,
            verbose,
            quiet,
            no_color,
            ..GlobalArgs::default()
        }
    }

    /// Selects another cluster. Gaps in the data of the previous one are reported under its name.
    pub(crate) fn switch_cluster(&mut self, global: GlobalArgs, previous: &str) -> Result<(), CliError> {
        self.config = Config::load(&global, &self.environment)?;
        self.global = global;
        self.other_clients.extend(self.client.take().map(|client| (previous.to_owned(), client)));
        self.registry = None;
        self.connect = None;
        self.resolved_options = None;
        self.known_options = None;
        Ok(())
    }
}
