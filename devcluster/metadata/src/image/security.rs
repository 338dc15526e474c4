//! ACLs, SCRAM credentials, delegation tokens and client quotas.
//!
//! They are stored as in their records. Clones share all entries that a change does not touch.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_maps::SharedMap;
use kr_wire::ids::Uuid;
use kr_wire::metadata_records::{
    AccessControlEntryRecord, ClientQuotaRecord, DelegationTokenRecord, QuotaEntity,
    RemoveUserScramCredentialRecord, UserScramCredentialRecord,
};

use super::ReplayError;

/// Entity of a quota: pairs of type and name, sorted by type. Without a name, it is the default entity.
pub type QuotaKey = Vec<(String, Option<String>)>;

/// Texts that the ACLs of a search must have. `None` stands for any.
#[derive(Clone, Copy, Debug)]
pub(crate) struct AclTexts<'a> {
    pub(crate) resource_name: Option<&'a str>,
    pub(crate) principal: Option<&'a str>,
    pub(crate) host: Option<&'a str>,
}

type AclIds = SharedMap<Uuid, ()>;

/// All security metadata.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Security {
    pub(super) acls: SharedMap<Uuid, AccessControlEntryRecord>,
    /// Ids of the ACLs by resource name, by principal and by host.
    acls_by_text: [SharedMap<Arc<str>, AclIds>; 3],
    pub(super) scram: SharedMap<(i8, String), UserScramCredentialRecord>,
    pub(super) tokens: SharedMap<String, DelegationTokenRecord>,
    pub(super) quotas: SharedMap<QuotaKey, BTreeMap<String, f64>>,
}

fn indexed_texts(acl: &AccessControlEntryRecord) -> [&str; 3] {
    [&acl.resource_name, &acl.principal, &acl.host]
}

/// Returns the entity of a record.
pub(crate) fn quota_key(record: &ClientQuotaRecord) -> QuotaKey {
    let pair = |e: &QuotaEntity| (e.entity_type.clone(), e.entity_name.clone());
    let mut key: QuotaKey = record.entity.iter().map(pair).collect();
    key.sort();
    key
}

impl Security {
    pub(super) fn add_acl(&mut self, record: &AccessControlEntryRecord) {
        if let Some(replaced) = self.acls.insert(record.id, record.clone()) {
            self.remove_from_indexes(&replaced);
        }
        for (index, text) in self.acls_by_text.iter_mut().zip(indexed_texts(record)) {
            index.get_or_default(text.into()).insert(record.id, ());
        }
    }

    pub(super) fn remove_acl(&mut self, id: Uuid) -> Result<(), ReplayError> {
        let removed = self.acls.remove(&id).ok_or(ReplayError::UnknownAcl { id })?;
        self.remove_from_indexes(&removed);
        Ok(())
    }

    fn remove_from_indexes(&mut self, acl: &AccessControlEntryRecord) {
        for (index, text) in self.acls_by_text.iter_mut().zip(indexed_texts(acl)) {
            let Some(ids) = index.get_mut(text) else { continue };
            ids.remove(&acl.id);
            if ids.is_empty() {
                index.remove(text);
            }
        }
    }

    /// Returns the ACLs that have the rarest of the texts, ordered by id.
    pub(super) fn acl_candidates(&self, texts: AclTexts<'_>) -> Vec<&AccessControlEntryRecord> {
        let mut lists = Vec::new();
        for (index, text) in self.acls_by_text.iter().zip([texts.resource_name, texts.principal, texts.host])
        {
            let Some(text) = text else { continue };
            let Some(ids) = index.get(text) else { return Vec::new() };
            lists.push(ids);
        }

        match lists.into_iter().min_by_key(|ids| ids.len()) {
            Some(ids) => ids.keys().map(|id| &self.acls[id]).collect(),
            None => self.acls.values().collect(),
        }
    }

    pub(super) fn set_scram(&mut self, record: &UserScramCredentialRecord) {
        let key = (record.mechanism, record.name.clone());
        self.scram.insert(key, record.clone());
    }

    pub(super) fn remove_scram(
        &mut self,
        record: &RemoveUserScramCredentialRecord,
    ) -> Result<(), ReplayError> {
        match self.scram.remove(&(record.mechanism, record.name.clone())) {
            Some(_) => Ok(()),
            None => Err(ReplayError::UnknownCredential { user: record.name.clone() }),
        }
    }

    pub(super) fn set_token(&mut self, record: &DelegationTokenRecord) {
        self.tokens.insert(record.token_id.clone(), record.clone());
    }

    pub(super) fn remove_token(&mut self, id: &str) -> Result<(), ReplayError> {
        match self.tokens.remove(id) {
            Some(_) => Ok(()),
            None => Err(ReplayError::UnknownToken { id: id.to_owned() }),
        }
    }

    pub(super) fn set_quota(&mut self, record: &ClientQuotaRecord) {
        let key = quota_key(record);
        if !record.remove {
            self.quotas.get_or_default(key).insert(record.key.clone(), record.value);
            return;
        }
        if let Some(values) = self.quotas.get_mut(&key) {
            values.remove(&record.key);
            if values.is_empty() {
                self.quotas.remove(&key);
            }
        }
    }

    pub(super) fn quota_records(&self) -> impl Iterator<Item = ClientQuotaRecord> {
        self.quotas.iter().flat_map(|(entity, values)| {
            values.iter().map(|(key, value)| ClientQuotaRecord {
                entity: entity
                    .iter()
                    .map(|(kind, name)| QuotaEntity { entity_type: kind.clone(), entity_name: name.clone() })
                    .collect(),
                key: key.clone(),
                value: *value,
                remove: false,
            })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn acl(id: u128, topic: &str) -> AccessControlEntryRecord {
        AccessControlEntryRecord {
            id: Uuid::from_u128(id),
            resource_name: topic.to_owned(),
            principal: "User:alice".to_owned(),
            host: "*".to_owned(),
            ..AccessControlEntryRecord::default()
        }
    }

    fn with_acls(count: u128) -> Security {
        let mut security = Security::default();
        (0..count).for_each(|id| security.add_acl(&acl(id, &format!("t{id}"))));
        security
    }

    #[test]
    fn search_reads_only_the_acls_with_the_rarest_text() {
        let security = with_acls(100);
        let count = |resource_name, principal| {
            security.acl_candidates(AclTexts { resource_name, principal, host: Some("*") }).len()
        };

        assert_eq!(count(Some("t7"), Some("User:alice")), 1);
        assert_eq!(count(Some("t7"), Some("User:bob")), 0);
        assert_eq!(count(None, Some("User:alice")), 100);
    }

    #[test]
    fn replaced_and_removed_acls_leave_nothing_in_the_indexes() {
        let mut security = with_acls(2);
        security.add_acl(&acl(1, "other"));
        security.remove_acl(Uuid::from_u128(1)).unwrap();
        assert_eq!(security, with_acls(1));
    }

    #[test]
    fn new_acl_copies_few_of_the_others() {
        let before = with_acls(1000);
        let mut after = before.clone();
        after.add_acl(&acl(1000, "new"));

        let copied = before.acls.iter().filter(|(id, acl)| !std::ptr::eq(*acl, &raw const after.acls[*id]));
        assert!(copied.count() < 100);
    }
}
