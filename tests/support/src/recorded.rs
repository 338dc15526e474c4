//! ZooKeeper servers that were recorded for `kr migrate`.

use std::fs;
use std::path::Path;

/// A recorded server's files.
pub fn recorded(case: &str) -> tempfile::TempDir {
    let corpus = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../migrate/testdata/corpus");
    let packed = fs::read(corpus.join(case).join("zookeeper.tar.zst")).expect("the case is recorded");
    let bytes = zstd::decode_all(&packed[..]).expect("recorded with zstd");
    let directory = tempfile::tempdir().expect("a temporary directory");
    tar::Archive::new(&bytes[..]).unpack(directory.path()).expect("a tar archive");
    directory
}
