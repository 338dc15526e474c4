//! Imitated servers. Each rule names its public source. Versions that the source does not give are guesses.

use kr_wire::error_code::ErrorCode;

use super::proxy::Imitation;
use super::proxy::Quirk::*;

/// Amazon MSK Serverless.
pub const MSK_SERVERLESS: Imitation = Imitation {
    // The output of kafka-broker-api-versions in tchiotludo/akhq#1113 and segmentio/topicctl#69.
    apis: "0:9 1:12 2:6 3:11 8:8 9:7 10:3 11:7 12:4 13:4 14:5 15:5 16:4 17:1 18:3 19:7 20:6 22:4 23:4 24:3 25:3 \
           26:3 28:3 32:4 33:2 36:2 37:3 42:2 44:1 46:0",
    // provectus/kafka-ui#2737.
    quirks: &[RejectsBrokerConfigs(ErrorCode::INVALID_REQUEST)],
};

/// Confluent Cloud.
pub const CONFLUENT_CLOUD: Imitation = Imitation {
    // It is derived from Apache Kafka. These are the APIs of a KRaft broker of 3.7.
    apis: "0:10 1:16 2:8 3:12 8:9 9:9 10:4 11:9 12:4 13:5 14:5 15:5 16:4 17:1 18:3 19:7 20:6 21:2 22:4 23:4 24:4 \
           25:3 26:3 27:1 28:3 29:3 30:3 31:3 32:4 33:2 34:2 35:4 36:2 37:3 42:2 43:2 44:1 45:0 46:0 47:0 48:1 49:1 \
           50:0 51:0 55:1 57:1 60:1 61:0 64:0 65:0 66:0",
    // tchiotludo/akhq#1317, kafbat/kafka-ui#1809.
    quirks: &[DeniesDisksAndQuorum],
};

/// Azure Event Hubs.
pub const EVENT_HUBS: Imitation = Imitation {
    // It has no request to change configs: Azure/azure-event-hubs-for-kafka#209.
    apis: "0:7 1:6 2:7 3:7 8:8 9:8 10:4 11:9 12:4 13:5 14:5 15:5 16:4 17:1 18:3 19:7 20:6 22:4 23:2 32:2 36:1 37:1 \
           42:0",
    quirks: &[
        // twmb/franz-go#1025, dpkp/kafka-python#2602.
        ClosesAtNewApiVersions,
        // tchiotludo/akhq#1364, tchiotludo/akhq#1388.
        ListsNoReplicas,
        // Azure/azure-event-hubs-for-kafka#100.
        HidesEmptyGroups,
        // `ReactiveAdminClient` in kafbat/kafka-ui.
        RejectsBrokerConfigs(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION),
    ],
};

/// Redpanda, as of December 2024. The files are in `src/v/kafka/server/handlers` of redpanda-data/redpanda.
pub const REDPANDA: Imitation = Imitation {
    // The headers of the handlers.
    apis: "0:7 1:11 2:4 3:8 8:8 9:7 10:3 11:6 12:4 13:4 14:4 15:5 16:4 17:1 18:3 19:6 20:5 21:2 22:3 23:4 24:3 25:1 \
           26:3 28:3 29:2 30:2 31:2 32:4 33:2 35:2 36:2 37:3 42:2 44:1 45:0 46:0 47:0 48:1 49:1 61:0 65:0 66:0",
    quirks: &[
        // `describe_configs.cc`.
        HasNoMinIsr,
        // `describe_log_dirs.cc`.
        ListsBucketAsLogDir,
    ],
};

/// WarpStream.
pub const WARPSTREAM: Imitation = Imitation {
    // The page "Protocol and Feature Support" of its manual.
    apis: "0:9 1:12 2:6 3:11 8:8 9:7 10:3 11:7 12:4 13:4 14:5 15:5 16:4 18:3 19:7 20:6 22:4 24:3 25:3 26:3 28:3 29:2 \
           30:2 31:2 32:4 33:2 37:3 42:2 47:0 60:0 65:0 66:0",
    quirks: &[],
};

/// Tansu 0.6.0.
pub const TANSU: Imitation = Imitation {
    apis: "0:11 1:17 2:9 3:12 8:9 9:9 10:6 11:9 12:4 13:5 14:5 15:5 16:5 18:4 19:7 20:6 21:2 22:5 24:5 25:4 26:4 28:4 29:3 \
           30:3 32:4 42:2 44:1 46:0 60:1 69:0 75:0",
    quirks: &[IgnoresValidateOnly],
};

/// Apache Kafka 2.8.2 with ZooKeeper. The interop suites run the real one.
pub const KAFKA_2_8: Imitation = Imitation {
    // Its answer to ApiVersions.
    apis: "0:9 1:12 2:6 3:11 4:5 5:3 6:7 7:3 8:8 9:7 10:3 11:7 12:4 13:4 14:5 15:5 16:4 17:1 18:3 19:7 20:6 21:2 \
           22:4 23:4 24:3 25:3 26:3 27:1 28:3 29:2 30:2 31:2 32:4 33:2 34:2 35:2 36:2 37:3 42:2 43:2 44:1 45:0 46:0 \
           47:0 48:1 49:1 50:0 51:0 56:0 57:0 60:0 61:0",
    quirks: &[],
};

/// Apache Kafka 2.0, with only the APIs that tell its release.
pub const KAFKA_2_0: Imitation = Imitation {
    // `ApiKeys` in kafka-clients 2.0.
    apis: "0:6 1:8 2:3 3:6 4:1 18:2",
    quirks: &[],
};
