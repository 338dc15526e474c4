//! Loading and unloading of a shard.

use std::sync::Arc;

use kr_wire::error_code::ErrorCode;
use kr_wire::primitives::DecodeError;
use kr_wire::time::Now;
use kr_wire::txn_records::TxnRecord;

use super::shard::{Entry, TxnShard};
use super::state::Transaction;
use crate::mutants::mutant;
use crate::shard::{Lifecycle, Replayed};

impl TxnShard {
    /// Applies a record of the partition, in log order. Unknown types and states are skipped.
    ///
    /// # Errors
    /// Returns an error if the record is malformed. The state is then unchanged.
    pub fn replay(&mut self, record: Replayed<'_>) -> Result<(), DecodeError> {
        let Some(TxnRecord::TransactionLog(key, value)) = TxnRecord::decode(record.key, record.value)? else {
            return Ok(());
        };
        let id: Arc<str> = key.transactional_id.into();
        match value.map(Transaction::restore) {
            None => {
                self.entries.remove(&id);
            }
            Some(None) => {}
            Some(current) => {
                self.entries.insert(id, Entry { current, ..Entry::default() });
            }
        }
        Ok(())
    }

    /// Activates the shard after all records were replayed, and completes transactions whose outcome is already
    /// decided.
    pub fn loaded(&mut self, now: Now) {
        self.lifecycle = Lifecycle::Active;
        self.schedule_expiry_check(now);
        if mutant!(self.config, markers_not_resumed) {
            return;
        }
        let ids: Vec<Arc<str>> = self.entries.keys().cloned().collect();
        for id in ids {
            self.on_state_entered(&id, now);
        }
    }

    /// Deactivates the shard because another broker has become the coordinator. Pending and further requests are
    /// answered with NOT_COORDINATOR.
    pub fn unload(&mut self) {
        self.lifecycle = Lifecycle::Unloaded;
        for mut entry in std::mem::take(&mut self.entries).into_values() {
            if let Some((token, response)) = entry.take_waiting() {
                self.reply(token, response.failed(ErrorCode::NOT_COORDINATOR));
            }
        }
        self.timers.clear();
    }
}
