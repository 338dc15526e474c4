//! Progress of a snapshot that a follower loads in several parts (KIP-630).
//!
//! The driver has the bytes. This file only counts them and checks that the parts fit together.

use crate::log_view::SnapshotId;
use crate::rpc::FetchSnapshotResponse;

/// Snapshot that is being loaded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Download {
    /// Id of the snapshot.
    pub(crate) id: SnapshotId,
    /// Number of bytes in the partial file.
    pub(crate) written: i64,
}

/// Result of checking a part of the snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Piece {
    /// The part continues the partial file, and more parts follow.
    More,
    /// The part completes the partial file.
    Last,
    /// The part has no bytes. Request it again later.
    Empty,
    /// The part does not continue the partial file. Start again from the beginning.
    Misplaced,
}

impl Download {
    /// Starts loading a snapshot from the beginning.
    pub(crate) fn new(id: SnapshotId) -> Self {
        Self { id, written: 0 }
    }

    /// Checks a part that was received without an error.
    pub(crate) fn check_piece(self, response: &FetchSnapshotResponse) -> Piece {
        let end = response.position.saturating_add(response.bytes);
        if response.snapshot != self.id
            || response.position != self.written
            || response.bytes < 0
            || end > response.size
        {
            Piece::Misplaced
        } else if end == response.size {
            Piece::Last
        } else if response.bytes == 0 {
            Piece::Empty
        } else {
            Piece::More
        }
    }
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::{LeaderEpoch, Offset};

    use super::*;
    use crate::rpc::Head;

    const ID: SnapshotId = SnapshotId { end: Offset(10), epoch: LeaderEpoch(2) };

    fn check_piece(position: i64, bytes: i64, size: i64) -> Piece {
        let head = Head { error: None, leader: None, epoch: LeaderEpoch(2), endpoints: Vec::new() };
        Download { id: ID, written: 8 }.check_piece(&FetchSnapshotResponse {
            head,
            snapshot: ID,
            size,
            position,
            bytes,
        })
    }

    #[test]
    fn piece_must_continue_the_partial_file() {
        assert_eq!(check_piece(8, 4, 20), Piece::More);
        assert_eq!(check_piece(8, 12, 20), Piece::Last);
        assert_eq!(check_piece(8, 0, 20), Piece::Empty);
        assert_eq!(check_piece(4, 4, 20), Piece::Misplaced);
        assert_eq!(check_piece(8, 13, 20), Piece::Misplaced);
        assert_eq!(check_piece(8, -1, 20), Piece::Misplaced);
    }
}
