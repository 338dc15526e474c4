//! Quota steps on the path of a request: the charges when it arrives, and the throttle time in its response.
//!
//! Kafka handles one request of a connection at a time and charges it with the response. A node handles several, so it
//! charges each on arrival. Otherwise a client could exceed its quota with all its pipelined requests.

use std::time::Duration;

use kr_wire::message::{ResponseKind, update_throttle_time};

use super::Env;
use crate::event::{ConnId, Listener};
use crate::quota::{Charge, QuotaKind, RequestQuota, throttle_millis};
use crate::request::Context;

/// Estimated time for a request, and for each of its bytes. A node has no clock with which to measure it.
const REQUEST_SECONDS: f64 = 100e-6;
const BYTE_SECONDS: f64 = 1e-9;

impl Env {
    /// Mutes a connection for at least this time.
    pub(crate) fn mute(&mut self, conn: ConnId, time: Duration) {
        if !time.is_zero() {
            self.mutes.mute(conn, self.now.mono + time, &mut self.out);
        }
    }

    /// Charges a request of `size` bytes that has arrived, and mutes the connection if a quota is exceeded.
    pub(crate) fn charge_request(&mut self, conn: ConnId, ctx: &mut Context, charge: Charge, size: usize) {
        if self.quotas.is_empty() || ctx.listener != Listener::Broker {
            return;
        }
        let (produce, for_response) = match charge {
            Charge::RequestBytes => (self.quotas.of(ctx, QuotaKind::Produce), None),
            Charge::ResponseBytes(size) => {
                (None, self.quotas.of(ctx, QuotaKind::Fetch).map(|quota| Box::new((quota, size))))
            }
            Charge::Time | Charge::Mutations(_) => (None, None),
        };
        let for_bytes = produce.map(|quota| self.quotas.record(&quota, size, self.now.mono));
        let throttle_time = for_bytes.max(self.charge_time(ctx, size)).unwrap_or_default();
        ctx.throttle_time = throttle_time;
        self.conns.set_quota(ctx.token, RequestQuota { throttle_time, for_response });
        self.mute(conn, throttle_time);
    }

    /// Charges the time for a request. As in Kafka, its throttle time is at most one sample.
    fn charge_time(&self, ctx: &Context, size: usize) -> Option<Duration> {
        let quota = self.quotas.of(ctx, QuotaKind::RequestTime)?;
        let time = self.quotas.meter(&quota, self.now.mono, |meter| {
            meter.record((REQUEST_SECONDS + BYTE_SECONDS * size as f64) * 100.0);
            meter.limit_debt();
            meter.throttle_time()
        });
        Some(time.min(Duration::from_secs_f64(self.quotas.window.sample_seconds)))
    }

    /// Sets the throttle time of a response. Mutes the connection if the response itself exceeds a quota, or if the
    /// controller has set a throttle time.
    pub(crate) fn throttle_response(
        &mut self,
        conn: ConnId,
        quota: &RequestQuota,
        response: &mut ResponseKind,
    ) {
        let for_bytes = quota
            .for_response
            .as_deref()
            .map_or(Duration::ZERO, |(quota, size)| self.quotas.record(quota, size(response), self.now.mono));
        let mut time = Duration::ZERO;
        update_throttle_time(response, &mut |millis| {
            time = for_bytes.max(Duration::from_millis(u64::try_from(millis).unwrap_or(0)));
            throttle_millis(time.max(quota.throttle_time))
        });
        self.mute(conn, time);
    }
}
