//! Words for numbers and lists of nodes.

use kr_wire::ids::NodeId;

/// Formats node ids, separated by commas.
pub fn ids(nodes: &[NodeId]) -> String {
    if nodes.is_empty() {
        return "none".to_owned();
    }
    nodes.iter().map(ToString::to_string).collect::<Vec<_>>().join(",")
}

/// Formats a value that may be unknown or absent.
pub fn text_or(value: Option<impl ToString>, missing: &str) -> String {
    value.map_or_else(|| missing.to_owned(), |value| value.to_string())
}

/// Returns the nodes of `from` that are not in `to`.
pub fn missing(from: &[NodeId], to: &[NodeId]) -> Vec<NodeId> {
    from.iter().filter(|node| !to.contains(node)).copied().collect()
}
