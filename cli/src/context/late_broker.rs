//! First connection of a command. With `--timeout`, it waits for a broker that is still starting.

use std::time::Duration;

use kr_client::{Client, Error, Options};
use kr_text::duration::show_duration;
use tokio::time::Instant;

use super::Context;
use crate::error::CliError;

/// Shortest wait that is announced on standard error.
const NOTICEABLE_WAIT: Duration = Duration::from_secs(2);

const WAIT_HINT: &str =
    "if the broker is still starting, add --timeout 2m, or first run `kr wait --for brokers=1`";

impl Context {
    /// Returns the client for the selected cluster. It connects on the first call. Cheap to clone.
    pub async fn client(&mut self) -> Result<Client, CliError> {
        self.client_within(self.global.timeout).await
    }

    /// Like [`Context::client`], with a single attempt, for a command that polls or can do without brokers.
    pub async fn client_without_waiting(&mut self) -> Result<Client, CliError> {
        self.client_within(Some(Duration::ZERO)).await
    }

    /// Without a `limit`, the error says how to set one.
    async fn client_within(&mut self, limit: Option<Duration>) -> Result<Client, CliError> {
        let client = match &self.connections.selected.client {
            Some(client) => client.clone(),
            None => self.first_client(limit).await?,
        };
        self.watch_quorum(&client);
        Ok(client)
    }

    async fn first_client(&mut self, limit: Option<Duration>) -> Result<Client, CliError> {
        let mut options =
            Options { tap: Some(self.connections.quota_warning.clone()), ..self.client_options()? };
        if !options.controllers {
            options.needs = self.connections.needs;
        }

        match Box::pin(self.connect_within(options, limit.unwrap_or_default())).await {
            Ok(client) => Ok(self.connections.selected.client.insert(client).clone()),
            Err(error) if limit.is_none() && error.is_temporary() => {
                Err(self.unreachable(error).hint(WAIT_HINT))
            }
            Err(error) => Err(self.unreachable(error)),
        }
    }

    /// Connects, and tries again after temporary failures until `limit` or the deadline of the command.
    pub(super) async fn connect_within(
        &mut self,
        options: Options,
        limit: Duration,
    ) -> Result<Client, Error> {
        let began = Instant::now();
        let failure = match Client::connect(options.clone()).await {
            Err(error) if error.is_temporary() && began.elapsed() < limit => error,
            outcome => return outcome,
        };

        let left = self.connections.deadline.limit(limit.saturating_sub(began.elapsed()));
        if left >= NOTICEABLE_WAIT {
            self.status(format!("waiting up to {}: {}", show_duration(limit), failure.with_causes()));
        }
        Client::reconnect(options, failure, left).await
    }
}
