// Lets the classes of Apache Kafka 3.9 judge the settings of a cluster in each phase of a migration; see judge-configs.
//
// Each line of the input is a cluster: {"nodes": [{"role", "id", "files": {PHASE: text}}], "dynamic": {ENTITY: config}}.
// Each line of the output is {"problem": text or null, "logged": text or null}.
//
// A node is started as far as its settings matter, in the order of KafkaServer and BrokerServer: it has a KafkaConfig, a
// SocketServer with its keystores and logins, and the parts that validate dynamic configs. It accepts no connection.
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.StringReader;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.*;
import java.util.function.Consumer;
import kafka.cluster.EndPoint;
import kafka.log.LogCleaner;
import kafka.network.SocketServer;
import kafka.server.*;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.message.ApiMessageType.ListenerType;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.ChannelBuilders;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.token.delegation.internals.DelegationTokenCache;
import org.apache.kafka.common.utils.LogContext;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.security.CredentialProvider;
import org.apache.kafka.security.PasswordEncoder;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.log4j.AppenderSkeleton;
import org.apache.log4j.Level;
import org.apache.log4j.Logger;
import org.apache.log4j.spi.LoggingEvent;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;

public class JudgeConfigs {
    static final ObjectMapper JSON = new ObjectMapper();
    static final List<String> LOGGED = new ArrayList<>();
    /** Results of earlier starts, because most nodes are the same in most clusters. */
    static final Map<List<Object>, Started> STARTED = new HashMap<>();

    /** Time at which dynamic configs arrive. KRaft applies the two in the order of a hash map, which varies. */
    enum Arrival { BEFORE_START, DEFAULTS_FIRST, OWN_FIRST }

    record Started(String failure, String logged, Map<String, String> settings, List<EndPoint> listeners) {}

    /** Something that stops the migration or changes a setting. */
    static class Stumble extends Exception {
        Stumble(String why) { super(why); }
    }

    public static void main(String[] args) throws Exception {
        Logger.getRootLogger().setLevel(Level.ERROR);
        Logger.getRootLogger().addAppender(new AppenderSkeleton() {
            protected void append(LoggingEvent event) {
                var thrown = event.getThrowableInformation();
                LOGGED.add(thrown == null ? event.getRenderedMessage() : cause(thrown.getThrowable()));
            }
            public void close() {}
            public boolean requiresLayout() { return false; }
        });
        var input = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = input.readLine()) != null; ) {
            var result = JSON.createObjectNode();
            try {
                result.put("logged", judge(JSON.readTree(line)));
            } catch (Stumble stumble) {
                result.put("problem", stumble.getMessage());
            }
            System.out.println(result);
        }
        System.exit(0);
    }

    /** Takes a cluster through all phases, and returns the first error that a node logs without other consequences. */
    static String judge(JsonNode cluster) throws Exception {
        Properties defaults = properties(cluster.path("dynamic").path("<default>"));
        List<EndPoint> listeners = new ArrayList<>();
        Properties controller = null;
        String logged = null;
        for (JsonNode node : cluster.get("nodes")) {
            String name = node.get("role").asText() + " " + node.get("id");
            Properties own = properties(cluster.path("dynamic").path(node.get("id").asText()));
            Started first = null;
            for (var files = node.get("files").fields(); files.hasNext(); ) {
                var file = files.next();
                String phase = file.getKey(), where = name + " in phase " + phase;
                Properties settings = new Properties();
                settings.load(new StringReader(file.getValue().asText()));
                boolean isKraft = settings.containsKey("process.roles");
                // A controller has no earlier phase. It should end up as if it had read the defaults first.
                if (first == null) first = require(start(settings, defaults, own, Arrival.BEFORE_START), where);
                if (phase.equals("B")) controller = settings;
                for (Arrival arrival : isKraft ? List.of(Arrival.DEFAULTS_FIRST, Arrival.OWN_FIRST) : List.of(Arrival.BEFORE_START)) {
                    Started now = require(start(settings, defaults, isKraft ? copied(own, controller) : own, arrival), where);
                    compare(first, now, where);
                    if (logged == null && now.logged() != null) logged = where + ": " + now.logged();
                }
            }
            listeners.addAll(first.listeners());
        }
        bind(listeners);
        return logged;
    }

    static Started require(Started started, String where) throws Stumble {
        if (started.failure() != null) throw new Stumble(where + " does not start: " + started.failure());
        return started;
    }

    static void compare(Started before, Started after, String where) throws Stumble {
        Set<String> keys = new TreeSet<>(before.settings().keySet());
        keys.addAll(after.settings().keySet());
        keys.removeIf(key -> Objects.equals(before.settings().get(key), after.settings().get(key)));
        if (keys.isEmpty()) return;
        String why = after.logged() == null ? "" : ", after: " + after.logged();
        throw new Stumble(where + " has other values for " + keys.stream().limit(3).toList() + why);
    }

    /** Returns a dynamic config as the controller copies it (ZkConfigMigrationClient). */
    static Properties copied(Properties stored, Properties controller) throws Stumble {
        KafkaConfig config = new KafkaConfig(controller, false);
        PasswordEncoder encoder = config.passwordEncoderSecret().isEmpty() ? PasswordEncoder.NOOP : PasswordEncoder.encrypting(
            config.passwordEncoderSecret().get(), config.passwordEncoderKeyFactoryAlgorithm(),
            config.passwordEncoderCipherAlgorithm(), config.passwordEncoderKeyLength(), config.passwordEncoderIterations());
        Properties copy = new Properties();
        for (String key : stored.stringPropertyNames()) {
            try {
                String value = stored.getProperty(key);
                copy.put(key, DynamicBrokerConfig.isPasswordConfig(key) ? encoder.decode(value).value() : value);
            } catch (Exception error) {
                throw new Stumble("the controller cannot decrypt " + key);
            }
        }
        return copy;
    }

    /** Opens the ports of all nodes at once. All of them are on loopback. */
    static void bind(List<EndPoint> listeners) throws Exception {
        List<ServerSocket> open = new ArrayList<>();
        try {
            for (EndPoint listener : listeners) {
                open.add(new ServerSocket());
                open.get(open.size() - 1).bind(new InetSocketAddress(listener.host(), listener.port()));
            }
        } catch (java.net.BindException error) {
            throw new Stumble("a port cannot be opened: " + error.getMessage());
        } finally {
            for (ServerSocket socket : open) socket.close();
        }
    }

    static Started start(Properties file, Properties defaults, Properties own, Arrival arrival) {
        return STARTED.computeIfAbsent(List.of(file, defaults, own, arrival), key -> {
            LOGGED.clear();
            SocketServer server = null;
            try (Metrics metrics = new Metrics()) {
                KafkaConfig config = KafkaConfig.fromProps(file, false);
                DynamicBrokerConfig dynamic = config.dynamicConfig();
                dynamic.initialize(Option.empty(), Option.empty());
                Runnable applyDefaults = () -> dynamic.updateDefaultConfig(defaults, false);
                Runnable applyOwn = () -> dynamic.updateBrokerConfig(config.brokerId(), own, false);
                List<Runnable> updates = arrival == Arrival.OWN_FIRST
                    ? List.of(applyOwn, applyDefaults) : List.of(applyDefaults, applyOwn);
                if (arrival == Arrival.BEFORE_START) updates.forEach(Runnable::run);
                var credentials =
                    new CredentialProvider(ScramMechanism.mechanismNames(), new DelegationTokenCache(ScramMechanism.mechanismNames()));
                var versions = new SimpleApiVersionManager(ListenerType.BROKER, false, false, () -> null);
                server = new SocketServer(config, metrics, Time.SYSTEM, credentials, versions);
                createClients(config);
                Map<String, Map<String, String>> created = new HashMap<>();
                for (EndPoint listener : list(config.listeners()))
                    created.put(listener.listenerName().value(), fixedSettings(config, listener));
                addValidators(config, server);
                if (arrival != Arrival.BEFORE_START) updates.forEach(Runnable::run);
                Map<String, String> settings = runningSettings(config);
                for (EndPoint listener : list(config.listeners())) {
                    String name = listener.listenerName().value();
                    created.getOrDefault(name, fixedSettings(config, listener))
                        .forEach((setting, value) -> settings.put(name + " " + setting, value));
                }
                return new Started(null, LOGGED.isEmpty() ? null : LOGGED.get(0), settings, list(config.listeners()));
            } catch (Exception error) {
                return new Started(cause(error), null, null, null);
            } finally {
                if (server != null) server.shutdown();
            }
        });
    }

    /** Creates the channels with which a node connects to controllers and to brokers. */
    static void createClients(KafkaConfig config) {
        for (String name : list(config.controllerListenerNames())) {
            ListenerName listener = ListenerName.normalised(name);
            createClient(config, listener, config.effectiveListenerSecurityProtocolMap().apply(listener),
                config.saslMechanismControllerProtocol());
        }
        if (config.migrationEnabled() || isBroker(config)) {
            createClient(config, config.interBrokerListenerName(), config.interBrokerSecurityProtocol(),
                config.saslMechanismInterBrokerProtocol());
        }
    }

    static void createClient(KafkaConfig config, ListenerName listener, SecurityProtocol protocol, String mechanism) {
        ChannelBuilders.clientChannelBuilder(protocol, JaasContext.Type.SERVER, config, listener, mechanism,
            Time.SYSTEM, true, new LogContext()).close();
    }

    static boolean isBroker(KafkaConfig config) {
        return !config.getList("process.roles").contains("controller");
    }

    /** Registers what DynamicBrokerConfig.addReconfigurables does. Pools and logs do not exist, so they only validate. */
    static void addValidators(KafkaConfig config, SocketServer server) {
        DynamicBrokerConfig dynamic = config.dynamicConfig();
        if (!isBroker(config)) {
            var keys = CollectionConverters.asScala(Set.of("num.io.threads"));
            dynamic.addBrokerReconfigurable(validator(keys, changed -> DynamicThreadPool.validateReconfiguration(config, changed)));
            dynamic.addBrokerReconfigurable(server);
            return;
        }
        var broker = (KafkaBroker) Proxy.newProxyInstance(KafkaBroker.class.getClassLoader(), new Class<?>[] {KafkaBroker.class},
            (proxy, method, arguments) -> method.getName().equals("socketServer") ? server : config);
        var cleaner = new LogCleaner(LogCleaner.cleanerConfig(config), CollectionConverters.asScala(List.<java.io.File>of()),
            new kafka.utils.Pool<>(Option.empty()), new LogDirFailureChannel(1), Time.SYSTEM);
        for (BrokerReconfigurable part : List.of(new BrokerDynamicThreadPool(broker), new DynamicLogConfig(null, broker), cleaner)) {
            dynamic.addBrokerReconfigurable(validator(part.reconfigurableConfigs(), part::validateReconfiguration));
        }
        dynamic.addBrokerReconfigurable(new DynamicListenerConfig(broker));
        dynamic.addBrokerReconfigurable(server);
    }

    static BrokerReconfigurable validator(scala.collection.Set<String> keys, Consumer<KafkaConfig> validate) {
        return new BrokerReconfigurable() {
            public scala.collection.Set<String> reconfigurableConfigs() { return keys; }
            public void validateReconfiguration(KafkaConfig changed) { validate.accept(changed); }
            public void reconfigure(KafkaConfig before, KafkaConfig after) {}
        };
    }

    /** Returns the settings that can change at runtime, except those of listeners. */
    static Map<String, String> runningSettings(KafkaConfig config) {
        Map<String, String> settings = new TreeMap<>();
        config.extractLogConfigMap().forEach((key, value) -> settings.put(key, text(value)));
        settings.remove("message.format.version");
        DynamicBrokerConfig$.MODULE$.dynamicConfigUpdateModes().forEach((key, mode) -> {
            if (mode.equals("cluster-wide") && !key.startsWith("log.r")) settings.put(key, text(config.values().get(key)));
        });
        var advertised = list(config.effectiveAdvertisedBrokerListeners()).stream().map(EndPoint::connectionString);
        settings.put("advertised.listeners", advertised.sorted().toList().toString());
        return settings;
    }

    /** Returns the settings that a listener only reads when it is created. */
    static Map<String, String> fixedSettings(KafkaConfig config, EndPoint listener) {
        String prefix = listener.listenerName().configPrefix(), protocol = listener.securityProtocol().name;
        Map<String, Object> values = config.valuesWithPrefixOverride(prefix);
        Map<String, String> settings = new TreeMap<>(Map.of("address", listener.toString()));
        settings.put("principal.builder.class", text(values.get("principal.builder.class")));
        if (protocol.endsWith("SSL")) {
            SslConfigs.NON_RECONFIGURABLE_CONFIGS.forEach(key -> settings.put(key, text(values.get(key))));
            // With SASL, ChannelBuilders turns client authentication off unless this lookup finds it.
            if (!protocol.equals("SSL") && !config.originalsWithPrefix(prefix, true).containsKey("ssl.client.auth"))
                settings.put("ssl.client.auth", "none");
        }
        if (protocol.startsWith("SASL")) {
            for (Object mechanism : (List<?>) values.get("sasl.enabled.mechanisms")) {
                var context = JaasContext.loadServerContext(listener.listenerName(), (String) mechanism, values);
                var entry = context.configurationEntries().get(0);
                settings.put(mechanism + " login", entry.getLoginModuleName() + new TreeMap<>(entry.getOptions()));
                String reauth = "connections.max.reauth.ms";
                settings.put(mechanism + " " + reauth,
                    text(values.getOrDefault(mechanism.toString().toLowerCase() + "." + reauth, values.get(reauth))));
            }
            settings.put("principal rules", text(values.get("sasl.kerberos.principal.to.local.rules")));
        }
        return settings;
    }

    static String text(Object value) {
        return value instanceof Password password ? password.value() : String.valueOf(value);
    }

    static <T> List<T> list(scala.collection.Seq<T> items) {
        return CollectionConverters.asJava(items);
    }

    static Properties properties(JsonNode config) {
        Properties properties = new Properties();
        config.fields().forEachRemaining(field -> properties.put(field.getKey(), field.getValue().asText()));
        return properties;
    }

    static String cause(Throwable error) {
        while (error.getCause() != null) error = error.getCause();
        return error.getClass().getSimpleName() + ": " + error.getMessage();
    }
}
