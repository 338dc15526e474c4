//! Topic that exists only during a measurement. The review of that run has allowed its creation and deletion.

use std::time::Duration;

use kr_client::admin::NewTopic;
use kr_client::{Client, Error};
use tokio::time::{Instant, sleep};

use super::lookup::is_unknown;

/// Pause between two questions for a new topic.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Creates the topic.
pub async fn create(client: &Client, topic: &NewTopic) -> Result<(), Error> {
    client
        .create_topics(std::slice::from_ref(topic), false)
        .await?
        .into_iter()
        .try_for_each(|(_, created)| created.map(drop))
}

/// Waits until a broker knows the new topic.
pub async fn wait_for(client: &Client, name: &str) -> Result<(), Error> {
    let deadline = Instant::now() + client.options().timeout;
    loop {
        match client.describe_topics(&[name]).await?.pop() {
            Some((_, Err(error))) if is_unknown(&error) && Instant::now() < deadline => {
                sleep(POLL_INTERVAL).await
            }
            Some((_, Err(error))) => return Err(error),
            _ => return Ok(()),
        }
    }
}

/// Deletes the topic.
pub async fn delete(client: &Client, name: &str) -> Result<(), Error> {
    client.delete_topics(&[(name, None)]).await?.into_iter().try_for_each(|(_, deleted)| deleted)
}
