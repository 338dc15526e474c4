//! Connects the producer of `kr produce`, sends the input, and ends the transaction. After an interrupt, each step gets
//! only a short time, and what it leaves open is reported as unknown.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use kr_client::{ErrorCode, Producer, Transaction};
use kr_records::deliveries::Deliveries;
use kr_records::feed::{FeedError, RecordFeed, SizeLimits};
use kr_records::input::{Cut, Inputs};
use kr_records::rate::RateLimiter;
use kr_records::schemas::RecordField;
use kr_wire::compression::Codec;

use super::review::BatchReview;
use super::{ProduceArgs, encoding, report};
use crate::commands::prelude::*;
use crate::process::signals;

/// Default of `--transaction-timeout`, as of Kafka's `transaction.timeout.ms`.
const TRANSACTION_TIMEOUT: Duration = Duration::from_secs(60);

/// A producer that is ready for the input.
pub(super) struct Sending {
    /// The producer with the steps that precede it.
    pub feed: RecordFeed,
    /// `None` for Kafka's script, which writes what it is given.
    review: Option<BatchReview>,
    transaction: Option<Transaction>,
    is_json: bool,
    /// True if the context, and no option, asks for encoding.
    has_stored_format: bool,
}

impl Sending {
    /// Connects, checks the topic and its schemas, and creates the producer. With `--txn`, also begins the transaction.
    pub async fn connect(
        args: &ProduceArgs,
        cut: &Cut,
        topic: Option<&Arc<str>>,
        context: &mut Context,
    ) -> Result<Self, CliError> {
        let mut encoder = args.encoding.encoder(topic.map(|topic| &**topic), args.json, context).await?;
        let client = context.client_for(&[Operation::PRODUCE]).await?;
        let mut review = (!context.change.is_script).then(|| BatchReview::new(args, cut, &client, context));
        if let Some(topic) = topic {
            let prefetching = async {
                if !args.has_only_values()
                    && let Some(review) = &mut review
                {
                    review.prefetch(topic).await;
                }
                Ok(())
            };
            tokio::try_join!(check_topic(&client, topic), prefetching)?;
            // JSON lines may name their own schemas, so the subjects of the topic need not exist.
            if !args.json {
                encoder.prepare(topic).await.map_err(encoding::encode_error)?;
            }
        }

        let options = args.producer.clone();
        let transaction = match &args.txn {
            Some(id) => {
                Some(client.begin_transaction(id, args.txn_timeout.unwrap_or(TRANSACTION_TIMEOUT)).await?)
            }
            None => None,
        };
        let producer = match &transaction {
            Some(transaction) => transaction.producer(options),
            None => Producer::new(&client, options),
        };

        let feed = RecordFeed {
            producer,
            encoder,
            limits: SizeLimits::new(&client),
            limiter: args.rate.map(RateLimiter::new),
            is_compressed: args.producer.codec != Codec::None,
            taken: 0,
        };
        let has_stored_format = RecordField::BOTH.into_iter().any(|field| args.encoding.is_stored(field));
        Ok(Self { feed, review, transaction, is_json: args.json, has_stored_format })
    }

    /// Sends the input, waits for the result of each record that it took, and commits or aborts the transaction.
    ///
    /// An error tells why it stopped.
    pub async fn send(
        &mut self,
        inputs: &mut Inputs,
        deliveries: &mut Deliveries,
        context: &mut Context,
    ) -> Result<(), CliError> {
        let mut sent = tokio::select! {
            sent = self.send_input(inputs, deliveries, context) => sent,
            () = signals::interrupted() => Err(interruption()),
        };

        if !is_interrupted(&sent) {
            let will_abort = self.transaction.is_some() && (sent.is_err() || deliveries.must_abort());
            tokio::select! {
                () = self.wait_for_results(deliveries, will_abort) => {}
                () = signals::interrupted() => {
                    // The interrupt replaces an earlier error as the result, so that error is printed here.
                    if let Err(error) = &sent {
                        context.print_failures(&[Failure::of_command(error)]);
                    }
                    sent = Err(interruption());
                }
            }
        }

        // Ctrl-C also ends the program that writes to the pipe, so the input may only seem to be complete.
        if sent.is_ok() && signals::has_arrived() {
            sent = Err(interruption());
        }
        if is_interrupted(&sent) {
            signals::leave(self.feed.producer.abandon()).await;
        }
        // Records that still have no result count as unknown.
        deliveries.give_up();

        match self.transaction.take() {
            None => sent,
            Some(transaction) if sent.is_ok() && !deliveries.must_abort() => {
                commit(transaction, deliveries).await
            }
            Some(transaction) => {
                deliveries.forget_written();
                sent.and(abort(transaction, context).await)
            }
        }
    }

    /// Waits for the result of each record. If the transaction will be aborted, abandons the unsent records first.
    async fn wait_for_results(&mut self, deliveries: &mut Deliveries, will_abort: bool) {
        if will_abort {
            // This fails only if the producer is closed, and then it has no records left.
            let _ = self.feed.producer.abandon().await;
        }
        // Records that were sent before a failure may still be written.
        deliveries.wait_for_all().await;
    }

    /// Reviews and sends the batches of the input, until it ends, an error stops the command or the transaction must be aborted.
    async fn send_input(
        &mut self,
        inputs: &mut Inputs,
        deliveries: &mut Deliveries,
        context: &mut Context,
    ) -> Result<(), CliError> {
        while self.feed.receive(inputs).await.map_err(|error| self.explain(error, deliveries))? {
            let refusal = match &mut self.review {
                Some(review) => review.check(inputs, context).await.err(),
                None => None,
            };

            let count = refusal.as_ref().map_or(usize::MAX, |refusal| refusal.sendable);
            let sent = self.feed.send_batch(inputs, count, deliveries).await;
            sent.map_err(|error| self.explain(error, deliveries))?;
            if let Some(refusal) = refusal {
                return Err(refusal.error);
            }
            if deliveries.must_abort() {
                return Ok(());
            }
        }

        if deliveries.must_abort() { Ok(()) } else { Ok(self.feed.producer.flush().await?) }
    }

    /// Converts an error of the feed, and adds a hint.
    fn explain(&self, error: FeedError, deliveries: &Deliveries) -> CliError {
        match error {
            FeedError::Unreadable(error) => CliError::failed(error.to_string()).caused_by(error.source),
            FeedError::Invalid { .. } if self.is_json => CliError::failed(error.to_string())
                .hint("-J expects records as `kr consume -J` prints them; for other JSON leave -J out"),
            FeedError::Invalid { .. } | FeedError::Unsaved => CliError::failed(error.to_string()),
            FeedError::OnlyRejections => CliError::new(report::common_kind(deliveries), error.to_string()),
            FeedError::Unencoded { origin, error } => {
                let mut error = encoding::encode_error(*error);
                if self.has_stored_format {
                    error = error.hint(
                        "check the topic's record format with `kr context show`; if the input is already encoded, add --binary",
                    );
                }
                CliError { message: format!("cannot produce {origin}: {}", error.message), ..error }
            }
            FeedError::Producer(error) => error.into(),
        }
    }
}

/// Detects a mistyped topic before the input is read.
async fn check_topic(client: &Client, topic: &str) -> Result<(), CliError> {
    for (_, described) in client.describe_topics(&[topic]).await? {
        described.map_err(|error| match error.unknown_resource() {
            Some(_) => CliError::from(error).hint("create it with `kr topic create`"),
            None => error.into(),
        })?;
    }
    Ok(())
}

async fn commit(transaction: Transaction, deliveries: &mut Deliveries) -> Result<(), CliError> {
    let committed = finish(transaction.commit()).await;
    match committed {
        Some(Ok(())) => deliveries.confirm_written(),
        None | Some(Err(kr_client::Error::Unconfirmed(_))) => deliveries.doubt_written(),
        Some(Err(_)) => deliveries.forget_written(),
    }
    committed.ok_or_else(interruption)?.map_err(transaction_error)
}

/// Converts the error of a commit or an abort. Brokers also fence a producer whose transaction has timed out.
fn transaction_error(error: kr_client::Error) -> CliError {
    match error.code() {
        Some(ErrorCode::PRODUCER_FENCED | ErrorCode::INVALID_PRODUCER_EPOCH) => CliError::from(error)
            .hint("a transaction that has timed out fails in the same way; --transaction-timeout gives it more time"),
        _ => error.into(),
    }
}

async fn abort(transaction: Transaction, context: &mut Context) -> Result<(), CliError> {
    match finish(transaction.abort()).await {
        Some(aborted) => aborted.map_err(transaction_error)?,
        None => context.status("the broker aborts the transaction after its timeout"),
    }
    context.status("the transaction was aborted: consumers will not see its records");
    Ok(())
}

/// Runs a step to its end. Returns `None` if it does not end soon after an interrupt, which may have come before.
pub(super) async fn finish<T>(step: impl Future<Output = T>) -> Option<T> {
    let mut step = pin!(step);
    tokio::select! {
        done = &mut step => Some(done),
        () = signals::interrupted() => signals::leave(step).await,
    }
}

/// Returns the error of an interrupted command.
pub(super) fn interruption() -> CliError {
    CliError::new(Kind::Interrupted, "interrupted")
}

/// Returns true if an interrupt has stopped the sending.
pub(super) fn is_interrupted(sent: &Result<(), CliError>) -> bool {
    sent.as_ref().is_err_and(|error| error.kind == Kind::Interrupted)
}
