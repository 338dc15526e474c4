//! Specifications of the topics to create: from the option `--assign` or a file.

use kr_client::admin::NewTopic;
use kr_ops::topic_creation::{new_topic, nodes};
use kr_wire::ids::NodeId;

use crate::commands::prelude::*;
use crate::inputs::cluster_files::{EnvFileArgs, load};

/// Reads the topics of a file in its order. It may have any form that `kr apply` reads.
pub fn read_file(
    path: &str,
    variables: &EnvFileArgs,
    context: &mut Context,
) -> Result<Vec<NewTopic>, CliError> {
    let loaded = load(&[path], variables, context)?;
    let topics = loaded.manifest.topics.unwrap_or_default();
    if topics.is_empty() {
        return Err(CliError::usage(format!("{path}: the file contains no topics")));
    }
    Ok(loaded.topic_order.iter().filter_map(|name| Some(new_topic(name, topics.get(name)?))).collect())
}

/// Parses `1:2:3,2:3:1`: partitions are separated by commas, brokers by colons.
pub fn parse_assignment(text: &str) -> Result<Vec<Vec<NodeId>>, CliError> {
    kr_ops::manifest::parse_assignment(text).map(|assignment| nodes(&assignment)).ok_or_else(|| {
        CliError::usage(format!("--assign {text} is not a list of brokers"))
            .hint("for example, 1:2:3,2:3:1 puts one partition on brokers 1, 2, 3 and the next on 2, 3, 1")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn assignment_contains_the_brokers_of_each_partition() {
        let assignment = parse_assignment("1:2:3,2:3:1").unwrap();
        assert_eq!(assignment, [[NodeId(1), NodeId(2), NodeId(3)], [NodeId(2), NodeId(3), NodeId(1)]]);
        for wrong in ["", "1:,2", "a", "-1"] {
            assert!(parse_assignment(wrong).is_err(), "{wrong}");
        }
    }
}
