//! The schema registry of commands that only take advice from it.

use std::sync::Arc;

use kr_client::Options;
use kr_client::options::service::Service;
use kr_client::safety::Guard;
use kr_registry::Registry;

use super::Context;
use crate::config::SecretResolver;

impl Context {
    /// Returns the schema registry for a command that also works without it. Asks nothing and prints nothing, and returns
    /// `None` if its settings cannot be used.
    pub fn optional_registry(&mut self) -> Option<Registry> {
        if self.connections.selected.registry.is_some() || !self.config.has_registry() {
            return self.connections.selected.registry.clone();
        }
        let mut options = self.client_options().ok()?;
        self.config
            .add_service(
                Service::Registry,
                &mut options,
                &mut SecretResolver { environment: &self.environment, io: None },
            )
            .ok()?;
        Registry::new(&Options { guard: Arc::new(Guard::strict(true)), ..options }).ok()?
    }
}
