//! Output of the feature levels that a node supports.

use kr_client::admin::Node;
use schemars::JsonSchema;
use serde::Serialize;

/// Levels of a feature that a node supports.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct FeatureRange {
    /// Name of the feature, such as `metadata.version`.
    pub name: String,
    /// The lowest level.
    pub min: i16,
    /// The highest level.
    pub max: i16,
}

/// Returns the feature ranges that a node supports.
pub fn ranges(node: &Node) -> Option<Vec<FeatureRange>> {
    let range = |feature: &kr_client::versions::Feature| {
        let (min, max) = feature.supported?;
        Some(FeatureRange { name: feature.name.clone(), min, max })
    };
    Some(node.features.as_ref()?.iter().filter_map(range).collect())
}
