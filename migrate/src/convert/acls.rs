//! Converts ACLs. All are read before the first is written. A batch has at most 100 ACLs, all of one resource.

use std::collections::BTreeSet;

use kr_wire::ids::Uuid;
use kr_wire::metadata_records::AccessControlEntryRecord;

use super::batches::Batches;
use crate::model::{Model, NodeProblem};

/// Maximum number of ACLs of a resource per batch.
const BATCH_ACLS: usize = 100;
/// Upper half of the generated ACL ids: "kr migr" and a zero byte. Kafka's driver uses random ids.
const ID_MARK: u64 = 0x6b72_206d_6967_7200;

/// Adds the records of all ACLs to the batches, and a warning for ACLs that are lost.
pub(super) fn copy(
    model: &Model,
    batches: &mut Batches,
    warnings: &mut BTreeSet<String>,
) -> Result<(), NodeProblem> {
    // As in Kafka's driver, an unreadable znode stops the copy before the first ACL is written.
    for node in &model.acls {
        node.entries.as_ref().map_err(Clone::clone)?;
    }
    warnings.extend(model.lost_acls.iter().map(|lost| format!("ACLs below {} are lost", lost.path)));

    let mut serial_number = 0;
    for node in &model.acls {
        let entries = node.entries.as_ref().map_err(Clone::clone)?;
        for bindings in entries.bindings.chunks(BATCH_ACLS) {
            let mut batch = Vec::with_capacity(bindings.len());
            for binding in bindings {
                serial_number += 1;
                let record = AccessControlEntryRecord {
                    id: Uuid::from_u64_pair(ID_MARK, serial_number),
                    resource_type: node.resource_type,
                    resource_name: node.name.clone(),
                    pattern_type: node.pattern_type,
                    principal: binding.principal.clone(),
                    host: binding.host.clone(),
                    operation: binding.operation,
                    permission_type: binding.permission,
                };
                batch.push((record.into(), node.path.clone()));
            }
            batches.accept(batch)?;
        }
    }
    Ok(())
}
