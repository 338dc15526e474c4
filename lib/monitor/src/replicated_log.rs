//! Replicas of one log as they were observed, for the metadata log and for partitions alike. Pure.

use std::ops::Range;

use kr_wire::ids::{LeaderEpoch, Offset};

/// Log with its replicas.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ReplicatedLog {
    /// Name for a title, such as `kr-lab-0`.
    pub name: String,
    /// End of the committed records, if it is known.
    pub high_watermark: Option<Offset>,
    /// Replicas in the order in which they are shown.
    pub replicas: Vec<ReplicaLog>,
    /// Consumers that read it.
    pub readers: Vec<LogReader>,
    /// Offset that the group of the readers has committed.
    pub group_offset: Option<Offset>,
}

/// Copy of a log on one node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ReplicaLog {
    /// Node, such as `broker 2`.
    pub node: String,
    /// Its role, such as `active`, `standby`, `leader` or `out of sync`.
    pub role: &'static str,
    /// True if it takes the writes, or believes so.
    pub is_leader: bool,
    /// Its fault, such as `down`, `frozen` or `cut off`.
    pub fault: Option<&'static str>,
    /// Log start offset and log end offset, if they are known.
    pub offsets: Option<Range<Offset>>,
    /// First offset of each epoch, ascending. The epoch of the records before the first entry is unknown.
    pub epochs: Vec<(LeaderEpoch, Offset)>,
    /// Diverged records that it was seen to have, and has truncated since.
    pub truncated: Option<Range<Offset>>,
}

/// Consumer with the records that it has read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogReader {
    /// Name, such as `consumer A`.
    pub name: String,
    /// Its state, such as `reads` or `idle`.
    pub role: &'static str,
    /// Its fault, such as `dead`.
    pub fault: Option<&'static str>,
    /// Offsets that it has read, if any.
    pub read: Option<Range<Offset>>,
}

impl ReplicaLog {
    /// Returns the epoch of the record at an offset, if the replica has it and the epoch is known.
    pub fn epoch_at(&self, offset: Offset) -> Option<LeaderEpoch> {
        self.offsets.as_ref().filter(|offsets| offsets.contains(&offset))?;
        self.epochs.iter().rfind(|(_, start)| *start <= offset).map(|(epoch, _)| *epoch)
    }

    /// Returns true if this log proves that a record of another replica is not part of it: it has gone on to a later epoch
    /// at or before that offset.
    pub fn rules_out(&self, offset: Offset, epoch: LeaderEpoch) -> bool {
        let is_replaced = self.epochs.iter().any(|(own, start)| *own > epoch && *start <= offset);
        is_replaced || self.epoch_at(offset).is_some_and(|own| own != epoch)
    }
}

impl ReplicatedLog {
    /// Returns the replica that the others follow: the longest of those with the latest epoch.
    pub fn newest(&self) -> Option<&ReplicaLog> {
        let known = self
            .replicas
            .iter()
            .filter_map(|replica| Some(((replica.epochs.last()?.0, replica.offsets.as_ref()?.end), replica)));
        known.max_by_key(|(rank, _)| *rank).map(|(_, replica)| replica)
    }

    /// Returns the tail of a replica that differs from the newest one. A replica that is only behind has none.
    pub fn diverged(&self, replica: &ReplicaLog) -> Option<Range<Offset>> {
        let newest = self.newest()?;
        let end = replica.offsets.as_ref()?.end;

        // Two logs can part only where one of them begins an epoch.
        let starts = replica.epochs.iter().chain(&newest.epochs).map(|(_, start)| *start);
        let differs =
            |start: &Offset| replica.epoch_at(*start).is_some_and(|own| newest.rules_out(*start, own));
        starts.filter(differs).min().map(|start| start..end)
    }

    /// Returns the records that a reader has read although an earlier one in the list had read them.
    pub fn read_again(&self, index: usize) -> Option<Range<Offset>> {
        let own = self.readers.get(index)?.read.as_ref()?;
        let earlier = self.readers[..index].iter().filter_map(|reader| reader.read.as_ref());
        earlier.map(|other| own.start.max(other.start)..own.end.min(other.end)).find(|both| !both.is_empty())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a replica with one record for each digit, which is its epoch.
    fn replica(records: &str) -> ReplicaLog {
        let epochs =
            records.bytes().zip(0..).map(|(digit, at)| (LeaderEpoch((digit - b'0').into()), Offset(at)));
        let mut epochs = Vec::from_iter(epochs);
        epochs.dedup_by_key(|(epoch, _)| *epoch);
        ReplicaLog { offsets: Some(Offset(0)..Offset(records.len() as i64)), epochs, ..ReplicaLog::default() }
    }

    #[test]
    fn only_records_that_the_newest_log_rules_out_have_diverged() {
        for (own, other, diverged) in [
            ("1111", "1111", None),
            ("11", "11122", None),
            ("", "112", None),
            ("11111", "111", None),
            ("11122", "111", None),
            ("111", "1112", None),
            ("1111", "1112", Some(3..4)),
            ("111111", "1112", Some(3..6)),
            ("1122", "11113", Some(2..4)),
            ("1112", "111111", None),
        ] {
            let log =
                ReplicatedLog { replicas: vec![replica(own), replica(other)], ..ReplicatedLog::default() };

            let found = log.diverged(&log.replicas[0]).map(|tail| tail.start.0..tail.end.0);

            assert_eq!(found, diverged, "{own} beside {other}");
        }
    }

    #[test]
    fn replica_with_unknown_epochs_has_not_diverged() {
        let unknown = ReplicaLog { epochs: Vec::new(), ..replica("111111") };
        let log = ReplicatedLog { replicas: vec![unknown, replica("1112")], ..ReplicatedLog::default() };

        assert_eq!(log.diverged(&log.replicas[0]), None);
    }
}
