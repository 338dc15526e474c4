//! Passes the parts of a request to the transaction coordinators, and answers it when all of them have responded.

use kr_coordinator::{InitProducer, TxnRequest, TxnResponse};
use kr_wire::ids::PartitionId;

use super::TxnDriver;
use super::responses::{TxnApi, TxnWait};
use crate::request::{Answer, Context, Token};

impl TxnDriver<'_> {
    /// Assigns a transactional id to a producer. The coordinator may need a new producer id for it.
    pub(crate) fn init_transactional_producer(&mut self, ctx: &Context, request: InitProducer) {
        self.ask_transaction_coordinators(ctx, TxnApi::Init, vec![Ok(TxnRequest::Init(request))]);
    }

    /// Passes a request to all transaction coordinators of this broker.
    pub(crate) fn ask_all_transaction_coordinators(
        &mut self,
        ctx: &Context,
        api: TxnApi,
        request: &dyn Fn() -> TxnRequest,
    ) -> Answer {
        let shards = self.transactions.coordinators.coordinated();
        let parts = shards.iter().map(|_| Ok(request())).collect();
        self.begin_transactions(ctx, api, shards, parts);
        Answer::Later
    }

    /// Passes the parts of a request to the coordinators of their transactional ids.
    pub(crate) fn ask_transaction_coordinators(
        &mut self,
        ctx: &Context,
        api: TxnApi,
        parts: Vec<Result<TxnRequest, TxnResponse>>,
    ) -> Answer {
        let shard = |part: &Result<TxnRequest, TxnResponse>| {
            let id = part.as_ref().ok().and_then(TxnRequest::transactional_id);
            self.transactions_partition(id.unwrap_or_default())
        };
        let shards = parts.iter().map(shard).collect();
        self.begin_transactions(ctx, api, shards, parts);
        Answer::Later
    }

    /// Passes the parts of a request to their shards. Parts that already have a result are skipped.
    fn begin_transactions(
        &mut self,
        ctx: &Context,
        api: TxnApi,
        shards: Vec<PartitionId>,
        parts: Vec<Result<TxnRequest, TxnResponse>>,
    ) {
        let answered = parts.iter().map(|part| part.as_ref().err().cloned()).collect::<Vec<_>>();
        let missing = answered.iter().filter(|part| part.is_none()).count();
        self.transactions
            .waits
            .insert(ctx.token, TxnWait { version: ctx.version, api, parts: answered, missing });
        if missing == 0 {
            return self.finish_transactions(ctx.token);
        }
        for (position, (shard, part)) in shards.into_iter().zip(parts).enumerate() {
            if let Ok(request) = part {
                self.ask_transactions(shard, request, (ctx.token, position));
            }
        }
    }

    /// Handles the response of one coordinator.
    pub(crate) fn transaction_replied(&mut self, request: Token, position: usize, response: TxnResponse) {
        let Some(wait) = self.transactions.waits.get_mut(&request) else { return };
        wait.missing -= usize::from(wait.parts[position].replace(response).is_none());
        if wait.missing == 0 {
            self.finish_transactions(request);
        }
    }

    fn finish_transactions(&mut self, token: Token) {
        let Some(wait) = self.transactions.waits.remove(&token) else { return };
        match wait.answer() {
            Some(response) => self.env.respond(token, response),
            None => {
                self.env.answer(token, Answer::HangUp("a coordinator sent the wrong response".to_owned()))
            }
        }
    }
}
