//! Checks between the steps of a change that their targets are still the reviewed ones.

use kr_client::{Client, Route};
use kr_text::count::counted;

use crate::change::Change;
use crate::error::OpsError;
use crate::identity::{Identities, REMAINING, Servers};
use crate::observer::Observer;
use crate::review::{Reviewed, Risk, wait};

/// Targets of the steps that follow a wait, as they were before it. No step of the change runs in between, so each
/// difference is the work of someone else.
pub(super) struct BeforeWait<'a> {
    servers: Servers,
    remaining: &'a [Change],
    identities: Identities,
}

impl<'a> BeforeWait<'a> {
    pub async fn read(client: &Client, reviewed: &Reviewed, remaining: &'a [Change]) -> Self {
        let servers = Servers { client: Some(client.clone()), registry: None, connect: None };
        // The broker must know the earlier steps.
        client.catch_up_to_change(&[]).await;
        let identities = Box::pin(reviewed.identities().completed(&servers, remaining)).await;
        Self { servers, remaining, identities }
    }

    async fn check(self) -> Result<(), OpsError> {
        Box::pin(self.identities.check(&self.servers, self.remaining, REMAINING)).await
    }
}

/// Waits until the step with this index can be sent. Fails if it or a later one has other targets than before a wait, or
/// than in the review. `earlier_wait` is the wait of the previous step.
pub(super) async fn before_step(
    client: &Client,
    reviewed: &Reviewed,
    index: usize,
    earlier_wait: Option<BeforeWait<'_>>,
    observer: &mut dyn Observer,
) -> Result<(), OpsError> {
    let remaining = &reviewed.intent().changes[index..];
    let change = &remaining[0];
    if let Some(before) = earlier_wait {
        before.check().await?;
    }

    let awaited = wait::count_awaited(client, change).await?;
    if awaited > 0 {
        let partitions = counted(awaited, "partition");
        observer.status(format!("waiting for the new replicas of {partitions}; see `kr reassign status`"));
        let before = BeforeWait::read(client, reviewed, remaining).await;
        wait::until_ready(client, change).await?;
        before.check().await?;
    }

    let names = Vec::from_iter(change.topics());
    if index > 0 {
        reviewed.identities().check_step(client, &names, change.moves()).await?;
    }

    // Deletions and trims carry their ids. A config that deletes records is compared where it is sent.
    if matches!(change, Change::SetConfigs(..)) && reviewed.review().risk == Risk::Lossy {
        let ids = reviewed.identities().topic_ids(names.into_iter());
        client.check_topic_ids(Route::Controller, &ids).await?;
    }
    Ok(())
}
