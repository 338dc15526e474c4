//! Rights that a whole task needs, so that its first denial can name them all.
//!
//! A task mostly looks an object up before it reads or changes it. That request needs only Describe, and a user who got
//! just that would be denied again. Like the time zone, the rights apply to the messages that one thread formats.

use std::cell::RefCell;

use kr_kafka::acl::{AclOperation, ResourceType};
use kr_text::list::comma_separated;

/// Operations that a task needs on some resources.
#[derive(Clone, Debug)]
pub struct TaskRight {
    /// Type of the resources.
    pub resource_type: ResourceType,
    /// Names of the resources; `None` for all that no other right names.
    pub names: Option<Vec<String>>,
    /// Operations.
    pub operations: &'static [AclOperation],
}

thread_local! {
    static DECLARED: RefCell<Vec<TaskRight>> = const { RefCell::new(Vec::new()) };
}

/// Rights of the enclosing task, which apply again when this is dropped.
#[derive(Debug)]
#[must_use = "the rights apply only until this value is dropped"]
pub struct DeclaredRights(Vec<TaskRight>);

impl Drop for DeclaredRights {
    fn drop(&mut self) {
        DECLARED.set(std::mem::take(&mut self.0));
    }
}

/// Declares the rights of the task that this thread runs.
pub fn declare(rights: Vec<TaskRight>) -> DeclaredRights {
    DeclaredRights(DECLARED.replace(rights))
}

/// Returns the operations that the task needs on a resource, without those that others imply. If they do not include the
/// denied one, that request was an extra, and only its own operation is returned.
pub(crate) fn including(
    denied: AclOperation,
    resource_type: ResourceType,
    name: Option<&str>,
) -> Vec<AclOperation> {
    let declared: Vec<AclOperation> = DECLARED.with_borrow(|rights| {
        let of_type = rights.iter().filter(|right| right.resource_type == resource_type);
        let names_it = |right: &TaskRight| right.names.iter().flatten().any(|own| Some(own.as_str()) == name);
        let is_named = of_type.clone().any(names_it);
        let applying = of_type.filter(|right| if is_named { names_it(right) } else { right.names.is_none() });
        applying.flat_map(|right| right.operations).copied().collect()
    });

    let is_implied = |operation| declared.iter().any(|other| other.implies(operation));
    if !declared.contains(&denied) && !is_implied(denied) {
        return vec![denied];
    }
    let mut needed = Vec::new();
    for &operation in &declared {
        if !is_implied(operation) && !needed.contains(&operation) {
            needed.push(operation);
        }
    }
    needed
}

/// Returns operations as `Read, Write and Create`.
pub(crate) fn listed(operations: &[AclOperation]) -> String {
    // The variants have Kafka's names.
    let names: Vec<String> = operations.iter().map(|operation| format!("{operation:?}")).collect();
    match names.as_slice() {
        [first @ .., last] if !first.is_empty() => format!("{} and {last}", comma_separated(first)),
        _ => names.concat(),
    }
}

#[cfg(test)]
mod tests {
    use AclOperation::{AlterConfigs, Describe, DescribeConfigs, Read, Write};

    use super::*;

    #[test]
    fn denial_names_what_the_task_needs_on_that_resource_only() {
        let on_topics =
            |names, operations| TaskRight { resource_type: ResourceType::Topic, names, operations };
        let needed = |denied, name| listed(&including(denied, ResourceType::Topic, Some(name)));
        let declared = declare(vec![
            on_topics(Some(vec!["source".to_owned()]), &[Read]),
            on_topics(None, &[Describe, Write, AlterConfigs]),
        ]);

        assert_eq!(needed(Describe, "source"), "Read");
        assert_eq!(needed(DescribeConfigs, "source"), "DescribeConfigs");
        assert_eq!(needed(DescribeConfigs, "target"), "Write and AlterConfigs");
        assert_eq!(including(Describe, ResourceType::Group, Some("source")), [Describe]);

        drop(declared);
        assert_eq!(needed(Describe, "source"), "Describe");
    }
}
