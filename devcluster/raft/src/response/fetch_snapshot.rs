//! FetchSnapshot responses. Their parts are written to a file that finally replaces the log (KIP-630).

use crate::event::CallId;
use crate::log_view::{Snapshot, SnapshotId};
use crate::output::Output;
use crate::raft::Raft;
use crate::rpc::{FetchSnapshotResponse, Refusal};
use crate::snapshot::{Download, Piece};
use crate::state::State;

impl Raft {
    /// Handles a part of the snapshot that is being loaded, and installs the snapshot after its last part. Returns false if
    /// it brought no progress. Progress postpones the next election.
    pub(super) fn on_fetch_snapshot_response(
        &mut self,
        call: CallId,
        asked: SnapshotId,
        response: &FetchSnapshotResponse,
    ) -> bool {
        let State::Follower(follower) = &mut self.state else { return false };
        let Some(download) = follower.download.filter(|download| download.id == asked) else { return false };

        let piece = match response.head.error {
            None => download.check_piece(response),
            Some(Refusal::SnapshotNotFound | Refusal::PositionOutOfRange) => Piece::Misplaced,
            Some(_) => return false,
        };
        let append = Output::AppendSnapshot { call, snapshot: asked, position: download.written };
        match piece {
            Piece::Empty => return false,
            Piece::Misplaced => {
                follower.download = None;
                self.emit(Output::DropSnapshot { snapshot: asked });
                return false;
            }
            Piece::More => {
                follower.download = Some(Download { written: download.written + response.bytes, ..download });
                self.emit(append);
            }
            Piece::Last => {
                follower.download = None;
                self.emit(append);
                self.install(Snapshot { id: asked, size: response.size });
            }
        }

        self.postpone_election();
        true
    }

    fn install(&mut self, snapshot: Snapshot) {
        self.log.install(snapshot);
        self.flushes.truncate(snapshot.id.end);
        self.emit(Output::InstallSnapshot { snapshot: snapshot.id });
        self.raise_high_watermark(snapshot.id.end);
    }
}
