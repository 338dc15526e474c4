import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.MemberToRemove;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ElectionNotNeededException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.UnknownMemberIdException;

/** The calls of the admin client that `kr dev` serves. */
final class Administration {
    private static final Set<Integer> BROKERS = Set.of(1, 2, 3);
    private final Main main;
    private final Admin admin;
    private final String orders;
    private final String group;
    private final TopicPartition first;
    private final TopicPartition second;

    Administration(Main main) {
        this.main = main;
        admin = main.admin;
        orders = main.orders;
        group = main.group;
        first = main.places().get(0);
        second = main.places().get(1);
    }

    void createTopics() throws Exception {
        NewTopic topic = new NewTopic(orders, Main.PARTITIONS, (short) 3).configs(Map.of("retention.ms", "7200000"));
        admin.createTopics(List.of(topic)).all().get();
        try {
            admin.createTopics(List.of(topic)).all().get();
        } catch (ExecutionException refused) {
            Steps.equal(TopicExistsException.class, refused.getCause().getClass(), "error");
            return;
        }
        throw new AssertionError("the topic was created twice");
    }

    void deleteTopics() throws Exception {
        admin.deleteTopics(List.of(orders)).all().get();
        Steps.until("the topic is gone", () -> !admin.listTopics().names().get().contains(orders));
    }

    void addTo(Steps steps) {
        addCluster(steps);
        addPartitions(steps);
        addGroups(steps);
    }

    private void addCluster(Steps steps) {
        steps.add("describe-cluster", () -> {
                var cluster = admin.describeCluster();
                Steps.equal(BROKERS, cluster.nodes().get().stream().map(Node::id).collect(Collectors.toSet()), "brokers");
                Steps.equal(true, BROKERS.contains(cluster.controller().get().id()), "controller is a broker");
            })
            .add("list-topics", () -> Steps.equal(true, admin.listTopics().names().get().contains(orders), "topic is listed"))
            .add("describe-topics", () -> {
                for (var partition : describe(orders).partitions()) {
                    Steps.equal(BROKERS, partition.isr().stream().map(Node::id).collect(Collectors.toSet()), "ISR");
                }
            })
            .add("describe-configs", () -> {
                Steps.equal("7200000", config(ConfigResource.Type.TOPIC, orders, "retention.ms"), "retention.ms");
                Steps.equal("2", config(ConfigResource.Type.BROKER, "2", "node.id"), "node.id");
            })
            .add("alter-configs", () -> {
                var change = new AlterConfigOp(new ConfigEntry("retention.ms", "3600000"), AlterConfigOp.OpType.SET);
                var topic = new ConfigResource(ConfigResource.Type.TOPIC, orders);
                admin.incrementalAlterConfigs(Map.of(topic, List.of(change))).all().get();
                Steps.until("the topic has its new configuration",
                    () -> config(ConfigResource.Type.TOPIC, orders, "retention.ms").equals("3600000"));
            })
            .add("describe-log-dirs", () -> {
                for (var directories : admin.describeLogDirs(BROKERS).allDescriptions().get().values()) {
                    var replicas = directories.values().iterator().next().replicaInfos();
                    Steps.equal(true, replicas.containsKey(first), "the broker has the partition");
                }
            })
            .add("describe-quorum", () -> {
                QuorumInfo quorum = admin.describeMetadataQuorum().quorumInfo().get();
                var voters = quorum.voters().stream().map(QuorumInfo.ReplicaState::replicaId).collect(Collectors.toSet());
                Steps.equal(BROKERS, voters, "voters");
            })
            .add("describe-features", () -> {
                var finalized = admin.describeFeatures().featureMetadata().get().finalizedFeatures();
                Steps.equal(true, finalized.get("metadata.version").maxVersionLevel() >= 27, "metadata.version");
            })
            .add("update-features", () -> {
                var update = new FeatureUpdate((short) 1, FeatureUpdate.UpgradeType.UPGRADE);
                admin.updateFeatures(Map.of("eligible.leader.replicas.version", update), new UpdateFeaturesOptions()).all().get();
            });
    }

    private void addPartitions(Steps steps) {
        steps.add("create-partitions", () -> {
                String name = main.prefix + "-growing";
                admin.createTopics(List.of(new NewTopic(name, 1, (short) 1))).all().get();
                admin.createPartitions(Map.of(name, NewPartitions.increaseTo(4))).all().get();
                Steps.until("the topic has 4 partitions", () -> describe(name).partitions().size() == 4);
            })
            .add("delete-records", () -> {
                var deleted = admin.deleteRecords(Map.of(second, RecordsToDelete.beforeOffset(4))).lowWatermarks();
                Steps.equal(4L, deleted.get(second).get().lowWatermark(), "low watermark");
                var earliest = admin.listOffsets(Map.of(second, OffsetSpec.earliest())).partitionResult(second).get();
                Steps.equal(4L, earliest.offset(), "first offset");
            })
            .add("elect-leaders", () -> {
                Optional<Throwable> error = admin.electLeaders(ElectionType.PREFERRED, Set.of(first)).partitions().get().get(first);
                Steps.equal(true, error.map(ElectionNotNeededException.class::isInstance).orElse(true), "elected or not needed");
            })
            .add("reassign-partitions", () -> {
                var move = new NewPartitionReassignment(List.of(3, 2, 1));
                admin.alterPartitionReassignments(Map.of(first, Optional.of(move))).all().get();
                Steps.until("the reassignment is complete",
                    () -> admin.listPartitionReassignments(Set.of(first)).reassignments().get().isEmpty());
                Steps.until("the replicas are in their new order",
                    () -> describe(orders).partitions().get(0).replicas().get(0).id() == 3);
            });
    }

    // The older release has no other call that lists groups or reports their state.
    @SuppressWarnings("removal")
    private void addGroups(Steps steps) {
        steps.add("list-groups", () -> {
                var groups = admin.listConsumerGroups().all().get();
                Steps.equal(true, groups.stream().anyMatch(listed -> listed.groupId().equals(group)), "the group is listed");
            })
            .add("describe-groups", () -> {
                var described = admin.describeConsumerGroups(List.of(group)).describedGroups().get(group).get();
                Steps.equal("Empty", described.state().toString(), "state");
            })
            .add("list-group-offsets", () -> Steps.equal(new HashSet<>(main.places()), committed().keySet(), "partitions"))
            .add("alter-group-offsets", () -> {
                admin.alterConsumerGroupOffsets(group, Map.of(second, new OffsetAndMetadata(5))).all().get();
                Steps.equal(5L, committed().get(second).offset(), "committed offset");
            })
            .add("delete-group-offsets", () -> {
                admin.deleteConsumerGroupOffsets(group, Set.of(first)).all().get();
                Steps.equal(false, committed().containsKey(first), "the partition has an offset");
            })
            .add("remove-members", () -> {
                MemberToRemove missing = new MemberToRemove("missing");
                var removed = admin.removeMembersFromConsumerGroup(group, new RemoveMembersFromConsumerGroupOptions(List.of(missing)));
                try {
                    removed.memberResult(missing).get();
                } catch (ExecutionException refused) {
                    Steps.equal(UnknownMemberIdException.class, refused.getCause().getClass(), "error");
                    return;
                }
                throw new AssertionError("a member that does not exist was removed");
            })
            .add("delete-groups", () -> admin.deleteConsumerGroups(List.of(group)).all().get());
    }

    private Map<TopicPartition, OffsetAndMetadata> committed() throws Exception {
        return admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get();
    }

    private TopicDescription describe(String topic) throws Exception {
        return admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic);
    }

    private String config(ConfigResource.Type type, String name, String key) throws Exception {
        ConfigResource resource = new ConfigResource(type, name);
        return admin.describeConfigs(List.of(resource)).all().get().get(resource).get(key).value();
    }
}
