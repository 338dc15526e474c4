//! Log directories of a node on its disks: `meta.properties` and the directories of partitions.
//!
//! Reads only names and the small metadata files, never records.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use kr_kafka::properties::Properties;
use kr_text::file::ReadError;

/// Directory name of the metadata log.
const METADATA_LOG: &str = "__cluster_metadata-0";
/// Maximum size of a `partition.metadata` or `meta.properties` file, in bytes. Kafka writes less than 200.
const MAX_BYTES: u64 = 64 * 1024;

/// Log directory.
#[derive(Clone, Debug, Default)]
pub struct Disk {
    /// Path of the directory.
    pub path: PathBuf,
    /// Content of `meta.properties`. `None` if the file does not exist.
    pub meta: Option<Meta>,
    /// Directories of partitions, by name.
    pub partitions: Vec<PartitionDir>,
    /// True if the directory contains a metadata log.
    pub has_metadata_log: bool,
}

/// Content of `meta.properties`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Meta {
    /// Format version: 0 for brokers in ZooKeeper mode, 1 for formatted KRaft nodes.
    pub version: Option<i32>,
    /// Value of `broker.id` or `node.id`.
    pub node: Option<i32>,
    /// Value of `cluster.id`.
    pub cluster_id: Option<String>,
}

/// Use of a partition directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Use {
    /// Normal replica of a partition.
    Replica,
    /// Replica that is being moved here from another log directory.
    Future,
    /// Replica that is marked for deletion.
    Deleted,
    /// Replica that the broker set aside because it is not assigned to this broker.
    Stray,
}

/// Directory of a partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PartitionDir {
    /// Full name of the directory.
    pub name: String,
    /// Name of the topic.
    pub topic: String,
    /// Number of the partition.
    pub partition: i32,
    /// Use of the directory.
    pub used_as: Use,
    /// Topic id in `partition.metadata`. `None` if the file or the id is missing.
    pub topic_id: Option<String>,
}

impl Disk {
    /// Returns true if the directory is a controller's: it was formatted and has no partitions.
    pub(crate) fn is_controller(&self) -> bool {
        self.partitions.is_empty() && self.meta.as_ref().is_some_and(|meta| meta.version == Some(1))
    }

    /// Reads a log directory.
    ///
    /// # Errors
    /// Returns an error if the directory or one of its metadata files cannot be read.
    pub fn open(path: &Path) -> Result<Self, ReadError> {
        let mut disk = Self { path: path.to_owned(), ..Self::default() };
        if let Some(meta) = small(&path.join("meta.properties"))? {
            let id = |key| meta.get(key).and_then(|id| id.parse().ok());
            disk.meta = Some(Meta {
                version: id("version"),
                node: id("node.id").or_else(|| id("broker.id")),
                cluster_id: meta.get("cluster.id").map(str::to_owned),
            });
        }
        for entry in fs::read_dir(path).map_err(ReadError::at(path))? {
            let entry = entry.map_err(ReadError::at(path))?;
            let name = entry.file_name().to_string_lossy().into_owned();
            if name == METADATA_LOG {
                disk.has_metadata_log = true;
            } else if let Some((topic, partition, used_as)) = parts(&name)
                && entry.path().is_dir()
            {
                let metadata = small(&entry.path().join("partition.metadata"))?;
                let topic_id = metadata.and_then(|metadata| Some(metadata.get("topic_id")?.to_owned()));
                disk.partitions.push(PartitionDir { topic, partition, used_as, topic_id, name });
            }
        }
        disk.partitions.sort_by(|a, b| a.name.cmp(&b.name));
        Ok(disk)
    }
}

/// Reads a small properties file. Returns `None` if it does not exist.
fn small(path: &Path) -> Result<Option<Properties>, ReadError> {
    let failed = ReadError::at(path);
    match fs::metadata(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(failed(error)),
        Ok(metadata) if metadata.len() > MAX_BYTES => Err(failed(io::Error::other("is too long"))),
        Ok(_) => Ok(Some(Properties::parse("", &fs::read(path).map_err(failed)?))),
    }
}

/// Returns topic, partition and use of a directory from its name, such as `orders-0` or `orders-0.<uuid>-delete`.
fn parts(name: &str) -> Option<(String, i32, Use)> {
    let endings = [("-future", Use::Future), ("-delete", Use::Deleted), ("-stray", Use::Stray)];
    let marked = endings.into_iter().find_map(|(ending, used_as)| {
        let (rest, _unique) = name.strip_suffix(ending)?.rsplit_once('.')?;
        Some((rest, used_as))
    });
    let (rest, used_as) = marked.unwrap_or((name, Use::Replica));
    let (topic, partition) = rest.rsplit_once('-')?;
    let partition = partition.parse().ok().filter(|partition| *partition >= 0)?;
    (!topic.is_empty()).then(|| (topic.to_owned(), partition, used_as))
}

/// Returns true if files in `/tmp` can be executed, according to a mount table such as `/proc/mounts`.
pub fn is_tmp_executable(mounts: &str) -> bool {
    let mounts = mounts.lines().filter_map(|line| {
        let mut fields = line.split(' ').skip(1);
        let mount_point = fields.next()?;
        let _kind = fields.next()?;
        let options = fields.next()?;
        matches!(mount_point, "/" | "/tmp").then_some((mount_point, options))
    });

    // The mount with the longest path applies, and the last one if there are several.
    let effective = mounts.max_by_key(|(mount_point, _)| mount_point.len());
    effective.is_none_or(|(_, options)| options.split(',').all(|option| option != "noexec"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn use_of_a_directory_is_derived_from_its_name() {
        assert_eq!(parts("a-b-3"), Some(("a-b".to_owned(), 3, Use::Replica)));
        assert_eq!(parts("a.b-0.1f2e-future"), Some(("a.b".to_owned(), 0, Use::Future)));
        assert_eq!(parts("t-0.1f2e-delete"), Some(("t".to_owned(), 0, Use::Deleted)));
        assert_eq!(parts("t-0.1f2e-stray"), Some(("t".to_owned(), 0, Use::Stray)));
        for name in ["lost+found", "cleaner-offset-checkpoint", "-1", "t-x"] {
            assert_eq!(parts(name), None, "{name}");
        }
    }

    #[test]
    fn log_directory_is_read() {
        let directory = tempfile::tempdir().expect("the directory can be created");
        let write = |name: &str, text: &str| {
            let path = directory.path().join(name);
            fs::create_dir_all(path.parent().expect("the path has a parent"))
                .expect("the directory can be created");
            fs::write(path, text).expect("the file can be written");
        };
        write("meta.properties", "#Mon\nversion=0\nbroker.id=2\ncluster.id=x\n");
        write("t-0/partition.metadata", "version: 0\ntopic_id: abc");
        write("t-1/00000000000000000000.log", "");
        write("__cluster_metadata-0/x", "");
        let disk = Disk::open(directory.path()).expect("the file can be read");
        let meta = Meta { version: Some(0), node: Some(2), cluster_id: Some("x".to_owned()) };
        assert_eq!((disk.meta, disk.has_metadata_log), (Some(meta), true));
        let ids: Vec<_> = disk.partitions.iter().map(|p| (p.name.as_str(), p.topic_id.as_deref())).collect();
        assert_eq!(ids, [("t-0", Some("abc")), ("t-1", None)]);
        assert!(Disk::open(Path::new("/no/such")).is_err());
    }

    #[test]
    fn noexec_mount_is_detected() {
        assert!(is_tmp_executable("/dev/sda / ext4 rw 0 0\n"));
        assert!(!is_tmp_executable("/dev/sda / ext4 rw 0 0\ntmpfs /tmp tmpfs rw,noexec 0 0\n"));
        assert!(is_tmp_executable("/dev/sda / ext4 rw,noexec 0 0\ntmpfs /tmp tmpfs rw 0 0\n"));
    }
}
