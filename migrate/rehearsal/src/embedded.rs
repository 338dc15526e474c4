//! Metadata for the embedded rehearsal. Its nodes connect only to each other, but tools could read the addresses of the
//! original from its configs.

use kr_kafka::properties::keys;
use kr_metadata::image::ResourceType;
use kr_migrate::convert::Conversion;
use kr_wire::metadata_records::MetadataRecord;

use crate::stand_ins::reason_to_remove;

/// Removes the dynamic configs of brokers that can contain addresses, and returns their names.
pub fn remove_addresses(conversion: &mut Conversion) -> Vec<String> {
    let mut removed = Vec::new();
    for batch in &mut conversion.batches {
        batch.retain(|record| {
            let MetadataRecord::Config(config) = record else { return true };
            let value = config.value.as_deref().unwrap_or_default();
            let is_kept = ResourceType::from_wire(config.resource_type) != Some(ResourceType::Broker)
                || reason_to_remove(keys::base_name(&config.name), value).is_none();
            removed.extend((!is_kept).then(|| config.name.clone()));
            is_kept
        });
    }
    removed.sort();
    removed.dedup();
    removed
}
