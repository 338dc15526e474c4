//! Quota for the partitions that a client creates and deletes (KIP-599), which the active controller applies.
//!
//! While the quota is exceeded, topics are rejected with THROTTLING_QUOTA_EXCEEDED. Versions without that error are
//! served, and only get a throttle time.

use kr_metadata::controller::{MutationBudget, Outcome};
use kr_metadata::image::Image;
use kr_wire::error_code::ErrorCode;
use kr_wire::message::{ResponseKind, update_throttle_time};
use kr_wire::metadata_records::MetadataRecord;
use kr_wire::time::Mono;

use super::{Charge, ClientQuota, QuotaKind, Quotas, throttle_millis};
use crate::request::Context;

/// Mutation quota of one request.
pub(crate) struct MutationQuota {
    quota: ClientQuota,
    /// True if the version of the request has the error THROTTLING_QUOTA_EXCEEDED.
    is_strict: bool,
    version: i16,
}

impl MutationQuota {
    /// Returns the quota for a request, if the request mutates partitions and its sender has one.
    pub(crate) fn of(quotas: &Quotas, ctx: &Context, charge: Charge) -> Option<Self> {
        let Charge::Mutations(first_strict) = charge else { return None };
        Some(Self {
            quota: quotas.of(ctx, QuotaKind::Mutations)?,
            is_strict: ctx.version >= first_strict,
            version: ctx.version,
        })
    }

    /// Returns the number of partitions after which the controller must reject topics.
    pub(crate) fn budget(&self, quotas: &Quotas, now: Mono) -> MutationBudget {
        let balance = quotas.meter(&self.quota, now, |meter| meter.balance());
        MutationBudget(self.is_strict.then_some(balance.floor() as i64))
    }

    /// Charges the partitions of an outcome, and sets its throttle time. `image` does not contain the outcome yet.
    pub(crate) fn charge(
        &self,
        quotas: &Quotas,
        image: &Image,
        outcome: &mut Outcome<ResponseKind>,
        now: Mono,
    ) {
        let partitions = outcome.records.iter().map(|record| match record {
            MetadataRecord::Partition(_) => 1,
            MetadataRecord::RemoveTopic(removed) => {
                image.topic(removed.topic_id).map_or(0, |topic| topic.partitions.len())
            }
            _ => 0,
        });
        let time = quotas.record(&self.quota, partitions.sum(), now);
        let mut has_rejected_topic = false;
        outcome
            .response
            .errors(self.version, |code| has_rejected_topic |= code == ErrorCode::THROTTLING_QUOTA_EXCEEDED);
        if !self.is_strict || has_rejected_topic {
            update_throttle_time(&mut outcome.response, &mut |_| throttle_millis(time));
        }
    }
}
