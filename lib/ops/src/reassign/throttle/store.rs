//! File with the earlier throttles of one cluster, which all commands of a user share.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};

use kr_client::admin::ConfigTarget;
use kr_client::undo::ConfigsBefore;
use kr_health::{StandingThrottles, ThrottleKey};
use kr_os::lock::{DirLock, UpdateLock, is_shared};
use kr_os::private_file::write_private;
use kr_text::list::comma_separated;
use serde::{Deserialize, Serialize};

use super::saved::SavedValue;
use crate::config::key_change::target;
use crate::error::OpsError;

/// Saved throttles of a cluster. Without a file, they last as long as this value.
#[derive(Debug, Default)]
pub struct ThrottleStore {
    file: Option<PathBuf>,
    pub(super) values: BTreeMap<ThrottleKey, SavedValue>,
    /// True if a release before 0.8 wrote the file. Those kept their entries after `kr throttle clear`.
    may_be_outdated: bool,
}

/// Entry of the file. Releases before 0.8 wrote only `configs`.
#[derive(Serialize, Deserialize)]
struct StoredResource {
    #[serde(flatten)]
    configs: ConfigsBefore,
    #[serde(default)]
    saved: BTreeMap<String, SavedValue>,
}

impl ThrottleStore {
    /// Reads a store. A missing file is an empty one.
    pub fn open(file: Option<&Path>) -> Result<Self, OpsError> {
        let Some(file) = file else { return Ok(Self::default()) };
        let resources = read_file(file).map_err(|error| {
            OpsError::failed(format!("cannot read the saved original throttle rates from {}", file.display()))
                .caused_by(error)
                .hint("repair or delete the file, and check the present values with `kr throttle list`")
        })?;

        let mut store = Self { file: Some(file.to_owned()), ..Self::default() };
        for StoredResource { configs, mut saved } in resources {
            for (name, before) in &configs.before {
                let after = configs.after.get(name).and_then(Option::as_deref).unwrap_or_default();
                saved.entry(name.clone()).or_default().record(before.as_deref(), after, false);
                store.may_be_outdated = true;
            }
            store.values.extend(saved.into_iter().map(|(name, value)| ((target(&configs), name), value)));
        }
        Ok(store)
    }

    /// Returns true if a command that moves these topics has throttles to restore.
    pub(crate) fn has_changes_to_restore(&self, topics: &BTreeSet<&str>) -> bool {
        let is_moved = |(target, _): &ThrottleKey| matches!(target, ConfigTarget::Topic(name) if topics.contains(name.as_str()));
        self.changed().next().is_some() && (!self.may_be_outdated || self.values.keys().any(is_moved))
    }

    /// Returns the throttles that were set before a throttled run began.
    pub fn standing(&self) -> StandingThrottles {
        let values = self.values.iter();
        StandingThrottles(
            values.filter_map(|(key, saved)| Some((key.clone(), saved.standing()?.to_owned()))).collect(),
        )
    }

    /// Returns the standing throttles and, while a throttled plan runs on this machine, those that it will remove.
    pub fn intended(&self) -> StandingThrottles {
        let mut intended = self.standing();
        if self.runs_dir().is_some_and(|dir| is_shared(&dir).unwrap_or(false)) {
            for (key, saved) in self.changed() {
                let items = saved.written.iter().map(String::as_str).chain(saved.standing());
                intended.0.insert(key.clone(), comma_separated(items));
            }
        }
        intended
    }

    /// Shows other commands that a throttled plan is running, until the result is dropped or the process ends. Without that
    /// lock, they only take its throttles for stale.
    pub(crate) fn announce_run(&self) -> Option<DirLock> {
        let dir = self.runs_dir()?;
        std::fs::create_dir_all(&dir).and_then(|()| DirLock::shared(&dir)).ok()
    }

    fn runs_dir(&self) -> Option<PathBuf> {
        Some(self.file.as_ref()?.with_extension("runs"))
    }

    /// Returns the configs that may still have values of `kr`.
    pub(super) fn changed(&self) -> impl Iterator<Item = (&ThrottleKey, &SavedValue)> {
        self.values.iter().filter(|(_, saved)| saved.is_changed())
    }

    /// Waits until no other command changes throttles, and reads the file again.
    pub(crate) async fn lock(&mut self) -> Result<Option<UpdateLock>, OpsError> {
        let Some(directory) = self.file.as_deref().and_then(Path::parent) else { return Ok(None) };
        // If this fails, `save` reports the error.
        let _ = std::fs::create_dir_all(directory);
        let lock = UpdateLock::for_dir(directory).await;
        let lock = lock.map_err(|error| OpsError::failed("cannot change throttles").caused_by(error))?;

        self.reload()?;
        Ok(Some(lock))
    }

    /// Reads the file again, if there is one.
    pub(crate) fn reload(&mut self) -> Result<(), OpsError> {
        if self.file.is_some() {
            *self = Self::open(self.file.as_deref())?;
        }
        Ok(())
    }

    /// Writes the changed and the standing values. The caller holds the lock.
    pub(super) fn save(&mut self) -> Result<(), OpsError> {
        self.values.retain(|_, saved| saved.is_changed() || saved.standing().is_some());
        self.may_be_outdated = false;
        let Some(file) = &self.file else { return Ok(()) };

        let mut resources = Vec::new();
        for ((target, key), saved) in &self.values {
            let (resource_type, name) = target.resource();
            let configs =
                ConfigsBefore { resource_type, name, before: BTreeMap::new(), after: BTreeMap::new() };
            resources.push(StoredResource { configs, saved: [(key.clone(), saved.clone())].into() });
        }
        write_file(file, &resources).map_err(|error| {
            OpsError::failed(format!("cannot save the original throttle rates to {}", file.display()))
                .caused_by(error)
        })
    }
}

fn read_file(file: &Path) -> io::Result<Vec<StoredResource>> {
    if !file.exists() {
        return Ok(Vec::new());
    }
    match std::fs::read(file) {
        // Another command has just restored the last value.
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        bytes => Ok(serde_json::from_slice(&bytes?)?),
    }
}

fn write_file(file: &Path, resources: &[StoredResource]) -> io::Result<()> {
    if resources.is_empty() {
        return if file.exists() { std::fs::remove_file(file) } else { Ok(()) };
    }
    write_private(file, serde_json::to_vec(resources)?)
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::NodeId;

    use super::*;

    fn rate_of(broker: i32) -> ThrottleKey {
        (ConfigTarget::Broker(NodeId(broker)), "rate".to_owned())
    }

    #[tokio::test]
    async fn commands_that_overlap_keep_each_others_values() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("throttles.json");
        let open = || ThrottleStore::open(Some(&file)).unwrap();

        for (broker, mut store) in [(1, open()), (2, open())] {
            let _lock = store.lock().await.unwrap();
            store.values.entry(rate_of(broker)).or_default().record(None, "7", false);
            store.save().unwrap();
        }

        assert_eq!(open().changed().count(), 2);
        assert!(open().has_changes_to_restore(&["any"].into()));
    }

    #[test]
    fn throttle_of_a_plan_is_intended_until_its_last_run_ends() {
        let directory = tempfile::tempdir().unwrap();
        let mut store = ThrottleStore::open(Some(&directory.path().join("cluster.json"))).unwrap();
        store.values.entry(rate_of(1)).or_default().record(Some("70"), "7", false);
        let intended = || store.intended().0[&rate_of(1)].clone();

        let runs = [store.announce_run(), store.announce_run()];
        assert_eq!(runs.map(|_run| intended()), ["7,70", "7,70"]);
        assert_eq!(intended(), "70");
    }

    #[test]
    fn file_of_release_0_1_is_restored_by_its_own_plan() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let released = r#"[{"resource_type":4,"name":"1","before":{"rate":"70"},"after":{"rate":"5"}},
            {"resource_type":2,"name":"big","before":{"replicas":null},"after":{"replicas":"0:1"}}]"#;
        std::fs::write(&file, released).unwrap();

        let store = ThrottleStore::open(Some(file.path())).unwrap();

        assert_eq!(store.values[&rate_of(1)].without_own(Some("5")).as_deref(), Some("70"));
        assert!(store.has_changes_to_restore(&["big"].into()));
        assert!(!store.has_changes_to_restore(&["other"].into()));
    }

    #[test]
    fn damaged_file_is_not_taken_for_an_empty_one() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, "[{").unwrap();

        assert!(ThrottleStore::open(Some(file.path())).is_err());
    }
}
