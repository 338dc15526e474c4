//! Hints for a failed connection to the selected cluster, which commands, `kr watch` and `kr tui` share.

use kr_client::Error;
use kr_monitor::poller::Adviser;
use kr_ops::error::Kind;

use super::Context;
use crate::args::GlobalArgs;
use crate::config::{Config, DEFAULT_BOOTSTRAP};
use crate::error::CliError;

impl Context {
    /// Adds the source of the address and advice to a connection error.
    pub(super) fn unreachable(&self, error: Error) -> CliError {
        address_hints(&self.global, &self.config, &error).into_iter().fold(error.into(), CliError::hint)
    }

    /// Returns the source of the same hints for a poller.
    pub(crate) fn adviser(&self) -> Adviser {
        let global = self.global.clone();
        let config = self.config.clone();
        let target = self.hint_target();
        Adviser::new(move |error| {
            let hints =
                error.hint().map(str::to_owned).into_iter().chain(address_hints(&global, &config, error));
            hints.map(|hint| target.in_text(&hint)).collect()
        })
    }
}

fn address_hints(global: &GlobalArgs, config: &Config, error: &Error) -> Vec<String> {
    if !global.bootstrap_controllers.is_empty() {
        let mut hints = vec!["the address was set by --bootstrap-controller".to_owned()];
        hints.extend(config.withheld_credentials.clone());
        return hints;
    }
    let source = &config.bootstrap.source;
    let mut hints = vec![if source.is_default() {
        format!("no cluster is selected, so {DEFAULT_BOOTSTRAP} was tried")
    } else {
        format!("the address was set by {source}")
    }];
    hints.extend(config.withheld_credentials.clone());

    let is_unreachable = Kind::from(error.class()) == Kind::Unreachable;
    let proxy_hint = if is_unreachable { config.proxy_advice() } else { None };
    hints.extend(proxy_hint.or_else(|| {
        match &config.context {
            // A cluster that rejects a login is running.
            _ if error.is_failed_login() => None,
            Some(context) if context.value.is_dev && config.named_server(None).is_none() => Some(
                "if the cluster is stopped, start it with `kr dev up`; `kr dev status` shows its nodes"
                    .to_owned(),
            ),
            None if source.is_default() => {
                Some("start a local cluster with `kr dev up`, or use -b HOST:PORT".to_owned())
            }
            _ => None,
        }
    }));
    hints
}
