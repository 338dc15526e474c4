//! AlterReplicaLogDirs: moves replicas between the log directories of the broker.
//!
//! versions: 1-2
//! behaviours: copies the log in the background, then replaces it; a request for the current directory cancels the move;
//! for a replica that does not exist yet, remembers the directory and returns REPLICA_NOT_AVAILABLE, or
//! UNKNOWN_TOPIC_OR_PARTITION if its partition does not exist either
//! kips: 113, 858
//! left out: throttling

use std::path::Path;

use kr_metadata::image::Image;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::PartitionId;
use kr_wire::message::ResponseKind;
use kr_wire::messages::alter_replica_log_dirs_response::{
    AlterReplicaLogDirPartitionResult, AlterReplicaLogDirTopicResult,
};
use kr_wire::messages::{AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse, TopicName};
use kr_wire::topic_ref::TopicRef;

use crate::broker::driver::BrokerDriver;
use crate::broker::replica::Replicas;
use crate::log_dirs::LogDirs;
use crate::partition_key::PartitionKey;
use crate::request::{Answer, Context};

/// Handles AlterReplicaLogDirs.
pub(crate) fn handle(
    driver: &mut BrokerDriver<'_>,
    _: &Context,
    request: AlterReplicaLogDirsRequest,
) -> Answer {
    let image = driver.quorum.image();
    let replicas = &driver.broker.replicas;
    let dirs = &mut driver.env.log_dirs;

    let mut results = Vec::new();
    let mut moves = Vec::new();
    for dir in &request.dirs {
        let to = Path::new(dir.path.as_str());
        for topic in &dir.topics {
            let partitions = topic.partitions.iter().map(|index| {
                let code = match replica_to_move(image, replicas, dirs, (&topic.name, (*index).into()), to) {
                    Ok(key) => {
                        moves.push((key, to.to_owned()));
                        ErrorCode::NONE
                    }
                    Err(code) => code,
                };
                AlterReplicaLogDirPartitionResult::default()
                    .with_partition_index(*index)
                    .with_error_code(code.0)
            });
            results.push(
                AlterReplicaLogDirTopicResult::default()
                    .with_topic_name(topic.name.clone())
                    .with_partitions(partitions.collect()),
            );
        }
    }

    let response = AlterReplicaLogDirsResponse::default().with_results(results);
    for (key, to) in moves {
        driver.replica_driver().move_log(key, &to);
    }
    Answer::now(ResponseKind::AlterReplicaLogDirs(response))
}

/// Checks the target directory, and returns the replica to move there. A replica that is not on this broker is an error,
/// but it goes to that directory if it is created later.
fn replica_to_move(
    image: &Image,
    replicas: &Replicas,
    dirs: &mut LogDirs,
    (topic, partition): (&TopicName, PartitionId),
    to: &Path,
) -> Result<PartitionKey, ErrorCode> {
    check_dir(dirs, to)?;
    let code = match replicas.find_partition(image, &TopicRef::Name(topic.0.clone()), partition) {
        Ok(key) => return Ok(key),
        Err(ErrorCode::NOT_LEADER_OR_FOLLOWER) => ErrorCode::REPLICA_NOT_AVAILABLE,
        Err(code) => code,
    };
    dirs.want(topic.as_str(), partition, to.to_owned());
    Err(code)
}

/// Checks that a directory exists and works.
fn check_dir(dirs: &LogDirs, path: &Path) -> Result<(), ErrorCode> {
    match dirs.iter().find(|dir| dir.path == path) {
        None => Err(ErrorCode::LOG_DIR_NOT_FOUND),
        Some(dir) if !dir.is_online => Err(ErrorCode::KAFKA_STORAGE_ERROR),
        Some(_) => Ok(()),
    }
}
