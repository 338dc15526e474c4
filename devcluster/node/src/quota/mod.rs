//! Enforcement of client quotas (KIP-13, KIP-124, KIP-219, KIP-599).
//!
//! [`Quotas`] finds the quota of a client and keeps its [`Meter`]. A client over its quota gets a throttle time in the
//! response, and its connection is muted for that time. Nodes are exempt.

mod client;
pub(crate) mod meter;
pub(crate) mod mutations;
mod mutes;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kr_kafka::quota::{QuotaEntity, QuotaSubject, QuotaValues, client_quota};
use kr_maps::CollectMap;
use kr_metadata::image::{Image, QuotaKey};
use kr_wire::time::Mono;

use self::client::MeterKey;
use self::meter::{Meter, Rate};
use crate::config::Settings;
use crate::config::window::Window;
use crate::request::Context;
pub(crate) use client::{Charge, ClientQuota, QuotaKind, RequestQuota};
pub(crate) use mutes::Mutes;

/// Maximum number of meters. At the limit, the half that was idle for the longest time is dropped.
const MAX_METERS: usize = 20_000;

/// Client quotas of a node, with their meters.
pub(crate) struct Quotas {
    is_enforced: bool,
    pub(crate) window: Window,
    mutation_window: Window,
    /// Quotas of the metadata. Empty if they are not enforced.
    entities: BTreeMap<QuotaEntity, QuotaValues>,
    /// Fetches only read the node, but their bytes must be recorded.
    meters: RefCell<BTreeMap<MeterKey, Meter>>,
}

impl Quotas {
    pub(crate) fn new(settings: &Settings) -> Self {
        Self {
            is_enforced: settings.enforces_quotas,
            window: settings.quota_window,
            mutation_window: settings.mutation_quota_window,
            entities: BTreeMap::new(),
            meters: RefCell::default(),
        }
    }

    /// Takes over the quotas of the entities that have changed in the metadata.
    pub(crate) fn changed(&mut self, keys: &BTreeSet<QuotaKey>, image: &Image) {
        if !self.is_enforced {
            return;
        }
        for key in keys {
            let entity = QuotaEntity(key.iter().cloned().collect_map());
            match image.quotas().get(key) {
                Some(values) => self.entities.insert(entity, values.clone()),
                None => self.entities.remove(&entity),
            };
        }
    }

    /// Returns true if no client has a quota.
    pub(crate) fn is_empty(&self) -> bool {
        self.entities.is_empty()
    }

    /// Returns the quota of the sender of a request, if it has one.
    pub(crate) fn of(&self, ctx: &Context, kind: QuotaKind) -> Option<ClientQuota> {
        if self.entities.is_empty() || ctx.is_node() {
            return None;
        }

        let user = ctx.principal.name();
        let client_id = ctx.client_id.as_str();
        // As in Kafka, even the default quota for client ids does not apply to a client without one.
        let named = Some(client_id).filter(|id| !id.is_empty());
        let subject = QuotaSubject { user: Some(user), client_id: named, ip: None };
        let (entity, value) = client_quota(&self.entities, subject, kind.key())?;

        let part = |kind: &str, name: &str| entity.0.contains_key(kind).then(|| name.to_owned());
        let key = MeterKey { kind, user: part("user", user), client_id: part("client-id", client_id) };
        let rate = match kind {
            QuotaKind::Mutations => Rate::with_burst(value, self.mutation_window),
            _ => Rate::steady(value, self.window),
        };
        Some(ClientQuota { key, rate })
    }

    /// Runs a function on the meter of a quota.
    pub(crate) fn meter<T>(&self, quota: &ClientQuota, now: Mono, run: impl FnOnce(&mut Meter) -> T) -> T {
        let mut meters = self.meters.borrow_mut();
        if meters.len() >= MAX_METERS {
            let mut idle: Vec<Duration> = meters.values().map(|meter| meter.idle_time(now)).collect();
            let median = *idle.select_nth_unstable(MAX_METERS / 2).1;
            meters.retain(|_, meter| meter.idle_time(now) < median);
        }
        let meter = meters.entry(quota.key.clone()).or_insert_with(|| Meter::new(quota.rate, now));
        meter.advance(quota.rate, now);
        run(meter)
    }

    /// Records an amount that a client has used, and returns its throttle time.
    pub(crate) fn record(&self, quota: &ClientQuota, amount: usize, now: Mono) -> Duration {
        self.meter(quota, now, |meter| {
            meter.record(amount as f64);
            meter.throttle_time()
        })
    }

    /// Returns the maximum size of a fetch, so that the client does not have to wait long for a large response.
    pub(crate) fn max_fetch_bytes(&self, quota: Option<&ClientQuota>, now: Mono) -> i32 {
        quota.map_or(i32::MAX, |quota| self.meter(quota, now, |meter| meter.portion().max(1.0) as i32))
    }
}

/// Converts a throttle time for a response.
pub(crate) fn throttle_millis(time: Duration) -> i32 {
    i32::try_from(time.as_millis()).unwrap_or(i32::MAX)
}
