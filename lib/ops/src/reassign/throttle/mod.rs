//! Replication throttles (KIP-73). Two configs of each broker contain the rates, and two configs of each topic the replicas.
//!
//! A throttle belongs to the moves that need it, and not to the process that has set it. [`Throttler`] saves the earlier
//! values in a [`ThrottleStore`], and any later command can [`restore`] those that no running move needs. A run holds the
//! lock of the store from setting a throttle until its moves have started, so that nobody takes the throttle for unneeded.
//!
//! [`kr_health::ThrottleNeeds`] defines which throttles are stale.
//!
//! Moves that overlap share the rates of their brokers. The lowest rate applies until the last of these moves ends.

mod active;
mod adopt;
mod limits;
mod requests;
mod restore;
mod saved;
mod set;
mod store;

pub use self::active::{ActiveThrottle, find_throttles};
pub(crate) use self::adopt::adopt;
pub use self::limits::{Limits, limits};
pub use self::restore::Restoration;
pub(crate) use self::restore::{check_still_unneeded, forget_restored, restore};
pub(crate) use self::set::Throttler;
pub use self::set::check_rights;
pub use self::store::ThrottleStore;
