//! Handling of brokers that do not respond. A frozen or disconnected process keeps its connections open.
//!
//! If any broker can answer a request, another one is asked after a moment ([`first_success`]). If only one broker can
//! answer it, the client waits as long as the other brokers list it in their metadata ([`Client::while_listed`]).

use std::future::{Future, poll_fn};
use std::pin::{Pin, pin};
use std::task::{Context, Poll};
use std::time::Duration;

use tokio::time::timeout;

use crate::Client;
use crate::error::Error;
use crate::metadata_request::Topics;
use crate::options::{Address, Options};

/// Time without a response after which the next broker is asked. Kafka answers fast requests within milliseconds.
const SILENCE: Duration = Duration::from_secs(1);

/// Maximum number of brokers that get the same request, so that a slow request does not reach the whole cluster.
const AT_ONCE: usize = 3;

/// Returns this time, or less if the request timeout is short.
pub(crate) fn response_wait(options: &Options) -> Duration {
    SILENCE.min(options.request_timeout / 4)
}

/// Tries the futures one after the other. Starts the next one as soon as one has failed or taken longer than
/// `response_patience`. Returns the first success, or else the last error, which is `None` if there were no futures.
pub(crate) async fn first_success<T, E, F: Future<Output = Result<T, E>>>(
    mut asks: impl Iterator<Item = F>,
    wait: Duration,
) -> Result<T, Option<E>> {
    let mut asked = Vec::new();
    let mut last = None;
    loop {
        if asked.len() < AT_ONCE {
            asked.extend(asks.next().map(Box::pin));
        }
        if asked.is_empty() {
            return Err(last);
        }
        match timeout(wait, poll_fn(|context| poll_any(&mut asked, context))).await {
            Ok(Ok(answer)) => return Ok(answer),
            Ok(Err(error)) => last = Some(error),
            Err(_) => {}
        }
    }
}

/// Returns the result of one of the futures that are complete, and removes it.
fn poll_any<F: Future>(asked: &mut Vec<Pin<Box<F>>>, context: &mut Context<'_>) -> Poll<F::Output> {
    for at in 0..asked.len() {
        if let Poll::Ready(outcome) = asked[at].as_mut().poll(context) {
            drop(asked.swap_remove(at));
            return Poll::Ready(outcome);
        }
    }
    Poll::Pending
}

impl Client {
    /// Waits for a response that only this broker can send. Stops waiting if the other brokers report that it is gone,
    /// because another broker then takes over its roles.
    ///
    /// Boxed, because this future is part of every call.
    pub(crate) fn while_listed<T>(
        &self,
        address: &Address,
        answer: impl Future<Output = Result<T, Error>>,
    ) -> impl Future<Output = Result<T, Error>> {
        Box::pin(async move {
            let is_listed = || self.view().brokers().any(|broker| broker.address == *address);
            let mut answer = pin!(answer);
            if !is_listed() {
                // The node is a controller, or a bootstrap server with another name in the metadata.
                return answer.await;
            }
            loop {
                if let Ok(answered) = timeout(response_wait(self.options()), &mut answer).await {
                    return answered;
                }
                self.note_failure(address);
                tokio::select! {
                    answered = &mut answer => return answered,
                    // Without new metadata, the broker is considered alive.
                    _ = self.refresh(Topics::Named(&[]), self.options().request_timeout) => {}
                }
                if !is_listed() {
                    let reason =
                        "it does not answer, and the other brokers report that it is gone".to_owned();
                    return Err(Error::Disconnected { address: address.clone(), reason });
                }
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const WAIT: Duration = Duration::from_millis(5);

    /// Responds immediately or never.
    async fn ask(answer: Option<Result<u8, &'static str>>) -> Result<u8, &'static str> {
        match answer {
            Some(answer) => answer,
            None => std::future::pending().await,
        }
    }

    #[tokio::test]
    async fn the_first_success_is_returned_despite_failures_and_silence() {
        let asked = [None, Some(Err("x")), Some(Ok(3)), Some(Ok(4))].into_iter().map(ask);
        assert_eq!(first_success(asked, WAIT).await, Ok(3));
    }

    #[tokio::test]
    async fn the_last_error_is_returned_if_all_fail() {
        let asked = [Some(Err("x")), Some(Err("y"))].into_iter().map(ask);
        assert_eq!(first_success(asked, WAIT).await, Err(Some("y")));
        assert_eq!(first_success(std::iter::empty().map(ask), WAIT).await, Err(None));
    }
}
