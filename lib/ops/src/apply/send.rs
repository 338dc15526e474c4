//! Sends the changes of a plan, stage by stage. After a stage with a failure, the later ones are not sent: an ACL is never
//! removed unless the one that replaces it was added.
//!
//! The journal gets the undo data of each stage before its requests, so that even a killed process can be undone.

use std::collections::BTreeSet;

use kr_client::undo::UndoData;
use kr_client::{Client, Route};

use super::batch::{Rejected, batches};
use super::passwords::Passwords;
use super::replicas;
use crate::error::OpsError;
use crate::manifest::Object;
use crate::manifest::plan::{Change, Stage};
use crate::observer::{Event, Observer};
use crate::reassign::plan_cluster::describe_cluster;
use crate::report::Failure;

/// Result of sending a plan.
#[derive(Default)]
pub struct Sent<'a> {
    /// Changes that were made.
    pub made: Vec<&'a Change>,
    /// Objects that could not be changed.
    pub failures: Vec<(Object, Failure)>,
    /// Number of changes that were not sent after a failure.
    pub unsent: usize,
    /// Undo data of the stages.
    pub undo: Vec<UndoData>,
}

/// Converts the errors of objects.
pub fn failures_of(rejected: Rejected) -> Vec<(Object, Failure)> {
    rejected.into_iter().map(|(object, error)| (object.clone(), Failure::of(object.name(), &error))).collect()
}

/// Makes the changes, and waits until the brokers have applied them. Fails if a request gets no answer.
pub async fn send<'a>(
    client: &Client,
    changes: &'a [Change],
    passwords: &Passwords,
    observer: &mut dyn Observer,
) -> Result<Sent<'a>, OpsError> {
    let mut sent = Sent { unsent: changes.len(), ..Sent::default() };
    for mut batch in batches(changes) {
        if batch.stage == Stage::Replicas {
            // The partitions that were just added move too.
            catch_up(client).await;
            batch.moves = replicas::moves(batch.changes, &describe_cluster(client, observer).await?)?;
        }
        if let Some(part) = batch.undo(&BTreeSet::new()) {
            observer
                .notify(Event::Intent(UndoData::Parts { parts: [sent.undo.clone(), vec![part]].concat() }));
        }
        let rejected = batch.send(client, passwords).await?;
        let failed: BTreeSet<Object> = rejected.iter().map(|(object, _)| object.clone()).collect();
        // A user has a request for each mechanism, so it may have changed despite an error.
        let is_unchanged = |(object, error): &&(Object, kr_client::Error)| {
            error.code().is_some() && !error.may_have_been_done() && !matches!(object, Object::User(_))
        };
        let unchanged = rejected.iter().filter(is_unchanged).map(|(object, _)| object.clone()).collect();
        sent.undo.extend(batch.undo(&unchanged).filter(|part| !part.is_empty()));
        sent.made.extend(batch.changes.iter().filter(|change| !failed.contains(&change.object())));
        sent.unsent -= batch.changes.len();
        sent.failures = failures_of(rejected);
        if !sent.failures.is_empty() {
            break;
        }
    }
    catch_up(client).await;
    Ok(sent)
}

async fn catch_up(client: &Client) {
    let brokers: Vec<Route<'_>> = client.view().brokers().map(|broker| Route::Broker(broker.id)).collect();
    client.catch_up(&brokers).await;
}
