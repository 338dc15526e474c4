//! Commands that read one cluster and change another.

use super::Context;
use crate::args::{GlobalArgs, ShellContext};
use crate::config::CONTEXT_VARIABLE;
use crate::error::CliError;

impl Context {
    /// Returns the global options for a cluster that is given by its context or by the HOST:PORT of a broker. They have no
    /// logins or addresses of the selected cluster.
    ///
    /// `other_side` is the context of the command's other cluster. Its settings are not those of this address.
    pub(crate) fn options_for(&self, name: &str, other_side: Option<&str>) -> GlobalArgs {
        let is_of_other_side = other_side.is_some() && other_side == self.environment.var(CONTEXT_VARIABLE);
        let shell_context =
            if is_of_other_side { ShellContext::Nothing } else { ShellContext::WithoutServices };
        let is_address = name.contains(':') && !self.config.store.contexts.contains_key(name);
        let GlobalArgs { config, timeout, utc, verbose, quiet, no_color, .. } = self.global.clone();
        GlobalArgs {
            bootstrap: if is_address { crate::config::split(name) } else { Vec::new() },
            context: (!is_address).then(|| name.to_owned()),
            shell_context: if is_address { shell_context } else { ShellContext::Whole },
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
        let mut config = self.config.select(&global, &self.environment)?;
        if self.connections.selected.client.is_some() {
            config.add_doubts_about_source(&self.config);
        }
        self.config = config;
        self.global = global;
        self.connections.deselect(previous);
        Ok(())
    }
}
