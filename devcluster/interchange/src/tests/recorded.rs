//! Import of the directories that three nodes of Apache Kafka 4.1.2 have written.

use std::io::Read;
use std::time::Duration;

use kr_devcluster::Up;

use super::*;

/// Unpacks the directories. The zeros of preallocated indexes are not written.
fn unpack(target: &Path) {
    let archive =
        fs::File::open(concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/data/dirs-4.1.2.tar.zst")).unwrap();
    let mut archive = tar::Archive::new(zstd::Decoder::new(archive).unwrap());
    for entry in
        archive.entries().unwrap().map(Result::unwrap).filter(|entry| entry.header().entry_type().is_file())
    {
        let (path, size) = (target.join(entry.path().unwrap()), entry.size());
        let mut content = Vec::new();
        let is_index = path.to_string_lossy().ends_with("index");
        entry.take(if is_index { 4096 } else { size }).read_to_end(&mut content).unwrap();
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(&path, content).unwrap();
        fs::File::options().write(true).open(path).unwrap().set_len(size).unwrap();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn imported_cluster_has_a_leader_and_the_records_of_every_partition() {
    let original = Original::new();
    let source = original.home.path().join("recorded");
    unpack(&source);
    assert_eq!(original.import(std::slice::from_ref(&source), spec(), false).await.unwrap(), [""; 0]);
    let Up::Started(cluster) = kr_devcluster::up(&original.root(), &Spec::named("copy")).await.unwrap()
    else {
        panic!("no other process runs the cluster");
    };
    cluster.ready(Duration::from_secs(120)).await.unwrap();
    assert_eq!(cluster.status().await.offline_partitions, Some(0));
    cluster.down().await;
    for node in 1..=3 {
        for partition in ["orders-0", "orders-2", "fg-2"] {
            let segment = |dir: PathBuf| fs::read(dir.join(partition).join(SEGMENT)).unwrap();
            let copied = segment(original.copy().dir().join(format!("node-{node}")));
            assert!(
                !copied.is_empty() && copied == segment(source.join(format!("n{node}"))),
                "{node} {partition}"
            );
        }
    }
}
