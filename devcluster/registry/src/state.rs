//! Subjects, versions and settings of the registry. Only [`State::replay`] changes them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};

use crate::record::{Config, Content, Mode, Record, SchemaRecord};

/// Subject and number of a version.
type VersionKey = (String, i32);

/// Version of a subject.
#[derive(Clone, Debug)]
pub(crate) struct Version {
    pub(crate) record: SchemaRecord,
    pub(crate) guid: String,
    /// Cache for the text as this registry prints it. Another registry may have printed the stored text.
    pub(crate) printed: OnceLock<String>,
}

impl Version {
    /// Returns true unless the version is soft-deleted.
    pub(crate) fn is_live(&self) -> bool {
        !self.record.is_deleted
    }

    pub(crate) fn content(&self) -> &Content {
        &self.record.content
    }

    /// Returns the record that deletes the version permanently.
    pub(crate) fn removal(&self) -> Record {
        Record::RemoveSchema { subject: self.record.subject.clone(), version: self.record.version }
    }
}

/// Result of replaying the topic. A missing subject stands for the whole registry.
#[derive(Clone, Debug, Default)]
pub(crate) struct State {
    /// Versions by subject and number. No subject is empty.
    subjects: BTreeMap<String, BTreeMap<i32, Arc<Version>>>,
    by_id: BTreeMap<i32, BTreeSet<VersionKey>>,
    by_guid: BTreeMap<String, BTreeSet<VersionKey>>,
    configs: BTreeMap<Option<String>, Config>,
    modes: BTreeMap<Option<String>, Mode>,
    highest_id: i32,
}

impl State {
    /// Applies a record of the topic. Replaying it again directly afterwards changes nothing.
    pub(crate) fn replay(&mut self, record: Record) {
        match record {
            Record::Schema(record) => self.insert(*record),
            Record::RemoveSchema { subject, version } => self.remove((subject, version)),
            Record::Config { subject, config } => set(&mut self.configs, subject, config),
            Record::Mode { subject, mode } => set(&mut self.modes, subject, mode),
            Record::DeleteSubject { subject, version } => {
                let versions = self.subjects.get_mut(&subject).into_iter();
                for (_, version) in versions.flat_map(|versions| versions.range_mut(..=version)) {
                    Arc::make_mut(version).record.is_deleted = true;
                }
            }
            Record::ClearSubject { subject } => {
                let deleted = self.versions_in(subject.as_deref()).filter(|version| !version.is_live());
                let removals: Vec<_> = deleted.map(Version::removal).collect();
                removals.into_iter().for_each(|removal| self.replay(removal));
            }
            Record::HighestId(id) => self.highest_id = self.highest_id.max(id),
            Record::Noop => {}
        }
    }

    fn insert(&mut self, record: SchemaRecord) {
        let key = (record.subject.clone(), record.version);
        self.remove(key.clone());
        let guid = record.guid.clone().unwrap_or_else(|| record.content.guid());
        self.highest_id = self.highest_id.max(record.id);
        self.by_id.entry(record.id).or_default().insert(key.clone());
        self.by_guid.entry(guid.clone()).or_default().insert(key.clone());
        let version = Arc::new(Version { record, guid, printed: OnceLock::new() });
        self.subjects.entry(key.0).or_default().insert(key.1, version);
    }

    fn remove(&mut self, key: VersionKey) {
        let Some(versions) = self.subjects.get_mut(&key.0) else { return };
        let Some(removed) = versions.remove(&key.1) else { return };
        if versions.is_empty() {
            self.subjects.remove(&key.0);
        }
        remove_from_index(&mut self.by_id, &removed.record.id, &key);
        remove_from_index(&mut self.by_guid, &removed.guid, &key);
    }

    /// Returns the highest id that was ever used.
    pub(crate) fn highest_id(&self) -> i32 {
        self.highest_id
    }

    /// Returns the names of all subjects, including the soft-deleted ones.
    pub(crate) fn subjects(&self) -> impl Iterator<Item = &str> {
        self.subjects.keys().map(String::as_str)
    }

    /// Returns the versions of a subject in ascending order, including the soft-deleted ones.
    pub(crate) fn versions<'a>(
        &'a self,
        subject: &str,
    ) -> impl DoubleEndedIterator<Item = &'a Version> + use<'a> {
        self.subjects.get(subject).into_iter().flat_map(|versions| versions.values().map(Arc::as_ref))
    }

    /// Returns the versions of a subject or of all subjects, including the soft-deleted ones.
    pub(crate) fn versions_in<'a>(&'a self, subject: Option<&'a str>) -> impl Iterator<Item = &'a Version> {
        let all = self.subjects().filter(move |_| subject.is_none());
        subject.into_iter().chain(all).flat_map(|subject| self.versions(subject))
    }

    pub(crate) fn version(&self, subject: &str, number: i32) -> Option<&Version> {
        self.subjects.get(subject)?.get(&number).map(Arc::as_ref)
    }

    /// Returns the newest version that is not deleted.
    pub(crate) fn latest(&self, subject: &str) -> Option<&Version> {
        self.versions(subject).rfind(|version| version.is_live())
    }

    /// Returns the versions with this id, including the soft-deleted ones.
    pub(crate) fn with_id(&self, id: i32) -> Vec<&Version> {
        self.resolve(self.by_id.get(&id))
    }

    /// Returns the versions with this GUID, including the soft-deleted ones.
    pub(crate) fn with_guid(&self, guid: &str) -> Vec<&Version> {
        self.resolve(self.by_guid.get(guid))
    }

    fn resolve(&self, keys: Option<&BTreeSet<VersionKey>>) -> Vec<&Version> {
        keys.into_iter().flatten().filter_map(|(subject, number)| self.version(subject, *number)).collect()
    }

    /// Returns the versions that refer to this one directly, including the soft-deleted ones.
    pub(crate) fn referrers<'a>(&'a self, target: &'a Version) -> impl Iterator<Item = &'a Version> {
        let SchemaRecord { subject, version, .. } = &target.record;
        self.versions_in(None).filter(move |other| {
            other
                .content()
                .references
                .iter()
                .any(|named| named.version == *version && named.subject == *subject)
        })
    }

    /// Returns the settings that were made for exactly this subject, or for the whole registry.
    pub(crate) fn own_config(&self, subject: Option<&str>) -> Option<Config> {
        self.configs.get(&subject.map(str::to_owned)).copied()
    }

    /// Returns the settings that apply. They always have a level.
    pub(crate) fn config(&self, subject: Option<&str>) -> Config {
        let default = Config { level: Some(Default::default()), normalize: None };
        [subject, None]
            .into_iter()
            .filter_map(|scope| self.own_config(scope))
            .fold(Config::default(), Config::or)
            .or(default)
    }

    /// Returns the mode that was set for exactly this subject, or for the whole registry.
    pub(crate) fn own_mode(&self, subject: Option<&str>) -> Option<Mode> {
        self.modes.get(&subject.map(str::to_owned)).copied()
    }

    /// Returns the mode that applies.
    pub(crate) fn mode(&self, subject: Option<&str>) -> Mode {
        match self.own_mode(None) {
            Some(Mode::ReadOnlyOverride) => Mode::ReadOnlyOverride,
            global => self.own_mode(subject).or(global).unwrap_or_default(),
        }
    }
}

fn set<K: Ord, V>(map: &mut BTreeMap<K, V>, key: K, value: Option<V>) {
    match value {
        Some(value) => map.insert(key, value),
        None => map.remove(&key),
    };
}

fn remove_from_index<K: Ord>(index: &mut BTreeMap<K, BTreeSet<VersionKey>>, key: &K, version: &VersionKey) {
    if index.get_mut(key).is_some_and(|versions| versions.remove(version) && versions.is_empty()) {
        index.remove(key);
    }
}
