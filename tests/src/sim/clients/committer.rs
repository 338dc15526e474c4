//! Client that commits increasing offsets for a group without members and reads them back. They must not change by
//! themselves (I14).

use std::collections::BTreeMap;

use kr_wire::error_code::ErrorCode;
use kr_wire::message::{RequestKind, ResponseKind};

use super::Context;
use super::calls::{Calls, Outcome};
use super::coordination::{Coordination, Floors, commit, committed, fetched};
use crate::sim::agenda::MS;
use crate::sim::groups::{NO_GENERATION, PartitionKey, Tag};

const GROUP: &str = "readers";

/// Version of OffsetCommit.
const VERSION: i16 = 8;

enum Question {
    Commit(BTreeMap<PartitionKey, Tag>),
    Fetch(Floors),
}

/// Client that only commits offsets.
pub struct Committer {
    coordination: Coordination<Question>,
    next: i64,
    /// True if the last committed offset has been read back.
    is_checked: bool,
}

impl Committer {
    /// Creates a client that has not committed anything yet.
    pub fn new() -> Self {
        Self { coordination: Coordination::new(GROUP), next: 1, is_checked: true }
    }

    pub(super) fn calls(&mut self) -> &mut Calls {
        &mut self.coordination.calls
    }

    pub(super) fn run(&mut self, ctx: &mut Context<'_>) {
        if !ctx.is_busy && self.is_checked || self.coordination.ready(ctx).is_none() {
            return;
        }
        let pause = ctx.chance.between(20, 200) * MS;
        self.coordination.pause(pause, ctx);
        let partition = (ctx.plan.topics[0].name.to_owned(), 0);
        if ctx.is_busy && ctx.chance.percent(60) {
            // A commit from outside the group needs no member id.
            let tag = Tag { member: String::new(), generation: NO_GENERATION, offset: self.next };
            self.next += 1;
            self.is_checked = false;
            let tags = BTreeMap::from([(partition, tag)]);
            let request = RequestKind::OffsetCommit(commit(GROUP, None, &tags));
            self.coordination.ask(Question::Commit(tags), VERSION, request, ctx);
        } else {
            self.coordination.fetch(&[partition], Question::Fetch, ctx);
        }
    }

    pub(super) fn handle_outcome(
        &mut self,
        tag: u64,
        outcome: Outcome,
        ctx: &mut Context<'_>,
    ) -> Result<(), String> {
        let code = match self.coordination.handle_outcome(tag, outcome, ctx) {
            Some((Question::Commit(tags), Some(ResponseKind::OffsetCommit(response)))) => {
                committed(GROUP, &tags, &response, ctx)?
            }
            Some((Question::Fetch(floors), Some(ResponseKind::OffsetFetch(response)))) => {
                let found = fetched(GROUP, &floors, &response, ctx)?;
                self.is_checked |= found.is_ok();
                found.err().unwrap_or(ErrorCode::NONE)
            }
            _ => ErrorCode::NONE,
        };
        match code {
            ErrorCode::NONE => {}
            code if code.is_retriable() => self.coordination.rediscover(ctx),
            code => return Err(format!("the coordinator of {GROUP} refused with a fatal error: {code}")),
        }
        Ok(())
    }

    pub(super) fn unfinished(&self) -> Option<String> {
        (!self.is_checked).then(|| "committed offsets have yet to be read back".to_owned())
    }
}

impl Default for Committer {
    fn default() -> Self {
        Self::new()
    }
}
