import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.TopicPartitionReplica;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/** Calls beyond the basic scenario. ../expected.toml lists those that `kr dev` refuses. */
final class Refused {
    private final Main main;

    Refused(Main main) {
        this.main = main;
    }

    void addTo(Steps steps) {
        Admin admin = main.admin;
        steps.add("transactions", () -> {
                try (Producer<String, String> producer = main.producer(Map.of("transactional.id", main.prefix + "-transaction"))) {
                    producer.initTransactions();
                }
            })
            .add("consumer-protocol", () -> {
                Map<String, Object> settings = Map.of("group.id", main.prefix + "-new", "group.protocol", "consumer");
                try (Consumer<String, String> consumer = main.consumer(settings)) {
                    consumer.subscribe(List.of(main.orders));
                    Main.read(consumer, 1);
                }
            })
            .add("list-transactions", () -> admin.listTransactions().all().get())
            .add("describe-producers", () -> admin.describeProducers(main.places()).all().get())
            .add("describe-acls", () -> admin.describeAcls(AclBindingFilter.ANY).values().get())
            .add("create-acls", () -> {
                ResourcePattern topic = new ResourcePattern(ResourceType.TOPIC, main.orders, PatternType.LITERAL);
                AccessControlEntry read = new AccessControlEntry("User:ann", "*", AclOperation.READ, AclPermissionType.ALLOW);
                admin.createAcls(List.of(new AclBinding(topic, read))).all().get();
            })
            .add("describe-quotas", () -> admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get())
            .add("alter-quotas", () -> {
                ClientQuotaEntity ann = new ClientQuotaEntity(Map.of(ClientQuotaEntity.USER, "ann"));
                var rate = new ClientQuotaAlteration.Op("producer_byte_rate", 1e6);
                admin.alterClientQuotas(List.of(new ClientQuotaAlteration(ann, Set.of(rate)))).all().get();
            })
            .add("describe-users", () -> admin.describeUserScramCredentials().all().get())
            .add("alter-users", () -> {
                ScramCredentialInfo info = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096);
                admin.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion("ann", info, "secret"))).all().get();
            })
            .add("describe-tokens", () -> admin.describeDelegationToken().delegationTokens().get())
            .add("alter-log-dirs", () -> {
                TopicPartitionReplica replica = new TopicPartitionReplica(main.orders, 0, 1);
                admin.alterReplicaLogDirs(Map.of(replica, "/missing")).all().get();
            });
    }
}
