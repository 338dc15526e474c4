//! Compares the bars of a picture with the files of the nodes, as `files` reads them.
//!
//! Producers continue meanwhile, so a bar must lie between a reading before the picture and one after it.

use std::collections::BTreeMap;
use std::path::Path;

use kr_monitor::lab::scenario::{Picture, PicturePane};
use kr_monitor::replicated_log::{ReplicaLog, ReplicatedLog};
use kr_wire::ids::Offset;

use crate::files;

/// Replica according to its files.
#[derive(Debug, Default)]
pub struct Copy {
    start: i64,
    /// Epoch of the record at each offset.
    epochs: BTreeMap<i64, i32>,
}

impl Copy {
    fn end(&self) -> i64 {
        self.epochs.last_key_value().map_or(self.start, |(offset, _)| offset + 1)
    }
}

/// Replicas by the names of their log and their node.
pub type Copies = BTreeMap<(String, String), Copy>;

pub fn logs(picture: &Picture) -> Vec<&ReplicatedLog> {
    let logs = picture.panes.iter().filter_map(|pane| match pane {
        PicturePane::Log(log) => Some(log),
        PicturePane::Table(_) => None,
    });
    logs.collect()
}

/// Reads the replicas that a picture shows.
pub fn read(cluster: &Path, picture: &Picture) -> Copies {
    let mut copies = Copies::new();
    for log in logs(picture) {
        let directory = if log.name == "Metadata log" { "__cluster_metadata-0" } else { &log.name };
        for replica in &log.replicas {
            let segments =
                files::segments(cluster, replica.node.split_once(' ').unwrap().1.parse().unwrap(), directory);
            let start = segments.keys().next().copied().unwrap_or(0);
            let epochs =
                segments.values().flatten().map(|record| (record.offset, record.partition_leader_epoch));
            copies.insert((log.name.clone(), replica.node.clone()), Copy { start, epochs: epochs.collect() });
        }
    }
    copies
}

pub fn check(picture: &Picture, before: &Copies, after: &Copies) {
    assert!(!logs(picture).is_empty(), "{picture:#?}");
    for log in logs(picture) {
        let key = |replica: &ReplicaLog| (log.name.clone(), replica.node.clone());
        let copies = Vec::from_iter(log.replicas.iter().map(|replica| &after[&key(replica)]));
        let newest = copies.iter().max_by_key(|copy| (copy.epochs.values().next_back(), copy.end())).unwrap();

        for (replica, copy) in log.replicas.iter().zip(&copies) {
            let bar = replica.offsets.clone().unwrap();
            assert_eq!(bar.start.0, copy.start, "{replica:?}");
            assert!((before[&key(replica)].end()..=copy.end()).contains(&bar.end.0), "{replica:?}");

            let mut records = copy.epochs.range(..bar.end.0);
            for (offset, epoch) in records.clone() {
                assert_eq!(replica.epoch_at(Offset(*offset)).unwrap().0, *epoch, "{replica:?} at {offset}");
            }
            let differs = records.find(|(offset, epoch)| newest.epochs.get(offset) != Some(epoch));
            let is_led_by_it = newest.epochs.values().next_back() == copy.epochs.values().next_back();
            let diverged = differs.filter(|_| !is_led_by_it).map(|(offset, _)| Offset(*offset)..bar.end);
            assert_eq!(log.diverged(replica), diverged, "{log:#?}");
        }

        // A majority of the voters has what is committed, and so have two replicas of a partition.
        let has_dead_leader =
            log.replicas.iter().any(|replica| replica.is_leader && replica.fault == Some("down"));
        assert_eq!(log.high_watermark.is_none(), has_dead_leader, "{log:#?}");
        let mark = log.high_watermark.unwrap_or_default().0;
        assert!(
            log.readers.iter().flat_map(|reader| &reader.read).all(|read| read.end.0 <= mark),
            "{log:#?}"
        );
        let has_it =
            |copy: &&&Copy| copy.epochs.range(..mark).eq(newest.epochs.range(..mark)) && copy.end() >= mark;
        assert!(copies[..3].iter().filter(has_it).count() >= 2, "{log:#?}");
    }
}
