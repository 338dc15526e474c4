module completions {

  # Run a local Kafka cluster and administer any other
  export extern kr [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    --version(-V)             # Print version
  ]

  # Run a local Kafka cluster and inject faults
  export extern "kr dev" [
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr dev up roles" [] {
    [ "combined" "separate" ]
  }

  def "nu-complete kr dev up secure" [] {
    [ "tls" "mtls" "plain" "scram" "oauth" ]
  }

  def "nu-complete kr dev up wrong_certificate" [] {
    [ "expired" "host-name" "authority" ]
  }

  def "nu-complete kr dev up quorum" [] {
    [ "static" "dynamic" ]
  }

  def "nu-complete kr dev up profile" [] {
    [ "fast" "real" ]
  }

  def "nu-complete kr dev up output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Start a cluster, or restart a stopped one with its data
  export extern "kr dev up" [
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or dev]
    --nodes(-n): string       # Number of brokers [default: 3]
    --controllers: string     # Number of controllers [default: 3, or 1 with fewer than 3 brokers]
    --roles: string@"nu-complete kr dev up roles" # Run controllers in the broker nodes, or in nodes of their own [default: combined]
    --metadata-version: string # Metadata version of a new cluster, such as 3.9 or 4.1-IV1; it also selects the default feature levels [default: the latest]
    --racks: string           # Rack names, assigned to the brokers in turn
    --set: string             # Set a Kafka property on every node, or with ID:KEY=VALUE on one; times and sizes may have units, such as 7d or 1Gi; a secret may be env:NAME or file:PATH; may be repeated
    --schema-registry: string # Run a schema registry with the API of Confluent's; later starts keep it and its port [default port: 8081, or the next free one]
    --no-schema-registry      # Start without the schema registry that the cluster had; its schemas stay in the topic _schemas
    --secure: string@"nu-complete kr dev up secure" # Use TLS and this kind of authentication, and enforce ACLs and quotas; creates certificates, users and client files
    --wrong-certificate: string@"nu-complete kr dev up wrong_certificate" # Give the brokers a certificate that clients must reject, until the cluster stops
    --learn-acls              # Allow everything and record the ACLs that clients need, until the cluster stops; see `kr dev acls`
    --enforce-quotas          # Enforce quotas and replication throttles, as a secured cluster does
    --node-ids: string        # Ids of the brokers, such as 0-2 or 10,20,30 [default: from 1]
    --controller-ids: string  # Ids of the controllers; one that is also a broker's id makes that node both [default: as --roles decides]
    --cluster-id: string      # Id of a new cluster [default: a random one]
    --quorum: string@"nu-complete kr dev up quorum" # Kind of metadata quorum of a new cluster [default: static]
    --feature: string         # Level of a feature in a new cluster, such as group.version=0; may be repeated
    --snapshot: string        # Start a new cluster with the nodes, settings and data of a snapshot, on free ports; see `kr dev snapshot`
    --log-dirs: string        # Number of log directories of each broker [default: 1]
    --listen: string          # Listen on this address too, for clients in containers and on other machines; 0.0.0.0 is every address. Without --secure, anyone who can reach the cluster has full access
    --advertise: string       # Address that clients from elsewhere connect to, or that of a local proxy if the brokers listen only on loopback. A port is that of the first broker; the others follow [default: the address that the client connected to]
    --profile: string@"nu-complete kr dev up profile" # Timers: `fast` reacts to failures within milliseconds, `real` uses Kafka's defaults [default: fast]
    --server-properties: path # Take the properties of every node from a server.properties, an env file or a Compose file, except ids, directories, listeners and credentials; may be repeated
    --from-env                # Take the properties of every node from KAFKA_* variables, as the Docker images of Kafka do; they override the files
    --topic: string           # Create this topic if it does not exist; may be repeated
    --file: path              # Take the options, topics, schemas, ACLs, quotas, users, records and offsets of a cluster file or folder, or load an archive of `kr copy`; may be repeated
    --env-file: string        # Read the variables of cluster files from NAME=VALUE lines; may be repeated
    --port: string            # Port of the first broker; the others follow, and controllers add 10000; 0 selects free ports, as --snapshot does [default: 9092]
    --metadata: path          # Start a new cluster with the brokers, racks, topics, configs, users, ACLs and quotas of a metadata snapshot, such as `kr migrate dry-run --out` writes
    --copy-of: string         # Id of the cluster that the snapshot comes from; the new cluster gets the same id
    --container               # Take the place of the broker in a Kafka image: use all KAFKA_* variables and CLUSTER_ID, listen on every address, and keep no settings of earlier starts
    --ephemeral               # Start a new cluster, and delete it when it stops
    --fresh                   # Delete the data of the cluster with this name first, even if it runs; its nodes, ports and settings stay
    --detach(-d)              # Run the cluster in the background
    --wait: string            # Maximum time to wait until the cluster is ready [default: 60s]
    --ready-fd: string        # Write one line of JSON to this file descriptor when the cluster is ready
    --output(-o): string@"nu-complete kr dev up output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr dev down output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Stop a cluster and keep its data
  export extern "kr dev down" [
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --all                     # Stop all clusters of this user
    --delete                  # Delete the data as well
    --yes(-y)                 # Do not ask for confirmation
    --output(-o): string@"nu-complete kr dev down output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr dev run roles" [] {
    [ "combined" "separate" ]
  }

  def "nu-complete kr dev run secure" [] {
    [ "tls" "mtls" "plain" "scram" "oauth" ]
  }

  def "nu-complete kr dev run wrong_certificate" [] {
    [ "expired" "host-name" "authority" ]
  }

  def "nu-complete kr dev run quorum" [] {
    [ "static" "dynamic" ]
  }

  def "nu-complete kr dev run profile" [] {
    [ "fast" "real" ]
  }

  def "nu-complete kr dev run faults" [] {
    [ "outage" "reject" "lost-ack" "error" "delay" "rebalance" "node" "evict" "all" "none" ]
  }

  # Run a command with a temporary cluster
  export extern "kr dev run" [
    --nodes(-n): string       # Number of brokers [default: 3]
    --controllers: string     # Number of controllers [default: 3, or 1 with fewer than 3 brokers]
    --roles: string@"nu-complete kr dev run roles" # Run controllers in the broker nodes, or in nodes of their own [default: combined]
    --metadata-version: string # Metadata version of a new cluster, such as 3.9 or 4.1-IV1; it also selects the default feature levels [default: the latest]
    --racks: string           # Rack names, assigned to the brokers in turn
    --set: string             # Set a Kafka property on every node, or with ID:KEY=VALUE on one; times and sizes may have units, such as 7d or 1Gi; a secret may be env:NAME or file:PATH; may be repeated
    --schema-registry: string # Run a schema registry with the API of Confluent's; later starts keep it and its port [default port: 8081, or the next free one]
    --no-schema-registry      # Start without the schema registry that the cluster had; its schemas stay in the topic _schemas
    --secure: string@"nu-complete kr dev run secure" # Use TLS and this kind of authentication, and enforce ACLs and quotas; creates certificates, users and client files
    --wrong-certificate: string@"nu-complete kr dev run wrong_certificate" # Give the brokers a certificate that clients must reject, until the cluster stops
    --learn-acls              # Allow everything and record the ACLs that clients need, until the cluster stops; see `kr dev acls`
    --enforce-quotas          # Enforce quotas and replication throttles, as a secured cluster does
    --node-ids: string        # Ids of the brokers, such as 0-2 or 10,20,30 [default: from 1]
    --controller-ids: string  # Ids of the controllers; one that is also a broker's id makes that node both [default: as --roles decides]
    --cluster-id: string      # Id of a new cluster [default: a random one]
    --quorum: string@"nu-complete kr dev run quorum" # Kind of metadata quorum of a new cluster [default: static]
    --feature: string         # Level of a feature in a new cluster, such as group.version=0; may be repeated
    --snapshot: string        # Start a new cluster with the nodes, settings and data of a snapshot, on free ports; see `kr dev snapshot`
    --log-dirs: string        # Number of log directories of each broker [default: 1]
    --listen: string          # Listen on this address too, for clients in containers and on other machines; 0.0.0.0 is every address. Without --secure, anyone who can reach the cluster has full access
    --advertise: string       # Address that clients from elsewhere connect to, or that of a local proxy if the brokers listen only on loopback. A port is that of the first broker; the others follow [default: the address that the client connected to]
    --profile: string@"nu-complete kr dev run profile" # Timers: `fast` reacts to failures within milliseconds, `real` uses Kafka's defaults [default: fast]
    --server-properties: path # Take the properties of every node from a server.properties, an env file or a Compose file, except ids, directories, listeners and credentials; may be repeated
    --from-env                # Take the properties of every node from KAFKA_* variables, as the Docker images of Kafka do; they override the files
    --topic: string           # Create this topic if it does not exist; may be repeated
    --file: path              # Take the options, topics, schemas, ACLs, quotas, users, records and offsets of a cluster file or folder, or load an archive of `kr copy`; may be repeated
    --env-file: string        # Read the variables of cluster files from NAME=VALUE lines; may be repeated
    --user: string            # Give the command the credentials of this user [default: admin]
    --chaos                   # Inject random faults that a correct application survives, and print their seed and schedule
    --seed: string            # Repeat the schedule of this seed [default: random]
    --faults: string@"nu-complete kr dev run faults" # Only inject these kinds of faults; `reject` fails a write with an error that clients do not retry [default: all but reject]
    --restarts: string        # Also kill the command and all its processes with SIGKILL, and start it again, up to this many times
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...command: string        # Command with its arguments
  ]

  # Give a test fixture a cluster that ends with the process of the tests
  export extern "kr dev fixture" [
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr dev fixture start roles" [] {
    [ "combined" "separate" ]
  }

  def "nu-complete kr dev fixture start secure" [] {
    [ "tls" "mtls" "plain" "scram" "oauth" ]
  }

  def "nu-complete kr dev fixture start wrong_certificate" [] {
    [ "expired" "host-name" "authority" ]
  }

  def "nu-complete kr dev fixture start quorum" [] {
    [ "static" "dynamic" ]
  }

  def "nu-complete kr dev fixture start profile" [] {
    [ "fast" "real" ]
  }

  # Start a cluster on free ports, print one line of JSON, and delete the cluster when standard input ends
  export extern "kr dev fixture start" [
    --nodes(-n): string       # Number of brokers [default: 3]
    --controllers: string     # Number of controllers [default: 3, or 1 with fewer than 3 brokers]
    --roles: string@"nu-complete kr dev fixture start roles" # Run controllers in the broker nodes, or in nodes of their own [default: combined]
    --metadata-version: string # Metadata version of a new cluster, such as 3.9 or 4.1-IV1; it also selects the default feature levels [default: the latest]
    --racks: string           # Rack names, assigned to the brokers in turn
    --set: string             # Set a Kafka property on every node, or with ID:KEY=VALUE on one; times and sizes may have units, such as 7d or 1Gi; a secret may be env:NAME or file:PATH; may be repeated
    --schema-registry: string # Run a schema registry with the API of Confluent's; later starts keep it and its port [default port: 8081, or the next free one]
    --no-schema-registry      # Start without the schema registry that the cluster had; its schemas stay in the topic _schemas
    --secure: string@"nu-complete kr dev fixture start secure" # Use TLS and this kind of authentication, and enforce ACLs and quotas; creates certificates, users and client files
    --wrong-certificate: string@"nu-complete kr dev fixture start wrong_certificate" # Give the brokers a certificate that clients must reject, until the cluster stops
    --learn-acls              # Allow everything and record the ACLs that clients need, until the cluster stops; see `kr dev acls`
    --enforce-quotas          # Enforce quotas and replication throttles, as a secured cluster does
    --node-ids: string        # Ids of the brokers, such as 0-2 or 10,20,30 [default: from 1]
    --controller-ids: string  # Ids of the controllers; one that is also a broker's id makes that node both [default: as --roles decides]
    --cluster-id: string      # Id of a new cluster [default: a random one]
    --quorum: string@"nu-complete kr dev fixture start quorum" # Kind of metadata quorum of a new cluster [default: static]
    --feature: string         # Level of a feature in a new cluster, such as group.version=0; may be repeated
    --snapshot: string        # Start a new cluster with the nodes, settings and data of a snapshot, on free ports; see `kr dev snapshot`
    --log-dirs: string        # Number of log directories of each broker [default: 1]
    --listen: string          # Listen on this address too, for clients in containers and on other machines; 0.0.0.0 is every address. Without --secure, anyone who can reach the cluster has full access
    --advertise: string       # Address that clients from elsewhere connect to, or that of a local proxy if the brokers listen only on loopback. A port is that of the first broker; the others follow [default: the address that the client connected to]
    --profile: string@"nu-complete kr dev fixture start profile" # Timers: `fast` reacts to failures within milliseconds, `real` uses Kafka's defaults [default: fast]
    --server-properties: path # Take the properties of every node from a server.properties, an env file or a Compose file, except ids, directories, listeners and credentials; may be repeated
    --from-env                # Take the properties of every node from KAFKA_* variables, as the Docker images of Kafka do; they override the files
    --topic: string           # Create this topic if it does not exist; may be repeated
    --file: path              # Take the options, topics, schemas, ACLs, quotas, users, records and offsets of a cluster file or folder, or load an archive of `kr copy`; may be repeated
    --env-file: string        # Read the variables of cluster files from NAME=VALUE lines; may be repeated
    --port: string            # Port of the first broker, which the others follow, or a list with the port of each broker [default: the port in the property `listeners`, or free ports]
    --broker-property: string # Like --set, but skip an unknown property with a warning, as Apache Kafka does; may be repeated
    --fresh                   # Start a new cluster even inside `kr dev run`
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  # Remove the topics and faults of a test; exits with 3 if one of its fault rules never fired
  export extern "kr dev fixture reset" [
    --topic: string           # Delete this topic if it exists; may be repeated
    --restore: string         # Like --topic, but if --topic or --file of the cluster declares it, create it again with its records; may be repeated
    --rule: string            # Remove this fault rule, and fail if it never fired; may be repeated
    --heal                    # Undo the faults of nodes, links and disks, and wait until the cluster is ready
    --since-ms: string        # Keep the faults that began before this time, in milliseconds since 1970
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  # Print the log of one test, and then the requests that were refused during it
  export extern "kr dev fixture log" [
    --since-ms: string        # Start of the test, in milliseconds since 1970
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr dev status output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show the state of a cluster and its nodes
  export extern "kr dev status" [
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --output(-o): string@"nu-complete kr dev status output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr dev env output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Print environment variables for clients of a cluster
  export extern "kr dev env" [
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --user: string            # Print the files and credentials of this user of a secured cluster [default: admin]
    --output(-o): string@"nu-complete kr dev env output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr dev list output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # List local clusters
  export extern "kr dev list" [
    --output(-o): string@"nu-complete kr dev list output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --where: string           # Only show items that meet a condition on their JSON fields, in the language of `kr consume --where`
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  # Add and remove nodes of a running cluster, or replace their disks
  export extern "kr dev node" [
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr dev node add roles" [] {
    [ "broker" "controller" "combined" ]
  }

  def "nu-complete kr dev node add output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Add a broker or a controller
  export extern "kr dev node add" [
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --roles: string@"nu-complete kr dev node add roles" # Roles of the node, as in process.roles; a controller needs a dynamic quorum
    --id: string              # Id of the node [default: the next one; from 101 for a controller]
    --rack: string            # Rack of a broker [default: the rack with the fewest brokers]
    --port: string            # Port of the broker, or of a node that is only a controller; 0 selects any [default: the next free one]
    --set: string             # Set a Kafka property on this node; may be repeated
    --output(-o): string@"nu-complete kr dev node add output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr dev node remove output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Stop and unregister a node, and delete its directories
  export extern "kr dev node remove" [
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --output(-o): string@"nu-complete kr dev node remove output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    node: string              # Id of the node
  ]

  def "nu-complete kr dev node replace-disk output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Restart a node with empty directories, as after the loss of its disks
  export extern "kr dev node replace-disk" [
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --unsafe                  # Replace it even if records or the majority of the quorum are lost
    --yes(-y)                 # Do not ask for confirmation
    --output(-o): string@"nu-complete kr dev node replace-disk output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    node: string              # Id of the node
  ]

  # Save the state of a cluster, and start clusters from it
  export extern "kr dev snapshot" [
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr dev snapshot save output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Save the nodes, settings and data of a running or stopped cluster under a name
  export extern "kr dev snapshot save" [
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --yes(-y)                 # Do not ask for confirmation
    --output(-o): string@"nu-complete kr dev snapshot save output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    snapshot: string          # Name of the snapshot
  ]

  def "nu-complete kr dev snapshot restore output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Give a cluster the state of a snapshot, and start it
  export extern "kr dev snapshot restore" [
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --yes(-y)                 # Do not ask for confirmation
    --output(-o): string@"nu-complete kr dev snapshot restore output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    snapshot: string          # Name of the snapshot
  ]

  def "nu-complete kr dev snapshot list output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # List the snapshots
  export extern "kr dev snapshot list" [
    --output(-o): string@"nu-complete kr dev snapshot list output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --where: string           # Only show items that meet a condition on their JSON fields, in the language of `kr consume --where`
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr dev snapshot delete output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Delete snapshots; clusters that began with them keep their data
  export extern "kr dev snapshot delete" [
    --yes(-y)                 # Do not ask for confirmation
    --output(-o): string@"nu-complete kr dev snapshot delete output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...snapshots: string      # Names of the snapshots
  ]

  # Show the logs of nodes
  export extern "kr dev logs" [
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --follow(-F)              # Keep running and print new lines
    --tail: string            # Only show the last N lines
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...nodes: string          # Only show the logs of these nodes: 1, 1-3 or 1,3 [default: all]
  ]

  def "nu-complete kr dev trace output" [] {
    [ "text" "json" ]
  }

  def "nu-complete kr dev trace from" [] {
    [ "client" "kr" "node" ]
  }

  # Print the requests of clients as they happen
  export extern "kr dev trace" [
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --errors                  # Only show requests that failed, got no response, or were hit by a fault rule
    --exclude-api: string     # Do not show these APIs
    --limit(-n): string       # Stop after N requests; exit with code 3 if the trace ends before
    --for: string             # Stop after this time [default: at Ctrl-C, or when the cluster stops]
    --output(-o): string@"nu-complete kr dev trace output" # Output format
    --ready-fd: string        # Write one line of JSON to this file descriptor when the trace has started
    --api: string             # APIs, such as Produce or Fetch,ListOffsets [default: all]
    --topic: string           # Topic in the request; in this and the other names, * stands for any text
    --partition: string       # Partitions in the request, such as 0 or 0,2-4
    --group: string           # Group in the request; Fetch requests name none
    --transactional-id: string # Transactional id in the request
    --client-id: string       # Client id of the sender
    --user: string            # Authenticated user; ANONYMOUS on a cluster without authentication
    --node: string            # Nodes that receive the request: 2, 1-3, or a target such as @leader:orders-0, which is looked up once
    --from: string@"nu-complete kr dev trace from" # Senders: applications, commands of kr, or the cluster's own nodes [default: client]
    --schema-registry: string # Requests to the schema registry instead of the nodes: all, or by method and path, such as --schema-registry='GET /schemas/*'
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr dev clients fail_on" [] {
    [ "info" "warning" "error" "blocker" ]
  }

  def "nu-complete kr dev clients output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # List clients with their rates and their common mistakes
  export extern "kr dev clients" [
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --since: string           # Also show clients that disconnected within this time, and omit older findings
    --fail-on: string@"nu-complete kr dev clients fail_on" # Exit with code 3 if a finding has at least this severity; all findings are warnings
    --ignore: string          # Leave out a finding, or `all`, of every client or of those with this client id, in which `*` is any text; may be repeated
    --reset                   # Afterwards, forget all findings, counts and disconnected clients
    --output(-o): string@"nu-complete kr dev clients output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  # Inject errors, delays and lost responses into requests
  export extern "kr dev fault" [
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr dev fault add from" [] {
    [ "client" "kr" "node" ]
  }

  def "nu-complete kr dev fault add close" [] {
    [ "before" "after" ]
  }

  def "nu-complete kr dev fault add output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Add a rule that fails, delays, throttles or drops the selected requests
  export extern "kr dev fault add" [
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --api: string             # APIs, such as Produce or Fetch,ListOffsets [default: all]
    --topic: string           # Topic in the request; in this and the other names, * stands for any text
    --partition: string       # Partitions in the request, such as 0 or 0,2-4
    --group: string           # Group in the request; Fetch requests name none
    --transactional-id: string # Transactional id in the request
    --client-id: string       # Client id of the sender
    --user: string            # Authenticated user; ANONYMOUS on a cluster without authentication
    --node: string            # Nodes that receive the request: 2, 1-3, or a target such as @leader:orders-0, which is looked up once
    --from: string@"nu-complete kr dev fault add from" # Senders: applications, commands of kr, or the cluster's own nodes [default: client]
    --schema-registry: string # Requests to the schema registry instead of the nodes: all, or by method and path, such as --schema-registry='GET /schemas/*'
    --error: string           # Fail the selected items with this error, such as NOT_LEADER_OR_FOLLOWER. With REQUEST_TIMED_OUT and NOT_ENOUGH_REPLICAS_AFTER_APPEND, the records are still written. For the schema registry, an HTTP status or error code
    --delay: string           # Do the work, and send the response this much later
    --throttle: string        # Report this throttle time and stop reading from the connection for as long, like a quota
    --silence                 # Ignore the request and all later ones on its connection, which stays open
    --close: string@"nu-complete kr dev fault add close" # Close the connection instead of responding
    --once                    # Fire once in the whole cluster
    --times: string           # Fire this many times in the whole cluster
    --skip: string            # Let this many selected requests pass first
    --chance: string          # Fire only for this share of the selected requests, such as 10% or 0.1
    --seed: string            # Seed of --chance; the same seed hits the same positions in the order of requests [default: random]
    --for: string             # Stop firing after this time
    --output(-o): string@"nu-complete kr dev fault add output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr dev fault list output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # List the rules with their hits
  export extern "kr dev fault list" [
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --output(-o): string@"nu-complete kr dev fault list output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --where: string           # Only show items that meet a condition on their JSON fields, in the language of `kr consume --where`
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr dev fault wait output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Wait until rules have fired; exits with 3 if they do not
  export extern "kr dev fault wait" [
    --hits: string            # Number of hits that each rule must have [default: its --times, or 1]
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --output(-o): string@"nu-complete kr dev fault wait output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...ids: string            # Ids of the rules [default: all]
  ]

  def "nu-complete kr dev fault remove output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Remove rules, and end the delays and silences that they have caused
  export extern "kr dev fault remove" [
    --all                     # Remove all rules
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --output(-o): string@"nu-complete kr dev fault remove output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...ids: string            # Ids of the rules
  ]

  def "nu-complete kr dev kill output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Kill nodes without a clean shutdown
  export extern "kr dev kill" [
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --wait: string            # Wait until the cluster is ready again with the remaining nodes [default: 60s]
    --for: string             # Let the cluster undo the fault after this time; the command returns at once
    --output(-o): string@"nu-complete kr dev kill output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...targets: string        # Nodes: 2, 1-3, all, @controller, @leader:TOPIC-PARTITION, @follower:TOPIC-PARTITION, @coordinator:GROUP, @rack:RACK
  ]

  def "nu-complete kr dev stop output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Shut nodes down cleanly
  export extern "kr dev stop" [
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --wait: string            # Wait until the cluster is ready again with the remaining nodes [default: 60s]
    --for: string             # Let the cluster undo the fault after this time; the command returns at once
    --output(-o): string@"nu-complete kr dev stop output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...targets: string        # Nodes: 2, 1-3, all, @controller, @leader:TOPIC-PARTITION, @follower:TOPIC-PARTITION, @coordinator:GROUP, @rack:RACK
  ]

  def "nu-complete kr dev power-off output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Kill nodes and drop the data that they have not flushed to disk
  export extern "kr dev power-off" [
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --wait: string            # Wait until the cluster is ready again with the remaining nodes [default: 60s]
    --for: string             # Let the cluster undo the fault after this time; the command returns at once
    --output(-o): string@"nu-complete kr dev power-off output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...targets: string        # Nodes: 2, 1-3, all, @controller, @leader:TOPIC-PARTITION, @follower:TOPIC-PARTITION, @coordinator:GROUP, @rack:RACK
  ]

  def "nu-complete kr dev start output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Start nodes that are down
  export extern "kr dev start" [
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --wait: string            # Wait until the cluster is ready again with the remaining nodes [default: 60s]
    --output(-o): string@"nu-complete kr dev start output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...targets: string        # Nodes: 2, 1-3, all, @controller, @leader:TOPIC-PARTITION, @follower:TOPIC-PARTITION, @coordinator:GROUP, @rack:RACK
  ]

  def "nu-complete kr dev restart output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Shut nodes down cleanly and start them again
  export extern "kr dev restart" [
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --wait: string            # Wait until the cluster is ready again with the remaining nodes [default: 60s]
    --output(-o): string@"nu-complete kr dev restart output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...targets: string        # Nodes: 2, 1-3, all, @controller, @leader:TOPIC-PARTITION, @follower:TOPIC-PARTITION, @coordinator:GROUP, @rack:RACK
  ]

  def "nu-complete kr dev pause output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Freeze nodes while their connections stay open
  export extern "kr dev pause" [
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --wait: string            # Wait until the cluster is ready again with the remaining nodes [default: 60s]
    --for: string             # Let the cluster undo the fault after this time; the command returns at once
    --output(-o): string@"nu-complete kr dev pause output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...targets: string        # Nodes: 2, 1-3, all, @controller, @leader:TOPIC-PARTITION, @follower:TOPIC-PARTITION, @coordinator:GROUP, @rack:RACK
  ]

  def "nu-complete kr dev resume output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Resume paused nodes
  export extern "kr dev resume" [
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --wait: string            # Wait until the cluster is ready again with the remaining nodes [default: 60s]
    --output(-o): string@"nu-complete kr dev resume output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...targets: string        # Nodes: 2, 1-3, all, @controller, @leader:TOPIC-PARTITION, @follower:TOPIC-PARTITION, @coordinator:GROUP, @rack:RACK
  ]

  def "nu-complete kr dev partition output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Cut the network between nodes; clients still reach all of them
  export extern "kr dev partition" [
    --for: string             # Let the cluster undo the fault after this time; the command returns at once
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --output(-o): string@"nu-complete kr dev partition output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...groups: string         # Nodes that can still reach each other, separated by commas, such as 1,2 or @leader:orders-0. A single group is cut off from all other nodes
  ]

  def "nu-complete kr dev slow output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Delay the network between nodes
  export extern "kr dev slow" [
    --to: string              # Only delay the links to these nodes [default: all]
    --delay: string           # Delay in each direction
    --for: string             # Let the cluster undo the fault after this time; the command returns at once
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --output(-o): string@"nu-complete kr dev slow output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...targets: string        # Nodes: 2, 1-3, all, @controller, @leader:TOPIC-PARTITION, @follower:TOPIC-PARTITION, @coordinator:GROUP, @rack:RACK
  ]

  def "nu-complete kr dev fill-disk output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Make writes to the disks of nodes fail for lack of space
  export extern "kr dev fill-disk" [
    --log-dir: string         # Only affect this log directory, counted from 1; the first one has the metadata log [default: all]
    --for: string             # Let the cluster undo the fault after this time; the command returns at once
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --output(-o): string@"nu-complete kr dev fill-disk output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...targets: string        # Nodes: 2, 1-3, all, @controller, @leader:TOPIC-PARTITION, @follower:TOPIC-PARTITION, @coordinator:GROUP, @rack:RACK
  ]

  def "nu-complete kr dev fail-disk output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Make reads and writes on the disks of nodes fail
  export extern "kr dev fail-disk" [
    --log-dir: string         # Only affect this log directory, counted from 1; the first one has the metadata log [default: all]
    --for: string             # Let the cluster undo the fault after this time; the command returns at once
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --output(-o): string@"nu-complete kr dev fail-disk output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...targets: string        # Nodes: 2, 1-3, all, @controller, @leader:TOPIC-PARTITION, @follower:TOPIC-PARTITION, @coordinator:GROUP, @rack:RACK
  ]

  def "nu-complete kr dev rebalance output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Force groups to rebalance
  export extern "kr dev rebalance" [
    --all                     # Rebalance all groups that have members
    --evict                   # Move the partitions of one member to the others for a moment
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --output(-o): string@"nu-complete kr dev rebalance output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...groups: string         # Groups of any protocol
  ]

  def "nu-complete kr dev heal output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Undo all faults: restore links and disks, resume and start nodes, remove fault rules
  export extern "kr dev heal" [
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --wait: string            # Wait until the cluster is ready again with the remaining nodes [default: 60s]
    --output(-o): string@"nu-complete kr dev heal output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr dev acls output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show the ACLs that clients needed on a cluster with --learn-acls
  export extern "kr dev acls" [
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --principal: string       # Only show the ACLs of this principal, NAME or User:NAME; may be repeated
    --exact                   # Only allow what was seen: no prefixes for generated names, and nothing that Kafka Streams needs later
    --reset                   # Forget everything that was learned so far
    --output(-o): string@"nu-complete kr dev acls output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr dev add-user output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Add a user with its credentials and client files to a secured cluster
  export extern "kr dev add-user" [
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --output(-o): string@"nu-complete kr dev add-user output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    user: string              # Name of the user; CN=NAME gives a certificate the principal User:CN=NAME, as in Strimzi
  ]

  def "nu-complete kr dev renew wrong_certificate" [] {
    [ "expired" "host-name" "authority" ]
  }

  def "nu-complete kr dev renew output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Replace the certificate of the brokers without a restart
  export extern "kr dev renew" [
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --wrong-certificate: string@"nu-complete kr dev renew wrong_certificate" # Issue a certificate that clients must reject
    --output(-o): string@"nu-complete kr dev renew output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr dev export to" [] {
    [ "properties" "compose" "strimzi" ]
  }

  def "nu-complete kr dev export output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Write a cluster for Apache Kafka: as properties, a Compose file or Strimzi resources
  export extern "kr dev export" [
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or the cluster of the current context, or dev]
    --to: string@"nu-complete kr dev export to" # Form of the exported cluster
    --data                    # Copy the records, committed offsets and transactions too; needs `--to properties` and a stopped cluster
    --out: path               # Directory for the files, which must be new or empty [default: NAME-FORM]
    --output(-o): string@"nu-complete kr dev export output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr dev import profile" [] {
    [ "fast" "real" ]
  }

  def "nu-complete kr dev import secure" [] {
    [ "tls" "mtls" "plain" "scram" "oauth" ]
  }

  def "nu-complete kr dev import wrong_certificate" [] {
    [ "expired" "host-name" "authority" ]
  }

  def "nu-complete kr dev import output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Start a cluster on copies of Apache Kafka's log directories
  export extern "kr dev import" [
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or dev]
    --unsafe                  # Import even if the copy differs from the original, for example because nodes are missing
    --replace                 # Delete the data of a stopped cluster with this name. If it has the same cluster id, it keeps its ports, settings, certificates and users
    --port: string            # Port of the first broker; the others follow; 0 selects free ports [default: 9092]
    --profile: string@"nu-complete kr dev import profile" # Timers: `fast` reacts to failures within milliseconds, `real` uses Kafka's defaults [default: fast]
    --set: string             # Set a Kafka property on every node, as in the server.properties of the original; may be repeated
    --secure: string@"nu-complete kr dev import secure" # Use TLS and this kind of authentication, and enforce ACLs and quotas; creates certificates, users and client files
    --wrong-certificate: string@"nu-complete kr dev import wrong_certificate" # Give the brokers a certificate that clients must reject, until the cluster stops
    --learn-acls              # Allow everything and record the ACLs that clients need, until the cluster stops; see `kr dev acls`
    --enforce-quotas          # Enforce quotas and replication throttles, as a secured cluster does
    --detach(-d)              # Run the cluster in the background
    --wait: string            # Maximum time to wait until the cluster is ready, after the copy [default: 60s]
    --output(-o): string@"nu-complete kr dev import output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...directories: path      # Log directories of stopped brokers and controllers, or directories that contain them
  ]

  # Runs the cluster that `up -d` starts
  export extern "kr dev supervise" [
    --name: string            # Name of the cluster [default: $KR_DEV_NAME, or dev]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  # Manage contexts: named clusters with their settings
  export extern "kr context" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr context list output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # List contexts
  export extern "kr context list" [
    --output(-o): string@"nu-complete kr context list output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --where: string           # Only show items that meet a condition on their JSON fields, in the language of `kr consume --where`
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  # Select the current context
  export extern "kr context use" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    name: string              # Name of the context
  ]

  def "nu-complete kr context current output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Print the name of the current context
  export extern "kr context current" [
    --output(-o): string@"nu-complete kr context current output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr context show output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show the settings of a context
  export extern "kr context show" [
    --output(-o): string@"nu-complete kr context show output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    name?: string             # Name of the context [default: the current one]
  ]

  def "nu-complete kr context add read_only" [] {
    [ "true" "false" ]
  }

  def "nu-complete kr context add confirm" [] {
    [ "ask" "type-name" ]
  }

  def "nu-complete kr context add tui_deletes" [] {
    [ "true" "false" ]
  }

  def "nu-complete kr context add color" [] {
    [ "red" "yellow" "green" "blue" "magenta" "cyan" ]
  }

  def "nu-complete kr context add expect_denied" [] {
    [ "topics" "topic-configs" "broker-configs" "disks" "quorum" "reassignments" "groups" "lag" "transactions" ]
  }

  def "nu-complete kr context add value_type" [] {
    [ "short" "int" "long" "float" "double" ]
  }

  def "nu-complete kr context add key_type" [] {
    [ "short" "int" "long" "float" "double" ]
  }

  def "nu-complete kr context add schema_id_in" [] {
    [ "prefix" "header" "none" ]
  }

  def "nu-complete kr context add partitioner" [] {
    [ "murmur2" "consistent" "fnv1a" "random" ]
  }

  # Add a context
  export extern "kr context add" [
    --read-only: string@"nu-complete kr context add read_only" # Refuse all changes to this cluster; --read-only=false allows them again
    --protect: string         # Require the name of the target to be typed before these operations, such as topic.delete, topic or *; adds to the protected ones
    --confirm: string@"nu-complete kr context add confirm" # Confirm changes with yes, or by typing the name of the target
    --max-blast: string       # Maximum number of targets that one command may change
    --tui-deletes: string@"nu-complete kr context add tui_deletes" # Allow `kr tui` to delete topics and groups; --tui-deletes=false forbids it again
    --expect-cluster-id: string # Refuse changes if the brokers belong to a cluster with another id
    --color: string@"nu-complete kr context add color" # Color of the context in prompts and in `kr tui`
    --ask-password            # Ask for the SASL password and store it in a file
    --secrets-to: path        # Directory for files with secrets [default: `secrets` next to the configuration file]
    --ignore-group: string    # Report no problems of these groups; * stands for any text
    --ignore-topic: string    # Report no problems of these topics; * stands for any text
    --max-lag: string         # Age that the unread records of these groups may have, such as billing=5m or '*=1h'; billing=none removes it
    --expect-denied: string@"nu-complete kr context add expect_denied" # Do not fail the diagnosis if the cluster denies this data
    --use                     # Make it the current context
    --topic: string           # Store the following options for these topics; * stands for any text
    --value-schema: path      # Schema of the values: a file (.avsc, .proto, .json, .desc), an id, or SUBJECT[@VERSION]
    --key-schema: path        # Schema of the keys, in the same forms
    --value-type: string@"nu-complete kr context add value_type" # Treat values as binary numbers, as Java's serializers write them
    --key-type: string@"nu-complete kr context add key_type" # Treat keys as binary numbers
    --value-message: string   # Protobuf message of the values [default: the one that the record names, or the first]
    --key-message: string     # Protobuf message of the keys
    --include(-I): path       # Also search this directory for the imports of a schema file; may be repeated
    --schema-id-in: string@"nu-complete kr context add schema_id_in" # Place of the schema id in new records
    --partitioner: string@"nu-complete kr context add partitioner" # Hash function with which the producers select the partition of a key
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    name: string              # Name of the new context
  ]

  def "nu-complete kr context edit read_only" [] {
    [ "true" "false" ]
  }

  def "nu-complete kr context edit confirm" [] {
    [ "ask" "type-name" ]
  }

  def "nu-complete kr context edit tui_deletes" [] {
    [ "true" "false" ]
  }

  def "nu-complete kr context edit color" [] {
    [ "red" "yellow" "green" "blue" "magenta" "cyan" ]
  }

  def "nu-complete kr context edit expect_denied" [] {
    [ "topics" "topic-configs" "broker-configs" "disks" "quorum" "reassignments" "groups" "lag" "transactions" ]
  }

  def "nu-complete kr context edit value_type" [] {
    [ "short" "int" "long" "float" "double" ]
  }

  def "nu-complete kr context edit key_type" [] {
    [ "short" "int" "long" "float" "double" ]
  }

  def "nu-complete kr context edit schema_id_in" [] {
    [ "prefix" "header" "none" ]
  }

  def "nu-complete kr context edit partitioner" [] {
    [ "murmur2" "consistent" "fnv1a" "random" ]
  }

  # Change a context with options, or in an editor
  export extern "kr context edit" [
    --read-only: string@"nu-complete kr context edit read_only" # Refuse all changes to this cluster; --read-only=false allows them again
    --protect: string         # Require the name of the target to be typed before these operations, such as topic.delete, topic or *; adds to the protected ones
    --confirm: string@"nu-complete kr context edit confirm" # Confirm changes with yes, or by typing the name of the target
    --max-blast: string       # Maximum number of targets that one command may change
    --tui-deletes: string@"nu-complete kr context edit tui_deletes" # Allow `kr tui` to delete topics and groups; --tui-deletes=false forbids it again
    --expect-cluster-id: string # Refuse changes if the brokers belong to a cluster with another id
    --color: string@"nu-complete kr context edit color" # Color of the context in prompts and in `kr tui`
    --ask-password            # Ask for the SASL password and store it in a file
    --secrets-to: path        # Directory for files with secrets [default: `secrets` next to the configuration file]
    --ignore-group: string    # Report no problems of these groups; * stands for any text
    --ignore-topic: string    # Report no problems of these topics; * stands for any text
    --max-lag: string         # Age that the unread records of these groups may have, such as billing=5m or '*=1h'; billing=none removes it
    --expect-denied: string@"nu-complete kr context edit expect_denied" # Do not fail the diagnosis if the cluster denies this data
    --unset: string           # Remove a property or key, such as sasl.username, protected or color; with --topic, one such as value-schema
    --topic: string           # Store the following options for these topics; * stands for any text
    --value-schema: path      # Schema of the values: a file (.avsc, .proto, .json, .desc), an id, or SUBJECT[@VERSION]
    --key-schema: path        # Schema of the keys, in the same forms
    --value-type: string@"nu-complete kr context edit value_type" # Treat values as binary numbers, as Java's serializers write them
    --key-type: string@"nu-complete kr context edit key_type" # Treat keys as binary numbers
    --value-message: string   # Protobuf message of the values [default: the one that the record names, or the first]
    --key-message: string     # Protobuf message of the keys
    --include(-I): path       # Also search this directory for the imports of a schema file; may be repeated
    --schema-id-in: string@"nu-complete kr context edit schema_id_in" # Place of the schema id in new records
    --partitioner: string@"nu-complete kr context edit partitioner" # Hash function with which the producers select the partition of a key
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    name: string              # Name of the context
  ]

  # Remove a context
  export extern "kr context remove" [
    --yes(-y)                 # Do not ask for confirmation
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Names of the contexts
  ]

  # Rename a context
  export extern "kr context rename" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    from: string              # Current name
    to: string                # New name
  ]

  def "nu-complete kr context import format" [] {
    [ "java" "librdkafka" "kcat" "kafkactl" "rpk" "kcl" "kaf" ]
  }

  def "nu-complete kr context import output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Import contexts from a file of another client or tool
  export extern "kr context import" [
    --name: string            # Name of the new context, if the file describes one cluster [default: the name in the file, or the file name]
    --secrets-to: path        # Copy each secret to a file in this directory, instead of referring to FILE
    --replace                 # Replace the brokers and client properties of existing contexts; their safety rules and tunnels stay
    --use                     # Also make the file's current context the current one here
    --dry-run                 # Show what would be added, without adding anything
    --output(-o): string@"nu-complete kr context import output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    format: string@"nu-complete kr context import format" # Client or tool that the file belongs to
    file: path                # File to import
  ]

  def "nu-complete kr context export format" [] {
    [ "java" "librdkafka" ]
  }

  # Export a context to a file of another client
  export extern "kr context export" [
    --as: string@"nu-complete kr context export format" # Client that the file is for
    --out: path               # File to write, including secrets, readable only by you [default: standard output, without secrets]
    --replace                 # Overwrite FILE if it exists
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    name?: string             # Context to export as it is stored [default: the current one, with the variables of this shell]
  ]

  def "nu-complete kr context doctor output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Test a connection step by step: DNS, TCP, TLS, SASL, Kafka
  export extern "kr context doctor" [
    --output(-o): string@"nu-complete kr context doctor output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    name?: string             # Name of the context [default: the current one]
  ]

  # Accept the .kr.toml file of this project
  export extern "kr context trust" [
    --yes(-y)                 # Do not ask for confirmation
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  # Create, list, describe, configure and delete topics
  export extern "kr topic" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr topic list output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # List topics
  export extern "kr topic list" [
    --topic(-t): string       # Same as TOPIC
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --include-internal        # Include Kafka's internal topics
    --size                    # Also show the size on disk, of the leaders and of all replicas
    --count                   # Also show the number of offsets, an upper limit for the number of records
    --usage                   # Also show the last write, and the groups that read each topic
    --unused: string          # Only show topics without a sign of use: no write in this time, such as 30d, no group and no connector
    --overrides               # Only show topics with config overrides, and list these
    --under-replicated        # Only show topics or partitions with replicas missing from the ISR
    --under-min-isr           # Only show topics or partitions with fewer in-sync replicas than min.insync.replicas
    --at-min-isr              # Only show topics or partitions with exactly min.insync.replicas in-sync replicas
    --offline                 # Only show topics or partitions without a leader
    --output(-o): string@"nu-complete kr topic list output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --where: string           # Only show items that meet a condition on their JSON fields, in the language of `kr consume --where`
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Only show these topics; `-` reads them from standard input
  ]

  def "nu-complete kr topic create unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr topic create output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Create topics
  export extern "kr topic create" [
    --topic(-t): string       # Same as TOPIC
    --partitions(-p): string  # Number of partitions [default: num.partitions of the cluster]
    --replication-factor(-r): string # Replicas per partition [default: default.replication.factor of the cluster]
    --config-entry(-C): string # Set a topic config, also with --config KEY=VALUE; may be repeated
    --assign: string          # Brokers of each partition, preferred leader first, such as 1:2:3,2:3:1
    --like: string            # Copy partitions, replicas and configs of this topic, unless other options set them
    --file: string            # Read topics from a YAML or JSON file: a list of name, partitions, replication_factor, configs, assign; a cluster file; or the output of `kr topic describe`
    --env-file: string        # Read the variables of cluster files from NAME=VALUE lines; may be repeated
    --if-not-exists           # Succeed if the topic already exists; leave it unchanged, and show the settings that differ
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr topic create unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr topic create output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Topic names; `-` reads them from standard input
  ]

  def "nu-complete kr topic describe sections" [] {
    [ "summary" "partitions" "configs" "groups" "producers" "acls" ]
  }

  def "nu-complete kr topic describe output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show partitions, offsets and configs of topics
  export extern "kr topic describe" [
    --topic(-t): string       # Same as TOPIC
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --id: string              # Describe the topic with this id; may be repeated
    --section: string@"nu-complete kr topic describe sections" # Parts to show, separated by commas [default: summary,configs,partitions]
    --all-configs             # Include defaults and inherited configs
    --output(-o): string@"nu-complete kr topic describe output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Topic names; `-` reads them from standard input
  ]

  def "nu-complete kr topic analyze key_type" [] {
    [ "short" "int" "long" "float" "double" ]
  }

  def "nu-complete kr topic analyze output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show why a topic is large or uneven
  export extern "kr topic analyze" [
    --topic(-t): string       # Same as TOPIC
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --partition(-p): string   # Only these partitions, such as 0,2,4-7
    --limit(-n): string       # Sample the newest N offsets, and older ones if most have no record [default: 100000, and at most 256 MiB]
    --all                     # Read all records instead of a sample
    --window: string          # Period before now for the rates of the partitions
    --top: string             # Number of frequent keys to show
    --key-type: string@"nu-complete kr topic analyze key_type" # Show keys as binary numbers, as Java's serializers write them
    --output(-o): string@"nu-complete kr topic analyze output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Topic names; `-` reads them from standard input
  ]

  def "nu-complete kr topic delete unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr topic delete output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Delete topics with all their records
  export extern "kr topic delete" [
    --topic(-t): string       # Same as TOPIC
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --id: string              # Delete the topic with this id; may be repeated
    --if-exists               # Succeed if a topic does not exist
    --include-internal        # Allow Kafka's internal topics
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr topic delete unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr topic delete output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Topic names; `-` reads them from standard input
  ]

  def "nu-complete kr topic add-partitions unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr topic add-partitions output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Add partitions to topics
  export extern "kr topic add-partitions" [
    --topic(-t): string       # Same as TOPIC
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --add: string             # Add this number of partitions, instead of naming the total
    --assign: string          # Brokers of each new partition, preferred leader first, such as 1:2:3,2:3:1
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr topic add-partitions unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr topic add-partitions output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...given: string          # Topics, then their new total number of partitions; `-` reads topics from standard input
  ]

  def "nu-complete kr topic set-rf by" [] {
    [ "count" "bytes" ]
  }

  def "nu-complete kr topic set-rf unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr topic set-rf output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Change the replication factor of topics
  export extern "kr topic set-rf" [
    --topic(-t): string       # Same as TOPIC
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --exclude-broker: string  # Give these brokers no new replicas or leaderships: 5 or 4,6-8
    --by: string@"nu-complete kr topic set-rf by" # Balance the number of replicas per broker, or their bytes
    --throttle: string        # Limit replication to this rate per broker, such as 50MiB/s, and wait until it is done
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr topic set-rf unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr topic set-rf output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...given: string          # Topics, then the new number of replicas per partition; `-` reads topics from standard input
  ]

  # Get, set and compare topic configs
  export extern "kr topic config" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr topic config get output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show configs, the source of each value, and its default
  export extern "kr topic config get" [
    --topic(-t): string       # Same as TOPIC
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --all                     # Include defaults and inherited values
    --key(-k): string         # Only show this key, even if it has its default value; may be repeated
    --output(-o): string@"nu-complete kr topic config get output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Topic names; `-` reads them from standard input
  ]

  def "nu-complete kr topic config set unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr topic config set output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Set configs: TOPIC.. KEY=VALUE..
  export extern "kr topic config set" [
    --file: string            # Read more KEY=VALUE lines from a properties file; `-` is standard input
    --topic(-t): string       # Same as TOPIC
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr topic config set unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr topic config set output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...given: string          # Topics, then KEY=VALUE pairs
  ]

  def "nu-complete kr topic config unset unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr topic config unset output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Remove overrides, so that the default applies again: TOPIC KEY..
  export extern "kr topic config unset" [
    --topic(-t): string       # Same as TOPIC
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr topic config unset unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr topic config unset output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    topic: string             # Name of the topic; add more with -t
    ...keys: string           # Keys to remove
  ]

  def "nu-complete kr topic config append unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr topic config append output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Add items to list configs: TOPIC.. KEY=ITEM,..
  export extern "kr topic config append" [
    --file: string            # Read more KEY=VALUE lines from a properties file; `-` is standard input
    --topic(-t): string       # Same as TOPIC
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr topic config append unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr topic config append output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...given: string          # Topics, then KEY=VALUE pairs
  ]

  def "nu-complete kr topic config subtract unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr topic config subtract output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Remove items from list configs: TOPIC.. KEY=ITEM,..
  export extern "kr topic config subtract" [
    --file: string            # Read more KEY=VALUE lines from a properties file; `-` is standard input
    --topic(-t): string       # Same as TOPIC
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr topic config subtract unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr topic config subtract output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...given: string          # Topics, then KEY=VALUE pairs
  ]

  def "nu-complete kr topic config diff output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Compare the configs of a topic with the defaults or another topic
  export extern "kr topic config diff" [
    --output(-o): string@"nu-complete kr topic config diff output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    topic: string             # Name of the topic
    other?: string            # Topic to compare with [default: the defaults of the cluster]
  ]

  def "nu-complete kr topic trim unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr topic trim output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Delete the oldest records of partitions
  export extern "kr topic trim" [
    --topic(-t): string       # Same as TOPIC
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --to: string              # Delete all records before this position: an offset, a time (date, RFC 3339, -7d, @UNIX), or end for all records
    --partition(-p): string   # Only trim these partitions, such as 0,2,4-7
    --file: string            # Read partitions and offsets from a JSON file of kafka-delete-records
    --include-internal        # Allow Kafka's internal topics
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr topic trim unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr topic trim output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Topic names; `-` reads them from standard input
  ]

  def "nu-complete kr topic groups output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show the groups that read topics, with their lag
  export extern "kr topic groups" [
    --topic(-t): string       # Same as TOPIC
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --output(-o): string@"nu-complete kr topic groups output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --where: string           # Only show items that meet a condition on their JSON fields, in the language of `kr consume --where`
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Topic names; `-` reads them from standard input
  ]

  def "nu-complete kr topic producers output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show the active idempotent and transactional producers of topics
  export extern "kr topic producers" [
    --topic(-t): string       # Same as TOPIC
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --partition(-p): string   # Only show these partitions, such as 0,2,4-7
    --broker: string          # Ask this broker instead of the partition leaders
    --output(-o): string@"nu-complete kr topic producers output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --where: string           # Only show items that meet a condition on their JSON fields, in the language of `kr consume --where`
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Topic names; `-` reads them from standard input
  ]

  def "nu-complete kr topic get output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # List topics, or describe the named ones
  export extern "kr topic get" [
    --topic(-t): string       # Same as TOPIC
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --output(-o): string@"nu-complete kr topic get output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Topic names; `-` reads them from standard input
  ]

  def "nu-complete kr topic produce partitioner" [] {
    [ "murmur2" "consistent" "fnv1a" "random" ]
  }

  def "nu-complete kr topic produce ignore" [] {
    [ "partition" "timestamp" "headers" ]
  }

  def "nu-complete kr topic produce file_key" [] {
    [ "name" "stem" "path" ]
  }

  def "nu-complete kr topic produce compression" [] {
    [ "none" "gzip" "snappy" "lz4" "zstd" ]
  }

  def "nu-complete kr topic produce acks" [] {
    [ "all" "1" "0" ]
  }

  def "nu-complete kr topic produce output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" ]
  }

  def "nu-complete kr topic produce unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr topic produce value_type" [] {
    [ "short" "int" "long" "float" "double" ]
  }

  def "nu-complete kr topic produce key_type" [] {
    [ "short" "int" "long" "float" "double" ]
  }

  def "nu-complete kr topic produce json_style" [] {
    [ "readable" "standard" ]
  }

  def "nu-complete kr topic produce schema_id_in" [] {
    [ "prefix" "header" "none" ]
  }

  # Same as `kr produce`
  export extern "kr topic produce" [
    --topic(-t): string       # Same as TOPIC
    --key(-k): string         # Key for records without one
    --key-delim(-K): string   # Text between key and value in each line, such as :
    --key-field: string       # Take the key from this field of each JSON value, such as customer.id
    --delim(-D): string       # Text between records [default: \\n]
    --header(-H): string      # Add a header to every record; may be repeated
    --partition(-p): string   # Partition to write to [default: from the input, or selected by the key]
    --partitioner: string@"nu-complete kr topic produce partitioner" # Hash function that selects the partition of a key [default: murmur2]
    --timestamp(-T): string   # Timestamp of every record: a date, RFC 3339, -1h, or @ and the seconds or milliseconds since 1970 [default: from the input, or now]
    --null(-Z)                # Treat empty keys and values as null; a null value is a tombstone
    --json(-J)                # Read records as JSON objects, as `kr consume -J` prints them; keys and values may also be plain JSON
    --format(-f): string      # Format of the input; --help lists its tokens
    --ignore: string@"nu-complete kr topic produce ignore" # Ignore these fields of the input
    --binary                  # Write the input byte for byte: keep CR, byte-order marks, UTF-16 and the lines of JSON, and apply no stored schema
    --skip-empty              # Skip empty lines and empty files, instead of writing records with an empty value
    --file-per-record         # Write each file as one record
    --file-key: string@"nu-complete kr topic produce file_key" # Use the name of each file as the key of its record
    --compression(-z): string@"nu-complete kr topic produce compression" # Compression codec [default: none]
    --acks: string@"nu-complete kr topic produce acks" # Replicas that must acknowledge a record [default: all]
    --transactional-id: string # Write all records in one transaction with this transactional id
    --transaction-timeout: string # Time after which the broker aborts the transaction [default: 1m]
    --rate: string            # Maximum rate per second: 100 for records, 1MiB for bytes
    --failed: path            # Save the input that is not written to this new file, to send it again; records of unknown outcome go to FILE.unknown
    --output(-o): string@"nu-complete kr topic produce output" # Output format of the summary
    --unsafe: string@"nu-complete kr topic produce unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --encode                  # Encode JSON values with the latest schema of TOPIC-value, and keys with that of TOPIC-key if it exists
    --value-schema: path      # Schema of the values: a file (.avsc, .proto, .json, .desc), an id, or SUBJECT[@VERSION]
    --key-schema: path        # Schema of the keys, in the same forms
    --value-type: string@"nu-complete kr topic produce value_type" # Treat values as binary numbers, as Java's serializers write them
    --key-type: string@"nu-complete kr topic produce key_type" # Treat keys as binary numbers
    --value-message: string   # Protobuf message of the values [default: the one that the record names, or the first]
    --key-message: string     # Protobuf message of the keys
    --include(-I): path       # Also search this directory for the imports of a schema file; may be repeated
    --json-style: string@"nu-complete kr topic produce json_style" # Spelling of values in JSON [default: readable]
    --schema-id-in: string@"nu-complete kr topic produce schema_id_in" # Place of the schema id in a record [default: prefix, or as in a line of -J]
    -P                        # Produce, as in kcat
    -l                        # Read files line by line, as in kcat
    --sync                    # Keep the order and wait for all acknowledgements, as the console producer can
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    topic?: string            # Topic to write to. With -J, or %t in -f, use - to let each record name its topic
    ...files: path            # Files to read; - is standard input [default: -]
  ]

  def "nu-complete kr topic consume ack" [] {
    [ "accept" "release" "reject" ]
  }

  def "nu-complete kr topic consume partitioner" [] {
    [ "murmur2" "consistent" "fnv1a" "random" ]
  }

  def "nu-complete kr topic consume output" [] {
    [ "value" "wide" "name" "json" "yaml" "csv" "tsv" ]
  }

  def "nu-complete kr topic consume value_type" [] {
    [ "short" "int" "long" "float" "double" ]
  }

  def "nu-complete kr topic consume key_type" [] {
    [ "short" "int" "long" "float" "double" ]
  }

  def "nu-complete kr topic consume json_style" [] {
    [ "readable" "standard" ]
  }

  # Same as `kr consume`
  export extern "kr topic consume" [
    --topic(-t): string       # Same as TOPIC
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --partition(-p): string   # Only read these partitions, such as 0,2,4-7; may be repeated
    --offset(-o): string      # Position to start at: start, end, an offset, -N for the last N of each partition, a TIME, or FROM:UNTIL
    --until: string           # Position to stop at: an offset or a TIME; the record there is not read [default: the current end]
    --tail: string            # Only print the last N records of all partitions together, by timestamp; with --until, the last N before it
    --latest-per-key          # Only print the newest value of each key; deleted keys are left out, except with -Z
    --limit(-n): string       # Stop after N records
    --per-partition: string   # Stop reading each partition after N records
    --follow(-F)              # Keep running and print new records as they arrive
    --group(-g): string       # Join this consumer group and start at its committed offsets; -o applies only where it has none
    --commit                  # Commit the offsets of the records that were read; with --key or --where, this needs a confirmation
    --yes(-y)                 # Commit the records that --key or --where leaves out without asking
    --instance-id: string     # Join as a static member with this group.instance.id, which keeps its partitions during a short absence
    --share: string           # Join this share group, which gives each record to one of its members
    --ack: string@"nu-complete kr topic consume ack" # Acknowledgement of printed records in a share group
    --where: string           # Only print records that match, such as `key == "a" && value.amount > 10`
    --key: string             # Only print records with this key
    --partitioner: string@"nu-complete kr topic consume partitioner" # Only search the partition that this partitioner selects for --key [default: all partitions]
    --format(-f): string      # Format of a record; --help lists its tokens
    --json(-J)                # Print one JSON object per line, as `kr produce -J` reads it
    --output: string@"nu-complete kr topic consume output" # Output format; also after -o
    --json-values             # In JSON output, embed keys and values that are JSON themselves
    --no-value                # Omit values
    --headers-only            # Omit keys and values
    --truncate: string        # Cut keys and values after this many bytes
    --show-null(-Z)           # Print NULL for missing keys and values
    --uncommitted             # Include records of open and aborted transactions; -J marks them
    --rack: string            # Read from replicas in this rack if possible
    --rate: string            # Maximum rate per second: 100 for records, 1MiB for bytes
    --decode                  # Decode Avro, Protobuf and JSON Schema to JSON, also in a pipe; print Kafka's internal topics in readable form
    --raw                     # Print the stored bytes, also at a terminal
    --value-schema: path      # Schema of the values: a file (.avsc, .proto, .json, .desc), an id, or SUBJECT[@VERSION]
    --key-schema: path        # Schema of the keys, in the same forms
    --value-type: string@"nu-complete kr topic consume value_type" # Treat values as binary numbers, as Java's serializers write them
    --key-type: string@"nu-complete kr topic consume key_type" # Treat keys as binary numbers
    --value-message: string   # Protobuf message of the values [default: the one that the record names, or the first]
    --key-message: string     # Protobuf message of the keys
    --include(-I): path       # Also search this directory for the imports of a schema file; may be repeated
    --json-style: string@"nu-complete kr topic consume json_style" # Spelling of values in JSON [default: readable]
    --from-beginning          # Same as --offset start
    -e                        # Stop at the current end, as in kcat
    -C                        # Consume, as in kcat
    -u                        # Print records as they arrive, as in kcat
    --whitelist: string       # Same as TOPIC with --regex
    --isolation-level: string # Same as the property isolation.level
    --formatter: string       # One of Kafka's own formatters
    --key-deserializer: string # Same as the property key.deserializer
    --value-deserializer: string # Same as the property value.deserializer
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Topics to read; a pattern matches those that exist at the start
  ]

  # List consumer groups, show lag, reset offsets
  export extern "kr group" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr group list output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # List groups
  export extern "kr group list" [
    --regex                   # Treat PATTERN as a regular expression that matches whole names; without a group, the names in --topic
    --prefix                  # Treat PATTERN as a name prefix; without a group, the names in --topic
    --state: string           # Only show groups in these states: Stable, Empty, ...
    --type: string            # Only show groups of these types: classic, consumer, share, streams
    --protocol: string        # Only show groups with this protocol: consumer, connect, share, ...
    --topic(-t): string       # Only show groups that read these topics or have committed offsets in them; `-` reads them from standard input
    --lagging: string         # Only show groups with at least this lag, or with unknown lag
    --output(-o): string@"nu-complete kr group list output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --where: string           # Only show items that meet a condition on their JSON fields, in the language of `kr consume --where`
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    pattern?: string          # Only show the group with this name
  ]

  def "nu-complete kr group describe section" [] {
    [ "summary" "lag" "members" "assignment" "offsets" ]
  }

  def "nu-complete kr group describe output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show state, members, committed offsets and lag of groups
  export extern "kr group describe" [
    --group(-g): string       # Same as GROUP
    --regex                   # Treat GROUP as regular expressions that match whole names
    --prefix                  # Treat GROUP as name prefixes
    --all-groups              # Select all groups
    --section: string@"nu-complete kr group describe section" # Part of the description to show
    --output(-o): string@"nu-complete kr group describe output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Group names; `-` reads them from standard input
  ]

  def "nu-complete kr group lag output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" "prometheus" ]
  }

  # Show the lag of groups, in records and time
  export extern "kr group lag" [
    --group(-g): string       # Same as GROUP
    --regex                   # Treat GROUP as regular expressions that match whole names; without a group, the names in --topic
    --prefix                  # Treat GROUP as name prefixes; without a group, the names in --topic
    --all-groups              # Select all groups
    --time                    # Also show the age of the oldest unread record
    --topic(-t): string       # Only these topics; `-` reads them from standard input; may be repeated
    --per-partition           # Show one row per partition
    --output(-o): string@"nu-complete kr group lag output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT, prometheus
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --where: string           # Only show items that meet a condition on their JSON fields, in the language of `kr consume --where`
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Group names; `-` reads them from standard input
  ]

  def "nu-complete kr group peek value_type" [] {
    [ "short" "int" "long" "float" "double" ]
  }

  def "nu-complete kr group peek key_type" [] {
    [ "short" "int" "long" "float" "double" ]
  }

  def "nu-complete kr group peek json_style" [] {
    [ "readable" "standard" ]
  }

  def "nu-complete kr group peek output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show the records around a group's committed offsets
  export extern "kr group peek" [
    --topic(-t): string       # Topic, or some of its partitions (orders:0,2-5); `-` reads them from standard input; may be repeated
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --before(-B): string      # Number of records to show before the committed offset
    --after(-A): string       # Number of records to show from the committed offset on
    --decode                  # Decode Avro, Protobuf and JSON Schema to JSON, also in a pipe or with -o json
    --raw                     # Show the stored bytes, also at a terminal
    --value-schema: path      # Schema of the values: a file (.avsc, .proto, .json, .desc), an id, or SUBJECT[@VERSION]
    --key-schema: path        # Schema of the keys, in the same forms
    --value-type: string@"nu-complete kr group peek value_type" # Treat values as binary numbers, as Java's serializers write them
    --key-type: string@"nu-complete kr group peek key_type" # Treat keys as binary numbers
    --value-message: string   # Protobuf message of the values [default: the one that the record names, or the first]
    --key-message: string     # Protobuf message of the keys
    --include(-I): path       # Also search this directory for the imports of a schema file; may be repeated
    --json-style: string@"nu-complete kr group peek json_style" # Spelling of values in JSON [default: readable]
    --output(-o): string@"nu-complete kr group peek output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    group: string             # Name of the group
  ]

  def "nu-complete kr group reset unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr group reset output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Reset the committed offsets of consumer groups
  export extern "kr group reset" [
    --group(-g): string       # Same as GROUP
    --regex                   # Treat GROUP as regular expressions that match whole names; without a group, the names in --topic
    --prefix                  # Treat GROUP as name prefixes; without a group, the names in --topic
    --all-groups              # Select all groups
    --to: string              # New position: earliest, latest, current, OFFSET, +N or -N (relative to the committed offset), TIME, -DURATION, group:OTHER, file:FILE
    --topic(-t): string       # Topic, or some of its partitions (orders:0,2-5); `-` reads them from standard input; may be repeated
    --wait-empty: string      # Wait up to this long for the members of a group to leave
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr group reset unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --all-topics              # All topics in which the group has committed offsets, or all of group:OTHER or file:FILE
    --output(-o): string@"nu-complete kr group reset output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Group names; `-` reads them from standard input
  ]

  def "nu-complete kr group create group_type" [] {
    [ "classic" "share" ]
  }

  def "nu-complete kr group create unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr group create output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Create a group with committed offsets
  export extern "kr group create" [
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --to: string              # Position to start at: earliest, latest, OFFSET, TIME, -DURATION
    --type: string@"nu-complete kr group create group_type" # Type of the group that will use the offsets
    --if-not-exists           # Succeed if the group already exists; only set its offsets in the topics where it has none
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr group create unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --topic(-t): string       # Topic, or some of its partitions (orders:0,2-5); `-` reads them from standard input; may be repeated
    --output(-o): string@"nu-complete kr group create output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    name: string              # Name of the group
  ]

  def "nu-complete kr group clone unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr group clone output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Copy a group's offsets to another group
  export extern "kr group clone" [
    --topic(-t): string       # Topic, or some of its partitions (orders:0,2-5); `-` reads them from standard input; may be repeated
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --wait-empty: string      # Wait up to this long for the members of TO to leave
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr group clone unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr group clone output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    from: string              # Group to copy offsets from
    to: string                # Group to copy offsets to; created if it does not exist
  ]

  def "nu-complete kr group delete unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr group delete output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Delete groups with their committed offsets
  export extern "kr group delete" [
    --group(-g): string       # Same as GROUP
    --regex                   # Treat GROUP as regular expressions that match whole names
    --prefix                  # Treat GROUP as name prefixes
    --all-groups              # Select all groups
    --if-exists               # Succeed if a group does not exist
    --wait-empty: string      # Wait up to this long for the members of a group to leave
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr group delete unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr group delete output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Group names; `-` reads them from standard input
  ]

  # Remove members from a group
  export extern "kr group member" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr group member remove unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr group member remove output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Remove members from a consumer group
  export extern "kr group member remove" [
    --member: string          # Member id; may be repeated
    --instance: string        # group.instance.id of a static member; may be repeated
    --all                     # All members
    --reason: string          # Reason for the log of the group coordinator
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr group member remove unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr group member remove output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    group: string             # Name of the group
  ]

  def "nu-complete kr group topology output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show the topology and tasks of Kafka Streams groups
  export extern "kr group topology" [
    --group(-g): string       # Same as GROUP
    --regex                   # Treat GROUP as regular expressions that match whole names
    --prefix                  # Treat GROUP as name prefixes
    --all-groups              # Select all groups
    --output(-o): string@"nu-complete kr group topology output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Group names; `-` reads them from standard input
  ]

  # Delete internal topics of Kafka Streams applications
  export extern "kr group internal-topics" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr group internal-topics delete unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr group internal-topics delete output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Delete internal topics of a Kafka Streams application
  export extern "kr group internal-topics delete" [
    --group(-g): string       # Same as GROUP
    --topic(-t): string       # Only these topics; `-` reads them from standard input; may be repeated
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr group internal-topics delete unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr group internal-topics delete output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Group names; `-` reads them from standard input
  ]

  # Check topic patterns that consumers subscribe with
  export extern "kr group regex" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr group regex check output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Check whether brokers accept a topic pattern
  export extern "kr group regex check" [
    --output(-o): string@"nu-complete kr group regex check output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...patterns: string       # Regular expressions with the syntax of RE2
  ]

  # Get and set group configs
  export extern "kr group config" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr group config get output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show the configs of a group
  export extern "kr group config get" [
    --output(-o): string@"nu-complete kr group config get output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    group: string             # Name of the group
    ...keys: string           # Only show these configs
  ]

  def "nu-complete kr group config set unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr group config set output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Set configs of a group
  export extern "kr group config set" [
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr group config set unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr group config set output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    group: string             # Name of the group
    ...configs: string        # Configs to set
  ]

  def "nu-complete kr group config unset unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr group config unset output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Remove overrides of a group, so that the default applies again
  export extern "kr group config unset" [
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr group config unset unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr group config unset output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    group: string             # Name of the group
    ...keys: string           # Configs to remove
  ]

  def "nu-complete kr group get output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # List groups, or describe the named ones
  export extern "kr group get" [
    --group(-g): string       # Same as GROUP
    --output(-o): string@"nu-complete kr group get output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Group names; `-` reads them from standard input
  ]

  # List and describe partitions, elect leaders, compare replicas
  export extern "kr partition" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr partition list output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # List partitions with leaders, replicas and offsets
  export extern "kr partition list" [
    --topic(-t): string       # Same as TOPIC
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --include-internal        # Include partitions of Kafka's internal topics
    --leader: string          # Only show partitions that this broker leads
    --broker: string          # Only show partitions with a replica on this broker
    --under-replicated        # Only show topics or partitions with replicas missing from the ISR
    --under-min-isr           # Only show topics or partitions with fewer in-sync replicas than min.insync.replicas
    --at-min-isr              # Only show topics or partitions with exactly min.insync.replicas in-sync replicas
    --offline                 # Only show topics or partitions without a leader
    --output(-o): string@"nu-complete kr partition list output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --where: string           # Only show items that meet a condition on their JSON fields, in the language of `kr consume --where`
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Topic names; `-` reads them from standard input
  ]

  def "nu-complete kr partition describe output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show the state of each replica
  export extern "kr partition describe" [
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --partition(-p): string   # Select only these partitions of the topics, such as 0,2,4-7
    --topic(-t): string       # Select all partitions of these topics; `-` reads them from standard input
    --epochs                  # Also show leader epochs with their first offset and the time of their first batch
    --output(-o): string@"nu-complete kr partition describe output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...partition_names: string # Partitions, as TOPIC-NUMBER
  ]

  # Elect leaders
  export extern "kr partition leaders" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr partition leaders elect unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr partition leaders elect output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Elect preferred leaders, or any live replica with --unclean
  export extern "kr partition leaders elect" [
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --partition(-p): string   # Select only these partitions of the topics, such as 0,2,4-7
    --topic(-t): string       # Select all partitions of these topics; `-` reads them from standard input
    --preferred               # Elect the preferred leader: the first replica, if it is in sync
    --unclean                 # Elect the most complete live replica of offline partitions; records that only others have are lost
    --all                     # Select all partitions that need an election
    --file: string            # Read partitions from a file in the format of kafka-leader-election; `-` is standard input
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr partition leaders elect unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr partition leaders elect output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...partition_names: string # Partitions, as TOPIC-NUMBER
  ]

  def "nu-complete kr partition verify output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Compare the data of replicas, batch by batch
  export extern "kr partition verify" [
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --partition(-p): string   # Select only these partitions of the topics, such as 0,2,4-7
    --topic(-t): string       # Select all partitions of these topics; `-` reads them from standard input
    --last: string            # Only compare this many offsets before the end of each partition [default: all]
    --output(-o): string@"nu-complete kr partition verify output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...partition_names: string # Partitions, as TOPIC-NUMBER
  ]

  # List, reset, export and import offsets
  export extern "kr offset" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr offset list output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # List the offsets of topics, or the committed offsets of groups
  export extern "kr offset list" [
    --topic(-t): string       # Same as TOPIC
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --at: string              # Position: earliest, latest, stable (last stable offset), max-timestamp, local, tiered, or a time: date, RFC 3339, now, -1h, or @ and the seconds or milliseconds since 1970 [default: latest]
    --partition(-p): string   # Only show these partitions, such as 0,2,4-7
    --group(-g): string       # Show the committed offsets of this group; may be repeated
    --output(-o): string@"nu-complete kr offset list output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --where: string           # Only show items that meet a condition on their JSON fields, in the language of `kr consume --where`
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Topic names; `-` reads them from standard input
  ]

  def "nu-complete kr offset reset unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr offset reset output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Reset committed offsets, as `kr group reset` does
  export extern "kr offset reset" [
    --group(-g): string       # Same as GROUP
    --regex                   # Treat GROUP as regular expressions that match whole names; without a group, the names in --topic
    --prefix                  # Treat GROUP as name prefixes; without a group, the names in --topic
    --all-groups              # Select all groups
    --to: string              # New position: earliest, latest, current, OFFSET, +N or -N (relative to the committed offset), TIME, -DURATION, group:OTHER, file:FILE
    --topic(-t): string       # Topic, or some of its partitions (orders:0,2-5); `-` reads them from standard input; may be repeated
    --wait-empty: string      # Wait up to this long for the members of a group to leave
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr offset reset unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --all-topics              # All topics in which the group has committed offsets, or all of group:OTHER or file:FILE
    --output(-o): string@"nu-complete kr offset reset output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Group names; `-` reads them from standard input
  ]

  def "nu-complete kr offset export output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Export committed offsets to a file
  export extern "kr offset export" [
    --group(-g): string       # Same as GROUP
    --regex                   # Treat GROUP as regular expressions that match whole names; without a group, the names in --topic
    --prefix                  # Treat GROUP as name prefixes; without a group, the names in --topic
    --all-groups              # Select all groups
    --topic(-t): string       # Only this topic, or some of its partitions; `-` reads them from standard input; may be repeated
    --csv                     # Write CSV as Kafka's own tools do (the default)
    --json                    # Write one JSON document; same as -o json
    --output(-o): string@"nu-complete kr offset export output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Group names; `-` reads them from standard input
  ]

  def "nu-complete kr offset import unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr offset import output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Commit the offsets in a file
  export extern "kr offset import" [
    --group(-g): string       # Same as GROUP
    --topic(-t): string       # Topic, or some of its partitions (orders:0,2-5); `-` reads them from standard input; may be repeated
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --wait-empty: string      # Wait up to this long for the members of a group to leave
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr offset import unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr offset import output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    file: string              # File with the offsets; `-` is standard input
    ...names: string          # Group names; `-` reads them from standard input
  ]

  def "nu-complete kr offset delete unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr offset delete output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Delete committed offsets of topics that no member reads
  export extern "kr offset delete" [
    --topic(-t): string       # Topic, or some of its partitions (orders:0,2-5); `-` reads them from standard input; may be repeated
    --all-topics              # All topics in which the group has committed offsets
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr offset delete unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr offset delete output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    group: string             # Name of the group
  ]

  # List, check, register and delete schemas in a registry
  export extern "kr schema" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr schema list output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # List subjects, or the versions of one
  export extern "kr schema list" [
    --regex                   # Treat SUBJECT as a regular expression that matches whole names
    --prefix                  # Treat SUBJECT as a name prefix
    --versions                # List all versions, not only the latest of each subject
    --deleted                 # Include soft-deleted subjects and versions
    --output(-o): string@"nu-complete kr schema list output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --where: string           # Only show items that meet a condition on their JSON fields, in the language of `kr consume --where`
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    subject?: string          # List the versions of this subject
  ]

  def "nu-complete kr schema show format" [] {
    [ "avro" "protobuf" "json" ]
  }

  def "nu-complete kr schema show output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show a schema
  export extern "kr schema show" [
    --text                    # Print only the text of the schema
    --deleted                 # Also find a version that is soft-deleted
    --include(-I): path       # Directory with the files that a schema file refers to; may be repeated
    --reference: string       # Take an import from the registry instead of a file; may be repeated
    --type: string@"nu-complete kr schema show format" # Format of schema files [default: detected from name and content]
    --output(-o): string@"nu-complete kr schema show output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    schema: string            # SUBJECT for its latest version, SUBJECT@VERSION, the id or GUID of a schema, or a file
  ]

  def "nu-complete kr schema diff format" [] {
    [ "avro" "protobuf" "json" ]
  }

  def "nu-complete kr schema diff output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Compare the texts of two schemas
  export extern "kr schema diff" [
    --include(-I): path       # Directory with the files that a schema file refers to; may be repeated
    --reference: string       # Take an import from the registry instead of a file; may be repeated
    --type: string@"nu-complete kr schema diff format" # Format of schema files [default: detected from name and content]
    --output(-o): string@"nu-complete kr schema diff output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    old: string               # Earlier schema: SUBJECT[@VERSION], an id or a file. Alone, it is compared with the version before it
    new?: string              # Later schema
  ]

  def "nu-complete kr schema check level" [] {
    [ "NONE" "BACKWARD" "BACKWARD_TRANSITIVE" "FORWARD" "FORWARD_TRANSITIVE" "FULL" "FULL_TRANSITIVE" ]
  }

  def "nu-complete kr schema check format" [] {
    [ "avro" "protobuf" "json" ]
  }

  def "nu-complete kr schema check output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Check that a schema is compatible with earlier ones
  export extern "kr schema check" [
    --level: string@"nu-complete kr schema check level" # Compatibility level [default: that of the subject, or BACKWARD with each earlier schema]
    --include(-I): path       # Directory with the files that a schema file refers to; may be repeated
    --reference: string       # Take an import from the registry instead of a file; may be repeated
    --type: string@"nu-complete kr schema check format" # Format of schema files [default: detected from name and content]
    --output(-o): string@"nu-complete kr schema check output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...schemas: string        # A subject, or earlier schemas from the oldest (files, ids or SUBJECT@VERSION); then the new schema. - is standard input
  ]

  def "nu-complete kr schema register format" [] {
    [ "avro" "protobuf" "json" ]
  }

  def "nu-complete kr schema register unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr schema register output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Register a schema as the next version of a subject
  export extern "kr schema register" [
    --include(-I): path       # Directory with the files that a schema file refers to; may be repeated
    --reference: string       # Take an import from the registry instead of a file; may be repeated
    --type: string@"nu-complete kr schema register format" # Format of schema files [default: detected from name and content]
    --normalize               # Let the registry sort the parts of the schema whose order has no meaning
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr schema register unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr schema register output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    subject: string           # Subject, such as orders-value for the values of the topic orders
    file: path                # Schema file: Avro, Protobuf or JSON Schema; - is standard input
  ]

  def "nu-complete kr schema delete unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr schema delete output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Delete subjects or versions
  export extern "kr schema delete" [
    --permanent               # Also remove the schemas, so that records with their ids can no longer be decoded
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr schema delete unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr schema delete output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # SUBJECT for all its versions, or SUBJECT@VERSION
  ]

  # Get and set compatibility levels
  export extern "kr schema compatibility" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr schema compatibility get output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show the level of a subject, or the default of the registry
  export extern "kr schema compatibility get" [
    --output(-o): string@"nu-complete kr schema compatibility get output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    subject?: string          # Subject [default: the default of the registry]
  ]

  def "nu-complete kr schema compatibility set level" [] {
    [ "NONE" "BACKWARD" "BACKWARD_TRANSITIVE" "FORWARD" "FORWARD_TRANSITIVE" "FULL" "FULL_TRANSITIVE" ]
  }

  def "nu-complete kr schema compatibility set unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr schema compatibility set output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Set the level of a subject, or the default of the registry
  export extern "kr schema compatibility set" [
    --default                 # Set the level of all subjects that have none of their own
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr schema compatibility set unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr schema compatibility set output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    subject?: string          # Subject, which need not exist yet
    level: string@"nu-complete kr schema compatibility set level" # Compatibility level
  ]

  def "nu-complete kr schema compatibility unset unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr schema compatibility unset output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Let a subject use the default of the registry again
  export extern "kr schema compatibility unset" [
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr schema compatibility unset unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr schema compatibility unset output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    subject: string           # Subject
  ]

  # See and repair the connectors of Kafka Connect
  export extern "kr connect" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr connect list state" [] {
    [ "running" "failed" "paused" "stopped" "unassigned" "no-tasks" "changing" ]
  }

  def "nu-complete kr connect list output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # List the connectors with their true state
  export extern "kr connect list" [
    --state: string@"nu-complete kr connect list state" # Only connectors in these states
    --output(-o): string@"nu-complete kr connect list output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --where: string           # Only show items that meet a condition on their JSON fields, in the language of `kr consume --where`
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    pattern?: string          # Only connectors with this name, in which * stands for any text
  ]

  def "nu-complete kr connect describe output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show the tasks, topics, config and traces of connectors
  export extern "kr connect describe" [
    --output(-o): string@"nu-complete kr connect describe output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Connectors to show
  ]

  def "nu-complete kr connect restart unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr connect restart output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Restart the failed tasks of connectors
  export extern "kr connect restart" [
    --all                     # Change all connectors that need it
    --all-tasks               # Also restart what has not failed: the connector itself and all its tasks
    --no-wait                 # Do not wait for the result
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr connect restart unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr connect restart output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Connectors to change
  ]

  def "nu-complete kr connect apply unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr connect apply output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Create or update connectors from files
  export extern "kr connect apply" [
    --name: string            # Name of the connector, instead of the one in the file
    --no-wait                 # Do not wait for the result
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr connect apply unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr connect apply output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...files: string          # JSON or properties files of connectors; - is standard input
  ]

  def "nu-complete kr connect pause unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr connect pause output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Pause connectors
  export extern "kr connect pause" [
    --all                     # Change all connectors that need it
    --no-wait                 # Do not wait for the result
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr connect pause unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr connect pause output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Connectors to change
  ]

  def "nu-complete kr connect resume unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr connect resume output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Resume paused or stopped connectors
  export extern "kr connect resume" [
    --all                     # Change all connectors that need it
    --no-wait                 # Do not wait for the result
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr connect resume unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr connect resume output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Connectors to change
  ]

  def "nu-complete kr connect stop unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr connect stop output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Stop connectors, and end their tasks
  export extern "kr connect stop" [
    --all                     # Change all connectors that need it
    --no-wait                 # Do not wait for the result
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr connect stop unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr connect stop output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Connectors to change
  ]

  def "nu-complete kr connect delete unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr connect delete output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Delete connectors
  export extern "kr connect delete" [
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr connect delete unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr connect delete output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Connectors to delete
  ]

  # List and reset the offsets of a connector
  export extern "kr connect offset" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr connect offset list output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # List the offsets of a connector
  export extern "kr connect offset list" [
    --output(-o): string@"nu-complete kr connect offset list output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --where: string           # Only show items that meet a condition on their JSON fields, in the language of `kr consume --where`
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    name: string              # Name of the connector
  ]

  def "nu-complete kr connect offset reset unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr connect offset reset output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Remove all offsets of a stopped connector
  export extern "kr connect offset reset" [
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr connect offset reset unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr connect offset reset output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    name: string              # Name of the connector
  ]

  def "nu-complete kr connect plugins output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # List the plugins that a worker has installed
  export extern "kr connect plugins" [
    --all                     # Also list converters, transformations and predicates
    --output(-o): string@"nu-complete kr connect plugins output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --where: string           # Only show items that meet a condition on their JSON fields, in the language of `kr consume --where`
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr produce partitioner" [] {
    [ "murmur2" "consistent" "fnv1a" "random" ]
  }

  def "nu-complete kr produce ignore" [] {
    [ "partition" "timestamp" "headers" ]
  }

  def "nu-complete kr produce file_key" [] {
    [ "name" "stem" "path" ]
  }

  def "nu-complete kr produce compression" [] {
    [ "none" "gzip" "snappy" "lz4" "zstd" ]
  }

  def "nu-complete kr produce acks" [] {
    [ "all" "1" "0" ]
  }

  def "nu-complete kr produce output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" ]
  }

  def "nu-complete kr produce unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr produce value_type" [] {
    [ "short" "int" "long" "float" "double" ]
  }

  def "nu-complete kr produce key_type" [] {
    [ "short" "int" "long" "float" "double" ]
  }

  def "nu-complete kr produce json_style" [] {
    [ "readable" "standard" ]
  }

  def "nu-complete kr produce schema_id_in" [] {
    [ "prefix" "header" "none" ]
  }

  # Write records to a topic from standard input or files
  export extern "kr produce" [
    --topic(-t): string       # Same as TOPIC
    --key(-k): string         # Key for records without one
    --key-delim(-K): string   # Text between key and value in each line, such as :
    --key-field: string       # Take the key from this field of each JSON value, such as customer.id
    --delim(-D): string       # Text between records [default: \\n]
    --header(-H): string      # Add a header to every record; may be repeated
    --partition(-p): string   # Partition to write to [default: from the input, or selected by the key]
    --partitioner: string@"nu-complete kr produce partitioner" # Hash function that selects the partition of a key [default: murmur2]
    --timestamp(-T): string   # Timestamp of every record: a date, RFC 3339, -1h, or @ and the seconds or milliseconds since 1970 [default: from the input, or now]
    --null(-Z)                # Treat empty keys and values as null; a null value is a tombstone
    --json(-J)                # Read records as JSON objects, as `kr consume -J` prints them; keys and values may also be plain JSON
    --format(-f): string      # Format of the input; --help lists its tokens
    --ignore: string@"nu-complete kr produce ignore" # Ignore these fields of the input
    --binary                  # Write the input byte for byte: keep CR, byte-order marks, UTF-16 and the lines of JSON, and apply no stored schema
    --skip-empty              # Skip empty lines and empty files, instead of writing records with an empty value
    --file-per-record         # Write each file as one record
    --file-key: string@"nu-complete kr produce file_key" # Use the name of each file as the key of its record
    --compression(-z): string@"nu-complete kr produce compression" # Compression codec [default: none]
    --acks: string@"nu-complete kr produce acks" # Replicas that must acknowledge a record [default: all]
    --transactional-id: string # Write all records in one transaction with this transactional id
    --transaction-timeout: string # Time after which the broker aborts the transaction [default: 1m]
    --rate: string            # Maximum rate per second: 100 for records, 1MiB for bytes
    --failed: path            # Save the input that is not written to this new file, to send it again; records of unknown outcome go to FILE.unknown
    --output(-o): string@"nu-complete kr produce output" # Output format of the summary
    --unsafe: string@"nu-complete kr produce unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --encode                  # Encode JSON values with the latest schema of TOPIC-value, and keys with that of TOPIC-key if it exists
    --value-schema: path      # Schema of the values: a file (.avsc, .proto, .json, .desc), an id, or SUBJECT[@VERSION]
    --key-schema: path        # Schema of the keys, in the same forms
    --value-type: string@"nu-complete kr produce value_type" # Treat values as binary numbers, as Java's serializers write them
    --key-type: string@"nu-complete kr produce key_type" # Treat keys as binary numbers
    --value-message: string   # Protobuf message of the values [default: the one that the record names, or the first]
    --key-message: string     # Protobuf message of the keys
    --include(-I): path       # Also search this directory for the imports of a schema file; may be repeated
    --json-style: string@"nu-complete kr produce json_style" # Spelling of values in JSON [default: readable]
    --schema-id-in: string@"nu-complete kr produce schema_id_in" # Place of the schema id in a record [default: prefix, or as in a line of -J]
    -P                        # Produce, as in kcat
    -l                        # Read files line by line, as in kcat
    --sync                    # Keep the order and wait for all acknowledgements, as the console producer can
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    topic?: string            # Topic to write to. With -J, or %t in -f, use - to let each record name its topic
    ...files: path            # Files to read; - is standard input [default: -]
  ]

  def "nu-complete kr consume ack" [] {
    [ "accept" "release" "reject" ]
  }

  def "nu-complete kr consume partitioner" [] {
    [ "murmur2" "consistent" "fnv1a" "random" ]
  }

  def "nu-complete kr consume output" [] {
    [ "value" "wide" "name" "json" "yaml" "csv" "tsv" ]
  }

  def "nu-complete kr consume value_type" [] {
    [ "short" "int" "long" "float" "double" ]
  }

  def "nu-complete kr consume key_type" [] {
    [ "short" "int" "long" "float" "double" ]
  }

  def "nu-complete kr consume json_style" [] {
    [ "readable" "standard" ]
  }

  # Read records from topics
  export extern "kr consume" [
    --topic(-t): string       # Same as TOPIC
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --partition(-p): string   # Only read these partitions, such as 0,2,4-7; may be repeated
    --offset(-o): string      # Position to start at: start, end, an offset, -N for the last N of each partition, a TIME, or FROM:UNTIL
    --until: string           # Position to stop at: an offset or a TIME; the record there is not read [default: the current end]
    --tail: string            # Only print the last N records of all partitions together, by timestamp; with --until, the last N before it
    --latest-per-key          # Only print the newest value of each key; deleted keys are left out, except with -Z
    --limit(-n): string       # Stop after N records
    --per-partition: string   # Stop reading each partition after N records
    --follow(-F)              # Keep running and print new records as they arrive
    --group(-g): string       # Join this consumer group and start at its committed offsets; -o applies only where it has none
    --commit                  # Commit the offsets of the records that were read; with --key or --where, this needs a confirmation
    --yes(-y)                 # Commit the records that --key or --where leaves out without asking
    --instance-id: string     # Join as a static member with this group.instance.id, which keeps its partitions during a short absence
    --share: string           # Join this share group, which gives each record to one of its members
    --ack: string@"nu-complete kr consume ack" # Acknowledgement of printed records in a share group
    --where: string           # Only print records that match, such as `key == "a" && value.amount > 10`
    --key: string             # Only print records with this key
    --partitioner: string@"nu-complete kr consume partitioner" # Only search the partition that this partitioner selects for --key [default: all partitions]
    --format(-f): string      # Format of a record; --help lists its tokens
    --json(-J)                # Print one JSON object per line, as `kr produce -J` reads it
    --output: string@"nu-complete kr consume output" # Output format; also after -o
    --json-values             # In JSON output, embed keys and values that are JSON themselves
    --no-value                # Omit values
    --headers-only            # Omit keys and values
    --truncate: string        # Cut keys and values after this many bytes
    --show-null(-Z)           # Print NULL for missing keys and values
    --uncommitted             # Include records of open and aborted transactions; -J marks them
    --rack: string            # Read from replicas in this rack if possible
    --rate: string            # Maximum rate per second: 100 for records, 1MiB for bytes
    --decode                  # Decode Avro, Protobuf and JSON Schema to JSON, also in a pipe; print Kafka's internal topics in readable form
    --raw                     # Print the stored bytes, also at a terminal
    --value-schema: path      # Schema of the values: a file (.avsc, .proto, .json, .desc), an id, or SUBJECT[@VERSION]
    --key-schema: path        # Schema of the keys, in the same forms
    --value-type: string@"nu-complete kr consume value_type" # Treat values as binary numbers, as Java's serializers write them
    --key-type: string@"nu-complete kr consume key_type" # Treat keys as binary numbers
    --value-message: string   # Protobuf message of the values [default: the one that the record names, or the first]
    --key-message: string     # Protobuf message of the keys
    --include(-I): path       # Also search this directory for the imports of a schema file; may be repeated
    --json-style: string@"nu-complete kr consume json_style" # Spelling of values in JSON [default: readable]
    --from-beginning          # Same as --offset start
    -e                        # Stop at the current end, as in kcat
    -C                        # Consume, as in kcat
    -u                        # Print records as they arrive, as in kcat
    --whitelist: string       # Same as TOPIC with --regex
    --isolation-level: string # Same as the property isolation.level
    --formatter: string       # One of Kafka's own formatters
    --key-deserializer: string # Same as the property key.deserializer
    --value-deserializer: string # Same as the property value.deserializer
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Topics to read; a pattern matches those that exist at the start
  ]

  def "nu-complete kr tail ack" [] {
    [ "accept" "release" "reject" ]
  }

  def "nu-complete kr tail partitioner" [] {
    [ "murmur2" "consistent" "fnv1a" "random" ]
  }

  def "nu-complete kr tail output" [] {
    [ "value" "wide" "name" "json" "yaml" "csv" "tsv" ]
  }

  def "nu-complete kr tail value_type" [] {
    [ "short" "int" "long" "float" "double" ]
  }

  def "nu-complete kr tail key_type" [] {
    [ "short" "int" "long" "float" "double" ]
  }

  def "nu-complete kr tail json_style" [] {
    [ "readable" "standard" ]
  }

  # Print the last records of topics and keep following
  export extern "kr tail" [
    --topic(-t): string       # Same as TOPIC
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --partition(-p): string   # Only read these partitions, such as 0,2,4-7; may be repeated
    --offset(-o): string      # Position to start at: start, end, an offset, -N for the last N of each partition, a TIME, or FROM:UNTIL
    --until: string           # Position to stop at: an offset or a TIME; the record there is not read [default: the current end]
    --tail: string            # Only print the last N records of all partitions together, by timestamp; with --until, the last N before it
    --latest-per-key          # Only print the newest value of each key; deleted keys are left out, except with -Z
    --limit(-n): string       # Stop after N records
    --per-partition: string   # Stop reading each partition after N records
    --follow(-F)              # Keep running and print new records as they arrive
    --group(-g): string       # Join this consumer group and start at its committed offsets; -o applies only where it has none
    --commit                  # Commit the offsets of the records that were read; with --key or --where, this needs a confirmation
    --yes(-y)                 # Commit the records that --key or --where leaves out without asking
    --instance-id: string     # Join as a static member with this group.instance.id, which keeps its partitions during a short absence
    --share: string           # Join this share group, which gives each record to one of its members
    --ack: string@"nu-complete kr tail ack" # Acknowledgement of printed records in a share group
    --where: string           # Only print records that match, such as `key == "a" && value.amount > 10`
    --key: string             # Only print records with this key
    --partitioner: string@"nu-complete kr tail partitioner" # Only search the partition that this partitioner selects for --key [default: all partitions]
    --format(-f): string      # Format of a record; --help lists its tokens
    --json(-J)                # Print one JSON object per line, as `kr produce -J` reads it
    --output: string@"nu-complete kr tail output" # Output format; also after -o
    --json-values             # In JSON output, embed keys and values that are JSON themselves
    --no-value                # Omit values
    --headers-only            # Omit keys and values
    --truncate: string        # Cut keys and values after this many bytes
    --show-null(-Z)           # Print NULL for missing keys and values
    --uncommitted             # Include records of open and aborted transactions; -J marks them
    --rack: string            # Read from replicas in this rack if possible
    --rate: string            # Maximum rate per second: 100 for records, 1MiB for bytes
    --decode                  # Decode Avro, Protobuf and JSON Schema to JSON, also in a pipe; print Kafka's internal topics in readable form
    --raw                     # Print the stored bytes, also at a terminal
    --value-schema: path      # Schema of the values: a file (.avsc, .proto, .json, .desc), an id, or SUBJECT[@VERSION]
    --key-schema: path        # Schema of the keys, in the same forms
    --value-type: string@"nu-complete kr tail value_type" # Treat values as binary numbers, as Java's serializers write them
    --key-type: string@"nu-complete kr tail key_type" # Treat keys as binary numbers
    --value-message: string   # Protobuf message of the values [default: the one that the record names, or the first]
    --key-message: string     # Protobuf message of the keys
    --include(-I): path       # Also search this directory for the imports of a schema file; may be repeated
    --json-style: string@"nu-complete kr tail json_style" # Spelling of values in JSON [default: readable]
    --from-beginning          # Same as --offset start
    -e                        # Stop at the current end, as in kcat
    -C                        # Consume, as in kcat
    -u                        # Print records as they arrive, as in kcat
    --whitelist: string       # Same as TOPIC with --regex
    --isolation-level: string # Same as the property isolation.level
    --formatter: string       # One of Kafka's own formatters
    --key-deserializer: string # Same as the property key.deserializer
    --value-deserializer: string # Same as the property value.deserializer
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Topics to read; a pattern matches those that exist at the start
  ]

  def "nu-complete kr resend unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr resend output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Send dead letters back to their topics, or one record again
  export extern "kr resend" [
    --record: string          # Only send this record; if it is no dead letter, send it to its own topic
    --partition(-p): string   # Only read these partitions, such as 0,2,4-7; may be repeated
    --offset: string          # Position to start at: an offset, -N for the last N of each partition, a TIME, or FROM:UNTIL
    --until: string           # Position to stop at: an offset or a TIME; the record there is not sent [default: the current end]
    --where: string           # Only send records that match, such as `key == "a" && value.amount > 10`
    --limit(-n): string       # Stop after N records
    --to: string              # Send all records to this topic, whatever their headers name
    --skip                    # Mark the records as done without sending them
    --again                   # Include records that an earlier run has sent or skipped
    --unconfirmed             # Only select records that an interrupted run may have sent
    --include-outdated        # Also send records that may replace a newer value, or bring back a deleted key, in a compacted target
    --group(-g): string       # Group that stores the progress
    --rate: string            # Maximum rate per second: 100 for records, 1MiB for bytes
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr resend unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr resend output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    topic: string             # Topic with the dead letters
  ]

  def "nu-complete kr copy compression" [] {
    [ "none" "gzip" "snappy" "lz4" "zstd" ]
  }

  def "nu-complete kr copy unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr copy output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Copy, back up and restore topics with their groups' offsets
  export extern "kr copy" [
    --topic(-t): string       # Same as TOPIC
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --from: string            # Cluster to read: a context, or HOST:PORT of a broker [default: the selected cluster]
    --to: string              # Cluster to write: a context, or HOST:PORT of a broker [default: the selected cluster]
    --from-archive: path      # Read this archive, by default with all its topics; - is standard input
    --to-archive: path        # Write or continue this archive; - is standard output
    --previous: path          # Report gaps since this earlier archive, or `none` [default: with --verify, the newest one of the same series]
    --as: string              # Name of the target topic; {topic} stands for the name of the source
    --replication-factor(-r): string # Replicas per partition of new topics [default: as in the source, at most one per broker]
    --config-entry(-C): string # Give new topics this config instead of the source's; may be repeated
    --append                  # Also copy to topics that have other records
    --compression(-z): string@"nu-complete kr copy compression" # Compress the copies with this codec [default: as in the source]
    --rewrite-keys            # Allow other schema ids in keys, although producers then choose other partitions
    --salvage                 # Restore the intact part of a damaged or incomplete archive
    --exclude: string         # Leave out these topics; * matches any text; may be repeated
    --exclude-config: string  # Neither copy nor compare these configs; * matches any text; may be repeated
    --partition(-p): string   # Only copy these partitions, such as 0,2,4-7; may be repeated
    --offset: string          # Position to start at: an offset, -N for the last N of each partition, a TIME such as -1h, or FROM:UNTIL
    --until: string           # Position to stop at: an offset or a TIME; the record there is not copied [default: the current end]
    --tail: string            # Only copy the last N records of all partitions together, by timestamp
    --where: string           # Only copy records that match, such as `key == "a" && value.amount > 10`
    --group(-g): string       # Only copy the offsets of this group; may be repeated [default: all groups, but none within one cluster]
    --all-groups              # Copy the offsets of all groups, also within one cluster
    --no-groups               # Copy no offsets of groups
    --no-schemas              # Copy no schemas, and leave the schema ids in the records as they are
    --list                    # Check the archive and list its topics, without a cluster
    --verify                  # Compare both sides afterwards, and exit with 3 if something is lost; with --dry-run, only compare
    --strict                  # Also exit with 3 for differences without a loss, as before a cut-over
    --rate: string            # Maximum rate of reading per second: 100 for records, 1MiB for bytes
    --progress-dir: path      # Directory of the cache with which a copy continues quickly [default: ~/.local/state/kr/copies]
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr copy unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr copy output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Topic names; `-` reads them from standard input
  ]

  # Show the partition that a record key belongs to
  export extern "kr key" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr key partition key_type" [] {
    [ "short" "int" "long" "float" "double" ]
  }

  def "nu-complete kr key partition partitioner" [] {
    [ "murmur2" "consistent" "fnv1a" "random" ]
  }

  def "nu-complete kr key partition output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show the partition of record keys
  export extern "kr key partition" [
    --topic(-t): string       # Topic to take the number of partitions from
    --partitions: string      # Number of partitions, instead of --topic
    --key-type: string@"nu-complete kr key partition key_type" # Hash the keys as binary numbers, as Java's serializers write them
    --partitioner: string@"nu-complete kr key partition partitioner" # Partitioner of the producer; a context can store another default [default: murmur2]
    --output(-o): string@"nu-complete kr key partition output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...keys: string           # Keys
  ]

  def "nu-complete kr decode value_type" [] {
    [ "short" "int" "long" "float" "double" ]
  }

  def "nu-complete kr decode key_type" [] {
    [ "short" "int" "long" "float" "double" ]
  }

  def "nu-complete kr decode json_style" [] {
    [ "readable" "standard" ]
  }

  # Print internal topics and log files in readable form
  export extern "kr decode" [
    --partition(-p): string   # Only read these partitions, such as 0,2,4-7; may be repeated
    --offset(-o): string      # Position to start at: start, end, an offset, -N for the last N of each partition, a TIME, or FROM:UNTIL
    --until: string           # Position to stop at: an offset or a TIME; the record there is not read [default: the current end]
    --tail: string            # Only print the last N records of all partitions together, by timestamp
    --limit(-n): string       # Stop after N records
    --follow(-F)              # Keep running and print new records as they arrive
    --json(-J)                # Print one JSON object per line
    --batches                 # Print the batches of a file instead of its records
    --format(-f): string      # Format of a record, as in `kr consume`
    --where: string           # Only print records that match, as in `kr consume`
    --topic: string           # Topic of files that were copied out of their directory
    --value-schema: path      # Schema of the values: a file (.avsc, .proto, .json, .desc), an id, or SUBJECT[@VERSION]
    --key-schema: path        # Schema of the keys, in the same forms
    --value-type: string@"nu-complete kr decode value_type" # Treat values as binary numbers, as Java's serializers write them
    --key-type: string@"nu-complete kr decode key_type" # Treat keys as binary numbers
    --value-message: string   # Protobuf message of the values [default: the one that the record names, or the first]
    --key-message: string     # Protobuf message of the keys
    --include(-I): path       # Also search this directory for the imports of a schema file; may be repeated
    --json-style: string@"nu-complete kr decode json_style" # Spelling of values in JSON [default: readable]
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...sources: string        # __consumer_offsets, __transaction_state, __share_group_state or __cluster_metadata; or files, or the directory of a partition
  ]

  def "nu-complete kr perf only" [] {
    [ "write" "read" ]
  }

  def "nu-complete kr perf compression" [] {
    [ "none" "gzip" "snappy" "lz4" "zstd" ]
  }

  def "nu-complete kr perf acks" [] {
    [ "all" "1" "0" ]
  }

  def "nu-complete kr perf unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr perf output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Measure throughput and latency, or generate test records
  export extern "kr perf" [
    --topic(-t): string       # Use this existing topic, which keeps the records [default: a temporary one]
    --only: string@"nu-complete kr perf only" # Only write, or only read the records that --topic has
    --limit(-n): string       # Stop after N records
    --duration: string        # Stop after this time [default without -n: 10s, or 512 MiB]
    --rate: string            # Write at this rate per second: 100 for records, 1MiB for bytes [default: as fast as possible]
    --size: string            # Size of each value, which consists of random letters [default: 1000]
    --value: string           # Template of the values; --help lists its placeholders
    --key: string             # Template of the keys [default: no keys]
    --compression(-z): string@"nu-complete kr perf compression" # Compression codec [default: none]
    --acks: string@"nu-complete kr perf acks" # Replicas that must acknowledge a record [default: all]
    --partitions(-p): string  # Partitions of the temporary topic [default: one for each broker]
    --replication-factor(-r): string # Replicas of the temporary topic [default: 3, or as many as there are brokers]
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr perf unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr perf output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr tui theme" [] {
    [ "dark" "light" "high-contrast" "deuteranopia" "tritanopia" "mono" ]
  }

  # Open a live view of leaders, ISRs, epochs and consumer lag
  export extern "kr tui" [
    --theme: string@"nu-complete kr tui theme" # Color theme [default: dark or light like the terminal's background, or mono without colors]
    --ascii                   # Use ASCII characters only
    --no-mouse                # Disable mouse support
    --read-only               # Refuse all changes, even if the context allows them
    --no-record               # Do not record this session
    --migration: path         # Show the cluster and the progress of a migration, from the folder of `kr migrate prepare`
    --replay: path            # Replay a recording (.krs); press w in the TUI to see where they are stored
    --at: string              # Start the replay at a time (12:04:22), after the beginning (+1m) or before the end (-10s)
    --speed: string           # Replay speed, as a multiple of the original
    --export: path            # Export the page at that moment to a .svg, .html, .txt, .csv or .json file
    --size: string            # Size of the exported page, such as 120x40 [default: as recorded]
    --press: string           # Keys to press before the export, such as "5 down enter" [default: the recorded page]
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr doctor fail_on" [] {
    [ "alarm" "info" "warning" "error" "blocker" ]
  }

  def "nu-complete kr doctor output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" "prometheus" ]
  }

  # Check the whole cluster for problems, and suggest fixes
  export extern "kr doctor" [
    --fail-on: string@"nu-complete kr doctor fail_on" # Exit with code 3 if a finding or cause has at least this severity; with "alarm", only for an alarm
    --only: string            # Only run these checks
    --all                     # Also show the notes, and every finding of each cause
    --list                    # List the checks without running them
    --output(-o): string@"nu-complete kr doctor output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT, prometheus
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr explain fail_on" [] {
    [ "alarm" ]
  }

  def "nu-complete kr explain output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Explain the problems of one topic, partition, group or broker
  export extern "kr explain" [
    --group(-g): string       # Explain this group, even if a topic has the same name
    --topic(-t): string       # Explain this topic, even if a group has the same name
    --interval: string        # Time between two measurements; must be longer than a group's auto.commit.interval.ms [default: 6s for groups, 2s for replicas]
    --fail-on: string@"nu-complete kr explain fail_on" # Exit with code 3 only for an alarm, and for every alarm
    --output(-o): string@"nu-complete kr explain output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    name?: string             # Partition (orders-0), topic, group, connector or node id [default: the whole cluster]
  ]

  def "nu-complete kr pulse fail_on" [] {
    [ "alarm" ]
  }

  def "nu-complete kr pulse output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" "prometheus" ]
  }

  # Print the key figures of the cluster, or serve them as metrics
  export extern "kr pulse" [
    --listen: string          # Serve /metrics for Prometheus until interrupted; a bare port binds to 127.0.0.1
    --fail-on: string@"nu-complete kr pulse fail_on" # Exit with code 3 only for an alarm, and for every alarm
    --output(-o): string@"nu-complete kr pulse output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT, prometheus
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr watch kinds" [] {
    [ "leader" "isr-" "isr+" "replicas" "fence" "unfence" "broker" "controller" "voters" "topic" "config" "group" "blind" ]
  }

  def "nu-complete kr watch form" [] {
    [ "lines" "jsonl" ]
  }

  # Print cluster events as they happen
  export extern "kr watch" [
    --kind: string@"nu-complete kr watch kinds" # Only these kinds of events, separated by commas
    --topic(-t): string       # Only these topics; `-` reads them from standard input; may be repeated
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --partition(-p): string   # Only events of this partition of the topic
    --broker: string          # Only events about this broker, its leaders and its ISR memberships
    --since-start             # Start with past events, as far back as the metadata log goes
    --poll                    # Poll the cluster instead of following the metadata log
    --all                     # Print every event instead of summarizing similar ones
    --for: string             # Stop after this time, but not before the past events of --since-start are printed
    --limit(-n): string       # Stop after this many events
    --output(-o): string@"nu-complete kr watch form" # Output format
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr wait output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Wait until a condition is true
  export extern "kr wait" [
    --for: string             # Condition to wait for; if repeated, all must be true
    --interval: string        # Time between two checks
    --output(-o): string@"nu-complete kr wait output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  # Show the brokers, controllers and balance of the cluster
  export extern "kr cluster" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr cluster info output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show cluster id, controller, brokers and features
  export extern "kr cluster info" [
    --output(-o): string@"nu-complete kr cluster info output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr cluster id output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Print the cluster id
  export extern "kr cluster id" [
    --output(-o): string@"nu-complete kr cluster id output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr cluster api-versions output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # List the API versions that brokers support
  export extern "kr cluster api-versions" [
    --output(-o): string@"nu-complete kr cluster api-versions output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...nodes: string          # Broker ids [default: all]
  ]

  def "nu-complete kr cluster balance by" [] {
    [ "broker" "rack" ]
  }

  def "nu-complete kr cluster balance output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show how leaders, replicas and bytes are spread over brokers and racks
  export extern "kr cluster balance" [
    --by: string@"nu-complete kr cluster balance by" # Compare brokers or racks
    --output(-o): string@"nu-complete kr cluster balance output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  # List, describe and configure brokers
  export extern "kr broker" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr broker list output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # List brokers, including those that are down
  export extern "kr broker list" [
    --fenced                  # Only show fenced brokers
    --output(-o): string@"nu-complete kr broker list output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --where: string           # Only show items that meet a condition on their JSON fields, in the language of `kr consume --where`
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr broker describe output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show address, version, features, leaders and replicas of a broker
  export extern "kr broker describe" [
    --output(-o): string@"nu-complete kr broker describe output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...brokers: string        # Broker ids: 1, 1-3 or 0,2-4
  ]

  def "nu-complete kr broker can-stop output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Check whether brokers or controllers can be stopped now without an outage
  export extern "kr broker can-stop" [
    --wait: string            # Repeat the check until the answer is yes, at most for this time
    --allow-unavoidable       # Accept outages of partitions and quorums that have no replica to spare even though all are in sync
    --output(-o): string@"nu-complete kr broker can-stop output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...nodes: string          # Ids of the brokers or controllers that would be stopped together
  ]

  def "nu-complete kr broker demote unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr broker demote output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Move the leadership of all partitions off brokers, without copying data
  export extern "kr broker demote" [
    --exclude-topic: string   # Leave out these topics; * matches any text; `-` reads them from standard input
    --exclude-broker: string  # Give these brokers no new replicas or leaderships: 5 or 4,6-8
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr broker demote unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr broker demote output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...brokers: string        # Brokers that should lead nothing: 3, 1-3 or 0,2-4
  ]

  # Get, set and compare broker configs
  export extern "kr broker config" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr broker config get output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show configs and the source of each value
  export extern "kr broker config get" [
    --default                 # Use the cluster-wide defaults instead of one broker
    --all                     # Include defaults and inherited values
    --key(-k): string         # Only show this key, even if it has its default value; may be repeated
    --output(-o): string@"nu-complete kr broker config get output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...brokers: string        # Broker ids: 1, 1-3 or 0,2-4; keys may follow
  ]

  def "nu-complete kr broker config set unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr broker config set output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Set configs while the broker runs: KEY=VALUE..
  export extern "kr broker config set" [
    --file: string            # Read more KEY=VALUE lines from a properties file; `-` is standard input
    --default                 # Use the cluster-wide defaults instead of one broker
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr broker config set unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr broker config set output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...given: string          # Broker id (not with --default), then KEY=VALUE pairs
  ]

  def "nu-complete kr broker config unset unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr broker config unset output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Remove overrides, so that the default applies again
  export extern "kr broker config unset" [
    --default                 # Use the cluster-wide defaults instead of one broker
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr broker config unset unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr broker config unset output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...given: string          # Broker id (not with --default), then keys
  ]

  def "nu-complete kr broker config append unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr broker config append output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Add items to list configs: KEY=ITEM,..
  export extern "kr broker config append" [
    --file: string            # Read more KEY=VALUE lines from a properties file; `-` is standard input
    --default                 # Use the cluster-wide defaults instead of one broker
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr broker config append unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr broker config append output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...given: string          # Broker id (not with --default), then KEY=VALUE pairs
  ]

  def "nu-complete kr broker config subtract unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr broker config subtract output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Remove items from list configs: KEY=ITEM,..
  export extern "kr broker config subtract" [
    --file: string            # Read more KEY=VALUE lines from a properties file; `-` is standard input
    --default                 # Use the cluster-wide defaults instead of one broker
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr broker config subtract unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr broker config subtract output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...given: string          # Broker id (not with --default), then KEY=VALUE pairs
  ]

  def "nu-complete kr broker config diff output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show configs that differ between brokers; exit code 3 if any do
  export extern "kr broker config diff" [
    --all                     # Include configs that always differ: ids, addresses, directories, racks
    --output(-o): string@"nu-complete kr broker config diff output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...brokers: string        # Broker ids: 1, 1-3 or 0,2-4 [default: all]
  ]

  # Get and set log levels of a broker
  export extern "kr broker logger" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr broker logger list output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show the log level of each logger
  export extern "kr broker logger list" [
    --output(-o): string@"nu-complete kr broker logger list output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --where: string           # Only show items that meet a condition on their JSON fields, in the language of `kr consume --where`
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    broker: string            # Broker id
    ...loggers: string        # Only show this logger; may be repeated
  ]

  def "nu-complete kr broker logger set unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr broker logger set output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Set log levels: LOGGER=LEVEL..
  export extern "kr broker logger set" [
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr broker logger set unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr broker logger set output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    broker: string            # Broker id
    ...levels: string         # Loggers with their new level: FATAL, ERROR, WARN, INFO, DEBUG or TRACE
  ]

  def "nu-complete kr broker logger reset unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr broker logger reset output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Reset loggers to the level of the root logger
  export extern "kr broker logger reset" [
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr broker logger reset unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr broker logger reset output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    broker: string            # Broker id
    ...loggers: string        # Loggers
  ]

  def "nu-complete kr broker unregister unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr broker unregister output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Remove the registration of a broker that will not return
  export extern "kr broker unregister" [
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr broker unregister unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr broker unregister output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    broker: string            # Broker id
  ]

  # List controllers and unregister lost ones
  export extern "kr controller" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr controller list output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # List controllers, including registered ones that are gone
  export extern "kr controller list" [
    --output(-o): string@"nu-complete kr controller list output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --where: string           # Only show items that meet a condition on their JSON fields, in the language of `kr consume --where`
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr controller unregister unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr controller unregister output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Remove the registration of a controller that will not return (Kafka 4.4)
  export extern "kr controller unregister" [
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr controller unregister unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr controller unregister output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    controller: string        # Controller id
  ]

  # Show the metadata quorum, add and remove voters
  export extern "kr quorum" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr quorum status output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show the active controller, voters and observers with their lag
  export extern "kr quorum status" [
    --output(-o): string@"nu-complete kr quorum status output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr quorum add unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr quorum add output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Promote an observer controller to voter
  export extern "kr quorum add" [
    --directory-id: string    # Id of its metadata directory [default: the one that it replicates into]
    --endpoint: string        # Listener as NAME://HOST:PORT; may be repeated [default: as registered]
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr quorum add unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr quorum add output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    controller: string        # Controller id; the controller must be running
  ]

  def "nu-complete kr quorum remove unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr quorum remove output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Remove a voter from the quorum
  export extern "kr quorum remove" [
    --unregister              # Also remove its registration as a controller (Kafka 4.4)
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr quorum remove unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr quorum remove output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    controller: string        # Id of the voter
  ]

  # Move partitions between brokers
  export extern "kr reassign" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  # Create a plan to move replicas; changes nothing
  export extern "kr reassign plan" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr reassign plan drain by" [] {
    [ "count" "bytes" ]
  }

  def "nu-complete kr reassign plan drain output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Move all replicas off brokers
  export extern "kr reassign plan drain" [
    --topic(-t): string       # Only these topics; `-` reads them from standard input; may be repeated
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --to: string              # Brokers that may receive replicas [default: all]
    --exclude-topic: string   # Leave out these topics; * matches any text; `-` reads them from standard input
    --exclude-broker: string  # Give these brokers no new replicas or leaderships: 5 or 4,6-8
    --by: string@"nu-complete kr reassign plan drain by" # Balance the number of replicas, or their bytes
    --max-move: string        # Limit the amount of data to move
    --throttle: string        # Throttle to use for the time estimate
    --out: string             # Write the plan to this file for `kr reassign run`; `-` is standard output
    --output(-o): string@"nu-complete kr reassign plan drain output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...brokers: string        # Brokers to empty: 3, 1-3 or 0,2-4
  ]

  def "nu-complete kr reassign plan add by" [] {
    [ "count" "bytes" ]
  }

  def "nu-complete kr reassign plan add output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Move a fair share of replicas to new brokers
  export extern "kr reassign plan add" [
    --topic(-t): string       # Only these topics; `-` reads them from standard input; may be repeated
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --to: string              # Brokers that may receive replicas [default: all]
    --exclude-topic: string   # Leave out these topics; * matches any text; `-` reads them from standard input
    --exclude-broker: string  # Give these brokers no new replicas or leaderships: 5 or 4,6-8
    --by: string@"nu-complete kr reassign plan add by" # Balance the number of replicas, or their bytes
    --max-move: string        # Limit the amount of data to move
    --throttle: string        # Throttle to use for the time estimate
    --out: string             # Write the plan to this file for `kr reassign run`; `-` is standard output
    --output(-o): string@"nu-complete kr reassign plan add output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...brokers: string        # New brokers: 4, 4-6 or 4,6-8
  ]

  def "nu-complete kr reassign plan rebalance by" [] {
    [ "count" "bytes" ]
  }

  def "nu-complete kr reassign plan rebalance output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Balance replicas across brokers
  export extern "kr reassign plan rebalance" [
    --topic(-t): string       # Only these topics; `-` reads them from standard input; may be repeated
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --to: string              # Brokers that may receive replicas [default: all]
    --exclude-topic: string   # Leave out these topics; * matches any text; `-` reads them from standard input
    --exclude-broker: string  # Give these brokers no new replicas or leaderships: 5 or 4,6-8
    --by: string@"nu-complete kr reassign plan rebalance by" # Balance the number of replicas, or their bytes
    --max-move: string        # Limit the amount of data to move
    --throttle: string        # Throttle to use for the time estimate
    --out: string             # Write the plan to this file for `kr reassign run`; `-` is standard output
    --output(-o): string@"nu-complete kr reassign plan rebalance output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr reassign plan set-rf by" [] {
    [ "count" "bytes" ]
  }

  def "nu-complete kr reassign plan set-rf output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Change the replication factor
  export extern "kr reassign plan set-rf" [
    --topic(-t): string       # Only these topics; `-` reads them from standard input; may be repeated
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --to: string              # Brokers that may receive replicas [default: all]
    --exclude-topic: string   # Leave out these topics; * matches any text; `-` reads them from standard input
    --exclude-broker: string  # Give these brokers no new replicas or leaderships: 5 or 4,6-8
    --by: string@"nu-complete kr reassign plan set-rf by" # Balance the number of replicas, or their bytes
    --max-move: string        # Limit the amount of data to move
    --throttle: string        # Throttle to use for the time estimate
    --out: string             # Write the plan to this file for `kr reassign run`; `-` is standard output
    --output(-o): string@"nu-complete kr reassign plan set-rf output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    factor: string            # New number of replicas per partition
  ]

  def "nu-complete kr reassign plan racks by" [] {
    [ "count" "bytes" ]
  }

  def "nu-complete kr reassign plan racks output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Spread the replicas of each partition over racks
  export extern "kr reassign plan racks" [
    --topic(-t): string       # Only these topics; `-` reads them from standard input; may be repeated
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --to: string              # Brokers that may receive replicas [default: all]
    --exclude-topic: string   # Leave out these topics; * matches any text; `-` reads them from standard input
    --exclude-broker: string  # Give these brokers no new replicas or leaderships: 5 or 4,6-8
    --by: string@"nu-complete kr reassign plan racks by" # Balance the number of replicas, or their bytes
    --max-move: string        # Limit the amount of data to move
    --throttle: string        # Throttle to use for the time estimate
    --out: string             # Write the plan to this file for `kr reassign run`; `-` is standard output
    --output(-o): string@"nu-complete kr reassign plan racks output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr reassign plan leaders by" [] {
    [ "count" "bytes" ]
  }

  def "nu-complete kr reassign plan leaders output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Balance preferred leaders; moves no data
  export extern "kr reassign plan leaders" [
    --topic(-t): string       # Only these topics; `-` reads them from standard input; may be repeated
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --to: string              # Brokers that may receive replicas [default: all]
    --exclude-topic: string   # Leave out these topics; * matches any text; `-` reads them from standard input
    --exclude-broker: string  # Give these brokers no new replicas or leaderships: 5 or 4,6-8
    --by: string@"nu-complete kr reassign plan leaders by" # Balance the number of replicas, or their bytes
    --max-move: string        # Limit the amount of data to move
    --throttle: string        # Throttle to use for the time estimate
    --out: string             # Write the plan to this file for `kr reassign run`; `-` is standard output
    --output(-o): string@"nu-complete kr reassign plan leaders output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr reassign show output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show the changes and the progress of a plan
  export extern "kr reassign show" [
    --output(-o): string@"nu-complete kr reassign show output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    file: string              # Plan file; `-` reads standard input
  ]

  def "nu-complete kr reassign run unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr reassign run output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Execute a plan
  export extern "kr reassign run" [
    --throttle: string        # Limit replication to this rate per broker, such as 50MiB/s
    --directory-throttle: string # Limit copies between log directories to this rate per broker
    --wave: string            # Number of partitions to move at the same time [default: all]
    --pause-on-urp            # Pause between waves while other partitions are under-replicated
    --no-wait                 # Exit once the reassignment has started, and elect no leaders; not possible with throttles or --wave
    --interval: string        # Time between two checks
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr reassign run unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr reassign run output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...file: string           # Plan of `kr reassign plan` or `kafka-reassign-partitions`, or assignments such as orders-0=2,3,1; `-` reads standard input
  ]

  def "nu-complete kr reassign status output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show running reassignments
  export extern "kr reassign status" [
    --output(-o): string@"nu-complete kr reassign status output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr reassign cancel unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr reassign cancel output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Cancel reassignments; partitions return to their previous replicas
  export extern "kr reassign cancel" [
    --all                     # Cancel all running reassignments
    --stalled                 # Cancel those that wait for a broker that is down
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr reassign cancel unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr reassign cancel output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...file: string           # Cancel the reassignments of this plan, given as for `kr reassign run`; `-` reads it from standard input
  ]

  # List and remove replication throttles
  export extern "kr throttle" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr throttle list output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # List replication throttles
  export extern "kr throttle list" [
    --stale                   # Only show the throttles that `kr throttle clear --stale` ends
    --output(-o): string@"nu-complete kr throttle list output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --where: string           # Only show items that meet a condition on their JSON fields, in the language of `kr consume --where`
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr throttle clear unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr throttle clear output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Remove replication throttles
  export extern "kr throttle clear" [
    --stale                   # Only remove throttles that no reassignment uses, and keep or restore those from before a run
    --all                     # Remove all throttles, even those that a reassignment uses
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr throttle clear unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr throttle clear output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  # List log directories and move replicas between them
  export extern "kr logdir" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr logdir list by" [] {
    [ "dir" "broker" "topic" ]
  }

  def "nu-complete kr logdir list output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # List log directories with their size, or sum them up by broker or topic
  export extern "kr logdir list" [
    --broker: string          # Only show these brokers: 1, 1-3 or 0,2-4
    --by: string@"nu-complete kr logdir list by" # Sum up by directory, broker or topic
    --output(-o): string@"nu-complete kr logdir list output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --where: string           # Only show items that meet a condition on their JSON fields, in the language of `kr consume --where`
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr logdir describe output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show the replicas in log directories
  export extern "kr logdir describe" [
    --topic(-t): string       # Only these topics; `-` reads them from standard input; may be repeated
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --output(-o): string@"nu-complete kr logdir describe output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --where: string           # Only show items that meet a condition on their JSON fields, in the language of `kr consume --where`
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...brokers: string        # Only show these brokers: 1, 1-3 or 0,2-4
  ]

  def "nu-complete kr logdir move unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr logdir move output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Move replicas to another log directory of the same broker
  export extern "kr logdir move" [
    --drain: string           # Move all replicas out of this directory, into the others of its broker
    --rebalance: string       # Balance the bytes in the directories of this broker
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr logdir move unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr logdir move output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...moves: string          # Replica and its new directory: TOPIC-PARTITION@BROKER:/DIR
  ]

  # List transactions, find and abort hanging ones
  export extern "kr txn" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr txn list output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # List transactional ids with their states
  export extern "kr txn list" [
    --state: string           # Only show transactions in this state: Empty, Ongoing, PrepareCommit, PrepareAbort, CompleteCommit, CompleteAbort, Dead
    --producer-id: string     # Only show transactions of this producer id; may be repeated
    --older-than: string      # Only show transactions that run longer than this (Kafka 3.8 and newer)
    --id-pattern: string      # Only show transactional ids that match this regular expression as a whole
    --output(-o): string@"nu-complete kr txn list output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --where: string           # Only show items that meet a condition on their JSON fields, in the language of `kr consume --where`
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr txn describe output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show the state of transactions
  export extern "kr txn describe" [
    --output(-o): string@"nu-complete kr txn describe output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...ids: string            # Transactional ids
  ]

  def "nu-complete kr txn hung unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr txn hung output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Find hanging transactions, which no coordinator will end
  export extern "kr txn hung" [
    --topic(-t): string       # Only these topics; `-` reads them from standard input; may be repeated
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --older-than: string      # Ignore transactions with writes within this time; use transaction.max.timeout.ms of the brokers
    --abort                   # Abort the hanging transactions
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr txn hung unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr txn hung output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr txn abort unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr txn abort output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Abort a hanging transaction in one partition, without its coordinator
  export extern "kr txn abort" [
    --start-offset: string    # First offset of the transaction, see `kr topic producers`
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr txn abort unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr txn abort output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    partition: string         # Partition, as TOPIC-PARTITION
  ]

  def "nu-complete kr txn terminate unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr txn terminate output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Abort the open transaction of a transactional id and fence its producer
  export extern "kr txn terminate" [
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr txn terminate unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr txn terminate output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    id: string                # Transactional id, see `kr txn list`
  ]

  # List, upgrade and downgrade features such as metadata.version
  export extern "kr feature" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr feature list output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # List features with their current and supported levels
  export extern "kr feature list" [
    --node: string            # Show the levels that this broker supports, instead of those that all nodes support
    --output(-o): string@"nu-complete kr feature list output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --where: string           # Only show items that meet a condition on their JSON fields, in the language of `kr consume --where`
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr feature upgrade unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr feature upgrade output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Raise feature levels to those of a release, or one by one
  export extern "kr feature upgrade" [
    --release: string         # Use the levels of this release, such as 4.1
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr feature upgrade unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr feature upgrade output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...features: string       # Features with their new level; 0 disables a feature
  ]

  def "nu-complete kr feature downgrade unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr feature downgrade output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Lower feature levels
  export extern "kr feature downgrade" [
    --release: string         # Use the levels of this release, such as 4.1
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr feature downgrade unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr feature downgrade output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...features: string       # Features with their new level; 0 disables a feature
  ]

  def "nu-complete kr feature mapping output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show the feature levels of a release
  export extern "kr feature mapping" [
    --output(-o): string@"nu-complete kr feature mapping output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    release: string           # Release such as 4.1 or 3.9.2, or a metadata.version such as 4.0-IV1
  ]

  def "nu-complete kr feature deps output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show what a feature level depends on
  export extern "kr feature deps" [
    --output(-o): string@"nu-complete kr feature deps output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...features: string       # Features and levels
  ]

  def "nu-complete kr feature check output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Check whether all nodes support a release; exit code 3 if not
  export extern "kr feature check" [
    --to: string              # Release such as 4.1, or a metadata.version such as 4.0-IV1
    --output(-o): string@"nu-complete kr feature check output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  # Manage subscriptions to client metrics
  export extern "kr client-metrics" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr client-metrics list output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # List subscriptions
  export extern "kr client-metrics list" [
    --output(-o): string@"nu-complete kr client-metrics list output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --where: string           # Only show items that meet a condition on their JSON fields, in the language of `kr consume --where`
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr client-metrics describe output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show metrics, interval and client selection of subscriptions
  export extern "kr client-metrics describe" [
    --output(-o): string@"nu-complete kr client-metrics describe output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Names of the subscriptions [default: all]
  ]

  def "nu-complete kr client-metrics set unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr client-metrics set output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Create or change a subscription
  export extern "kr client-metrics set" [
    --metrics: string         # Metric name prefixes, separated by commas; `*` is every metric
    --interval: string        # Interval between pushes of a client, from 100ms to 1h
    --match: string           # Only clients that match NAME=REGEX; may be repeated, and all must match
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr client-metrics set unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr client-metrics set output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    name: string              # Name of the subscription
  ]

  def "nu-complete kr client-metrics delete unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr client-metrics delete output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Delete subscriptions
  export extern "kr client-metrics delete" [
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr client-metrics delete unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr client-metrics delete output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Names of the subscriptions
  ]

  # Guide a migration from ZooKeeper to KRaft
  export extern "kr migrate" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr migrate dry-run output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Check whether the cluster can migrate, and what to fix first
  export extern "kr migrate dry-run" [
    --zookeeper: string       # Running ensemble, as in zookeeper.connect: HOST:PORT,HOST:PORT/CHROOT. kr never writes to it
    --zk-config: path         # Use zookeeper.connect and zookeeper.ssl.* of this broker's server.properties
    --zk-jaas: path           # Use the Client section of this broker's JAAS file: a password or Kerberos
    --zk-auth: string         # Authenticate with a scheme: digest:REFERENCE, where env:NAME or file:PATH holds user:password
    --zk-tls-ca: path         # Certificate authorities of the servers; enables TLS
    --zk-tls-cert: path       # Client certificate, if it is not in the key file
    --zk-tls-key: path        # Client key: PEM, PKCS12 or JKS
    --zk-in-flight: string    # Maximum number of concurrent requests
    --zk-data: path           # Data directory of a ZooKeeper server or a copy of it, and its log directory if that is separate. Of several servers, the newest data is used and compared with the others
    --zk-dump: path           # JSON document of `kr migrate export`, or any {path: {data, stat, acl}}
    --chroot: string          # Chroot of the cluster in these files: the path after the hosts in zookeeper.connect
    --metadata-version: string # Release or metadata.version to format the controllers with, such as 3.9 or 3.9-IV0
    --password-encoder-secret: string # Reference to the controllers' password.encoder.secret, env:NAME or file:PATH; without it, passwords stay encrypted
    --properties: string      # server.properties of brokers and planned controllers or their directories, env or Compose files with their KAFKA_* variables, or patterns such as 'nodes/*'
    --jaas: string            # JAAS file of the brokers, or ID=FILE for that of one broker; may be repeated [default: the file of --zk-jaas]
    --metadata-dir: path      # __cluster_metadata-0 directory of a controller, or a snapshot file
    --controllers: string     # Controllers as HOST:PORT, separated by commas; the metadata log is read from them unless --metadata-dir is given
    --controller-config: path # Client properties for the controller listener, or the server.properties of a controller [default: --command-config]
    --fs: path                # Log directories of a broker or controller on this machine
    --zk-servers: string      # ZooKeeper servers to ask for their health, as HOST:PORT, separated by commas
    --logs: string            # server.log and kafka-request.log files of nodes
    --scan: string            # Scripts, runbooks, alert rules and dashboards to search for uses of ZooKeeper
    --certificates: string    # PEM certificates of planned controllers
    --release: string         # Kafka release that all nodes run, such as 3.9.2 or 3.9
    --installed: string       # Fresh copy of the file on a node's machine, to compare the values that brokers hide; may be repeated
    --waivers: path           # TOML file with accepted findings; see `kr migrate check --help`
    --sample                  # Use a built-in sample cluster in place of your own
    --out: path               # Write the records to a file that kafka-metadata-shell can read
    --report: string          # Also write the report of `kr migrate check`: FILE.md as Markdown, FILE.xml for JUnit
    --output(-o): string@"nu-complete kr migrate dry-run output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    folder?: path             # Folder of `kr migrate prepare`, in place of the inputs; options override it
    ...more_files: string     # Further files of nodes, if DIR is such a file
  ]

  def "nu-complete kr migrate prepare output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Store the inputs in a folder, and write the files, the scripts and the brief
  export extern "kr migrate prepare" [
    --zookeeper: string       # Running ensemble, as in zookeeper.connect: HOST:PORT,HOST:PORT/CHROOT. kr never writes to it
    --zk-config: path         # Use zookeeper.connect and zookeeper.ssl.* of this broker's server.properties
    --zk-jaas: path           # Use the Client section of this broker's JAAS file: a password or Kerberos
    --zk-auth: string         # Authenticate with a scheme: digest:REFERENCE, where env:NAME or file:PATH holds user:password
    --zk-tls-ca: path         # Certificate authorities of the servers; enables TLS
    --zk-tls-cert: path       # Client certificate, if it is not in the key file
    --zk-tls-key: path        # Client key: PEM, PKCS12 or JKS
    --zk-in-flight: string    # Maximum number of concurrent requests
    --zk-data: path           # Data directory of a ZooKeeper server or a copy of it, and its log directory if that is separate. Of several servers, the newest data is used and compared with the others
    --zk-dump: path           # JSON document of `kr migrate export`, or any {path: {data, stat, acl}}
    --chroot: string          # Chroot of the cluster in these files: the path after the hosts in zookeeper.connect
    --metadata-version: string # Release or metadata.version to format the controllers with, such as 3.9 or 3.9-IV0
    --password-encoder-secret: string # Reference to the controllers' password.encoder.secret, env:NAME or file:PATH; without it, passwords stay encrypted
    --properties: string      # server.properties of brokers and planned controllers or their directories, env or Compose files with their KAFKA_* variables, or patterns such as 'nodes/*'
    --jaas: string            # JAAS file of the brokers, or ID=FILE for that of one broker; may be repeated [default: the file of --zk-jaas]
    --metadata-dir: path      # __cluster_metadata-0 directory of a controller, or a snapshot file
    --controllers: string     # Controllers as HOST:PORT, separated by commas; the metadata log is read from them unless --metadata-dir is given
    --fs: path                # Log directories of a broker or controller on this machine
    --zk-servers: string      # ZooKeeper servers to ask for their health, as HOST:PORT, separated by commas
    --logs: string            # server.log and kafka-request.log files of nodes
    --scan: string            # Scripts, runbooks, alert rules and dashboards to search for uses of ZooKeeper
    --certificates: string    # PEM certificates of planned controllers
    --release: string         # Kafka release that all nodes run, such as 3.9.2 or 3.9
    --installed: string       # Fresh copy of the file on a node's machine, to compare the values that brokers hide; may be repeated
    --waivers: path           # TOML file with accepted findings; see `kr migrate check --help`
    --sample                  # Copy a built-in sample cluster to DIR/sample, and use it in place of your own
    --voters: string          # Controllers as ID@HOST:PORT, separated by commas [default: a proposal]
    --controller-dir: string  # Directory of the controllers' metadata log; {id} is replaced by the node id [default: next to the broker's]
    --ssh-user: string        # User for ssh [default: as in your ssh configuration]
    --service-user: string    # User that runs Kafka [default: that of each service; kafka in the example services]
    --kafka-home: string      # Installation of Kafka, with its scripts in bin [default: /opt/kafka]
    --broker-file: string     # Settings file of a broker, needed if its service names none; {id} is replaced by the node id [default: /etc/kafka/server.properties]
    --controller-file: string # Settings file of a controller [default: controller.properties in /etc/kafka, or beside --broker-file]
    --broker-service: string  # Systemd service of a broker; {id} is replaced by the node id [default: kafka]
    --controller-service: string # Systemd service of a controller [default: kafka-controller]
    --controller-config: path # Client properties for the controller listener, or the server.properties of a controller [default: --command-config]
    --output(-o): string@"nu-complete kr migrate prepare output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    folder?: path             # Folder to create or update [default with --sample: sample-migration]
  ]

  def "nu-complete kr migrate plan output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Print the steps of the migration for this cluster, in order
  export extern "kr migrate plan" [
    --zookeeper: string       # Running ensemble, as in zookeeper.connect: HOST:PORT,HOST:PORT/CHROOT. kr never writes to it
    --zk-config: path         # Use zookeeper.connect and zookeeper.ssl.* of this broker's server.properties
    --zk-jaas: path           # Use the Client section of this broker's JAAS file: a password or Kerberos
    --zk-auth: string         # Authenticate with a scheme: digest:REFERENCE, where env:NAME or file:PATH holds user:password
    --zk-tls-ca: path         # Certificate authorities of the servers; enables TLS
    --zk-tls-cert: path       # Client certificate, if it is not in the key file
    --zk-tls-key: path        # Client key: PEM, PKCS12 or JKS
    --zk-in-flight: string    # Maximum number of concurrent requests
    --zk-data: path           # Data directory of a ZooKeeper server or a copy of it, and its log directory if that is separate. Of several servers, the newest data is used and compared with the others
    --zk-dump: path           # JSON document of `kr migrate export`, or any {path: {data, stat, acl}}
    --chroot: string          # Chroot of the cluster in these files: the path after the hosts in zookeeper.connect
    --metadata-version: string # Release or metadata.version to format the controllers with, such as 3.9 or 3.9-IV0
    --password-encoder-secret: string # Reference to the controllers' password.encoder.secret, env:NAME or file:PATH; without it, passwords stay encrypted
    --properties: string      # server.properties of brokers and planned controllers or their directories, env or Compose files with their KAFKA_* variables, or patterns such as 'nodes/*'
    --jaas: string            # JAAS file of the brokers, or ID=FILE for that of one broker; may be repeated [default: the file of --zk-jaas]
    --metadata-dir: path      # __cluster_metadata-0 directory of a controller, or a snapshot file
    --controllers: string     # Controllers as HOST:PORT, separated by commas; the metadata log is read from them unless --metadata-dir is given
    --fs: path                # Log directories of a broker or controller on this machine
    --zk-servers: string      # ZooKeeper servers to ask for their health, as HOST:PORT, separated by commas
    --logs: string            # server.log and kafka-request.log files of nodes
    --scan: string            # Scripts, runbooks, alert rules and dashboards to search for uses of ZooKeeper
    --certificates: string    # PEM certificates of planned controllers
    --release: string         # Kafka release that all nodes run, such as 3.9.2 or 3.9
    --installed: string       # Fresh copy of the file on a node's machine, to compare the values that brokers hide; may be repeated
    --waivers: path           # TOML file with accepted findings; see `kr migrate check --help`
    --voters: string          # Controllers as ID@HOST:PORT, separated by commas [default: a proposal]
    --controller-dir: string  # Directory of the controllers' metadata log; {id} is replaced by the node id [default: next to the broker's]
    --report: string          # Also write the runbook to a file: FILE.md as Markdown with all file changes, FILE.sh as a script, FILE.yml as a playbook for Ansible
    --controller-config: path # Client properties for the controller listener, or the server.properties of a controller [default: --command-config]
    --files: string           # Directory that `kr migrate config --out` wrote
    --output(-o): string@"nu-complete kr migrate plan output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    folder?: path             # Folder of `kr migrate prepare`, in place of the inputs; options override it
  ]

  def "nu-complete kr migrate status output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show the current phase, the next step and any problems
  export extern "kr migrate status" [
    --wait: string            # Wait until the migration reaches this phase, given by letter or name; an alarm ends the wait
    --interval: string        # Time between two checks
    --zookeeper: string       # Running ensemble, as in zookeeper.connect: HOST:PORT,HOST:PORT/CHROOT. kr never writes to it
    --zk-config: path         # Use zookeeper.connect and zookeeper.ssl.* of this broker's server.properties
    --zk-jaas: path           # Use the Client section of this broker's JAAS file: a password or Kerberos
    --zk-auth: string         # Authenticate with a scheme: digest:REFERENCE, where env:NAME or file:PATH holds user:password
    --zk-tls-ca: path         # Certificate authorities of the servers; enables TLS
    --zk-tls-cert: path       # Client certificate, if it is not in the key file
    --zk-tls-key: path        # Client key: PEM, PKCS12 or JKS
    --zk-in-flight: string    # Maximum number of concurrent requests
    --zk-data: path           # Data directory of a ZooKeeper server or a copy of it, and its log directory if that is separate. Of several servers, the newest data is used and compared with the others
    --zk-dump: path           # JSON document of `kr migrate export`, or any {path: {data, stat, acl}}
    --chroot: string          # Chroot of the cluster in these files: the path after the hosts in zookeeper.connect
    --metadata-version: string # Release or metadata.version to format the controllers with, such as 3.9 or 3.9-IV0
    --password-encoder-secret: string # Reference to the controllers' password.encoder.secret, env:NAME or file:PATH; without it, passwords stay encrypted
    --properties: string      # server.properties of brokers and planned controllers or their directories, env or Compose files with their KAFKA_* variables, or patterns such as 'nodes/*'
    --jaas: string            # JAAS file of the brokers, or ID=FILE for that of one broker; may be repeated [default: the file of --zk-jaas]
    --metadata-dir: path      # __cluster_metadata-0 directory of a controller, or a snapshot file
    --controllers: string     # Controllers as HOST:PORT, separated by commas; the metadata log is read from them unless --metadata-dir is given
    --controller-config: path # Client properties for the controller listener, or the server.properties of a controller [default: --command-config]
    --fs: path                # Log directories of a broker or controller on this machine
    --zk-servers: string      # ZooKeeper servers to ask for their health, as HOST:PORT, separated by commas
    --logs: string            # server.log and kafka-request.log files of nodes
    --scan: string            # Scripts, runbooks, alert rules and dashboards to search for uses of ZooKeeper
    --certificates: string    # PEM certificates of planned controllers
    --release: string         # Kafka release that all nodes run, such as 3.9.2 or 3.9
    --installed: string       # Fresh copy of the file on a node's machine, to compare the values that brokers hide; may be repeated
    --waivers: path           # TOML file with accepted findings; see `kr migrate check --help`
    --output(-o): string@"nu-complete kr migrate status output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    folder?: path             # Folder of `kr migrate prepare`, in place of the inputs; options override it
  ]

  def "nu-complete kr migrate post output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # List the cleanup after the migration
  export extern "kr migrate post" [
    --zookeeper: string       # Running ensemble, as in zookeeper.connect: HOST:PORT,HOST:PORT/CHROOT. kr never writes to it
    --zk-config: path         # Use zookeeper.connect and zookeeper.ssl.* of this broker's server.properties
    --zk-jaas: path           # Use the Client section of this broker's JAAS file: a password or Kerberos
    --zk-auth: string         # Authenticate with a scheme: digest:REFERENCE, where env:NAME or file:PATH holds user:password
    --zk-tls-ca: path         # Certificate authorities of the servers; enables TLS
    --zk-tls-cert: path       # Client certificate, if it is not in the key file
    --zk-tls-key: path        # Client key: PEM, PKCS12 or JKS
    --zk-in-flight: string    # Maximum number of concurrent requests
    --zk-data: path           # Data directory of a ZooKeeper server or a copy of it, and its log directory if that is separate. Of several servers, the newest data is used and compared with the others
    --zk-dump: path           # JSON document of `kr migrate export`, or any {path: {data, stat, acl}}
    --chroot: string          # Chroot of the cluster in these files: the path after the hosts in zookeeper.connect
    --properties: string      # server.properties of brokers and planned controllers or their directories, env or Compose files with their KAFKA_* variables, or patterns such as 'nodes/*'
    --metadata-dir: path      # __cluster_metadata-0 directory of a controller, or a snapshot file
    --controllers: string     # Controllers as HOST:PORT, separated by commas; the metadata log is read from them unless --metadata-dir is given
    --controller-config: path # Client properties for the controller listener, or the server.properties of a controller [default: --command-config]
    --fs: path                # Log directories of a broker or controller on this machine
    --zk-servers: string      # ZooKeeper servers to ask for their health, as HOST:PORT, separated by commas
    --logs: string            # server.log and kafka-request.log files of nodes
    --scan: string            # Scripts, runbooks, alert rules and dashboards to search for uses of ZooKeeper
    --certificates: string    # PEM certificates of planned controllers
    --release: string         # Kafka release that all nodes run, such as 3.9.2 or 3.9
    --jaas: string            # JAAS file of the brokers, or ID=FILE for that of one broker; may be repeated [default: the file of --zk-jaas]
    --output(-o): string@"nu-complete kr migrate post output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    folder?: path             # Folder of `kr migrate prepare`, in place of the inputs; options override it
  ]

  def "nu-complete kr migrate rehearse output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Try the migration on this machine, without data
  export extern "kr migrate rehearse" [
    --zookeeper: string       # Running ensemble, as in zookeeper.connect: HOST:PORT,HOST:PORT/CHROOT. kr never writes to it
    --zk-config: path         # Use zookeeper.connect and zookeeper.ssl.* of this broker's server.properties
    --zk-jaas: path           # Use the Client section of this broker's JAAS file: a password or Kerberos
    --zk-auth: string         # Authenticate with a scheme: digest:REFERENCE, where env:NAME or file:PATH holds user:password
    --zk-tls-ca: path         # Certificate authorities of the servers; enables TLS
    --zk-tls-cert: path       # Client certificate, if it is not in the key file
    --zk-tls-key: path        # Client key: PEM, PKCS12 or JKS
    --zk-in-flight: string    # Maximum number of concurrent requests
    --zk-data: path           # Data directory of a ZooKeeper server or a copy of it, and its log directory if that is separate. Of several servers, the newest data is used and compared with the others
    --zk-dump: path           # JSON document of `kr migrate export`, or any {path: {data, stat, acl}}
    --chroot: string          # Chroot of the cluster in these files: the path after the hosts in zookeeper.connect
    --metadata-version: string # Release or metadata.version to format the controllers with, such as 3.9 or 3.9-IV0
    --password-encoder-secret: string # Reference to the controllers' password.encoder.secret, env:NAME or file:PATH; without it, passwords stay encrypted
    --properties: string      # server.properties of brokers and planned controllers or their directories, env or Compose files with their KAFKA_* variables, or patterns such as 'nodes/*'
    --jaas: string            # JAAS file of the brokers, or ID=FILE for that of one broker; may be repeated [default: the file of --zk-jaas]
    --metadata-dir: path      # __cluster_metadata-0 directory of a controller, or a snapshot file
    --controllers: string     # Controllers as HOST:PORT, separated by commas; the metadata log is read from them unless --metadata-dir is given
    --controller-config: path # Client properties for the controller listener, or the server.properties of a controller [default: --command-config]
    --fs: path                # Log directories of a broker or controller on this machine
    --zk-servers: string      # ZooKeeper servers to ask for their health, as HOST:PORT, separated by commas
    --logs: string            # server.log and kafka-request.log files of nodes
    --scan: string            # Scripts, runbooks, alert rules and dashboards to search for uses of ZooKeeper
    --certificates: string    # PEM certificates of planned controllers
    --release: string         # Kafka release that all nodes run, such as 3.9.2 or 3.9
    --installed: string       # Fresh copy of the file on a node's machine, to compare the values that brokers hide; may be repeated
    --waivers: path           # TOML file with accepted findings; see `kr migrate check --help`
    --sample                  # Use a built-in sample cluster in place of your own
    --kafka: path             # Directory of a Kafka 3.9 distribution: go through the whole migration with it
    --keep: path              # Keep all files of the rehearsal in this new directory [default: delete them]
    --voters: string          # Planned controllers as ID@HOST:PORT, separated by commas; the stand-ins get their ids [default: those of the files, or three]
    --no-namespace            # Do not use a network namespace, so that other programs on this machine can connect to the nodes
    --name: string            # Name of the local cluster; an earlier rehearsal with this name is replaced
    --port: string            # First port; the others follow; 0 selects free ports [default: 9092, or 23100 with --kafka]
    --detach(-d)              # Run the cluster in the background
    --output(-o): string@"nu-complete kr migrate rehearse output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    folder?: path             # Folder of `kr migrate prepare`, in place of the inputs; options override it
  ]

  def "nu-complete kr migrate check fail_on" [] {
    [ "info" "warning" "error" "blocker" ]
  }

  def "nu-complete kr migrate check phase" [] {
    [ "zookeeper" "controllers" "brokers" "dual-write" "final" "later" ]
  }

  def "nu-complete kr migrate check output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Run the checks of the dry run, with a choice of checks and of the severity that fails
  export extern "kr migrate check" [
    --zookeeper: string       # Running ensemble, as in zookeeper.connect: HOST:PORT,HOST:PORT/CHROOT. kr never writes to it
    --zk-config: path         # Use zookeeper.connect and zookeeper.ssl.* of this broker's server.properties
    --zk-jaas: path           # Use the Client section of this broker's JAAS file: a password or Kerberos
    --zk-auth: string         # Authenticate with a scheme: digest:REFERENCE, where env:NAME or file:PATH holds user:password
    --zk-tls-ca: path         # Certificate authorities of the servers; enables TLS
    --zk-tls-cert: path       # Client certificate, if it is not in the key file
    --zk-tls-key: path        # Client key: PEM, PKCS12 or JKS
    --zk-in-flight: string    # Maximum number of concurrent requests
    --zk-data: path           # Data directory of a ZooKeeper server or a copy of it, and its log directory if that is separate. Of several servers, the newest data is used and compared with the others
    --zk-dump: path           # JSON document of `kr migrate export`, or any {path: {data, stat, acl}}
    --chroot: string          # Chroot of the cluster in these files: the path after the hosts in zookeeper.connect
    --metadata-version: string # Release or metadata.version to format the controllers with, such as 3.9 or 3.9-IV0
    --password-encoder-secret: string # Reference to the controllers' password.encoder.secret, env:NAME or file:PATH; without it, passwords stay encrypted
    --properties: string      # server.properties of brokers and planned controllers or their directories, env or Compose files with their KAFKA_* variables, or patterns such as 'nodes/*'
    --jaas: string            # JAAS file of the brokers, or ID=FILE for that of one broker; may be repeated [default: the file of --zk-jaas]
    --metadata-dir: path      # __cluster_metadata-0 directory of a controller, or a snapshot file
    --controllers: string     # Controllers as HOST:PORT, separated by commas; the metadata log is read from them unless --metadata-dir is given
    --controller-config: path # Client properties for the controller listener, or the server.properties of a controller [default: --command-config]
    --fs: path                # Log directories of a broker or controller on this machine
    --zk-servers: string      # ZooKeeper servers to ask for their health, as HOST:PORT, separated by commas
    --logs: string            # server.log and kafka-request.log files of nodes
    --scan: string            # Scripts, runbooks, alert rules and dashboards to search for uses of ZooKeeper
    --certificates: string    # PEM certificates of planned controllers
    --release: string         # Kafka release that all nodes run, such as 3.9.2 or 3.9
    --installed: string       # Fresh copy of the file on a node's machine, to compare the values that brokers hide; may be repeated
    --waivers: path           # TOML file with accepted findings; see `kr migrate check --help`
    --sample                  # Use a built-in sample cluster in place of your own
    --fail-on: string@"nu-complete kr migrate check fail_on" # Exit with code 3 if a finding has at least this severity [default: error; blocker with --only]
    --phase: string@"nu-complete kr migrate check phase" # Only run checks that matter up to this phase
    --only: string            # Only run these checks
    --skip: string            # Skip these checks
    --report: string          # Also write a report: FILE.md as Markdown, FILE.xml for JUnit
    --list                    # List the checks without running them
    --output(-o): string@"nu-complete kr migrate check output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    folder?: path             # Folder of `kr migrate prepare`, in place of the inputs; options override it
    ...more_files: string     # Further files of nodes, if DIR is such a file
  ]

  def "nu-complete kr migrate gate gate" [] {
    [ "controllers" "brokers" "dual-write" "finalize" "clean-up" "rollback-hybrid" "rollback-handover" "rollback-zookeeper" ]
  }

  def "nu-complete kr migrate gate fail_on" [] {
    [ "info" "warning" "error" "blocker" ]
  }

  def "nu-complete kr migrate gate output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Check whether it is safe to start the next phase of the migration
  export extern "kr migrate gate" [
    --zookeeper: string       # Running ensemble, as in zookeeper.connect: HOST:PORT,HOST:PORT/CHROOT. kr never writes to it
    --zk-config: path         # Use zookeeper.connect and zookeeper.ssl.* of this broker's server.properties
    --zk-jaas: path           # Use the Client section of this broker's JAAS file: a password or Kerberos
    --zk-auth: string         # Authenticate with a scheme: digest:REFERENCE, where env:NAME or file:PATH holds user:password
    --zk-tls-ca: path         # Certificate authorities of the servers; enables TLS
    --zk-tls-cert: path       # Client certificate, if it is not in the key file
    --zk-tls-key: path        # Client key: PEM, PKCS12 or JKS
    --zk-in-flight: string    # Maximum number of concurrent requests
    --zk-data: path           # Data directory of a ZooKeeper server or a copy of it, and its log directory if that is separate. Of several servers, the newest data is used and compared with the others
    --zk-dump: path           # JSON document of `kr migrate export`, or any {path: {data, stat, acl}}
    --chroot: string          # Chroot of the cluster in these files: the path after the hosts in zookeeper.connect
    --metadata-version: string # Release or metadata.version to format the controllers with, such as 3.9 or 3.9-IV0
    --password-encoder-secret: string # Reference to the controllers' password.encoder.secret, env:NAME or file:PATH; without it, passwords stay encrypted
    --properties: string      # server.properties of brokers and planned controllers or their directories, env or Compose files with their KAFKA_* variables, or patterns such as 'nodes/*'
    --jaas: string            # JAAS file of the brokers, or ID=FILE for that of one broker; may be repeated [default: the file of --zk-jaas]
    --metadata-dir: path      # __cluster_metadata-0 directory of a controller, or a snapshot file
    --controllers: string     # Controllers as HOST:PORT, separated by commas; the metadata log is read from them unless --metadata-dir is given
    --controller-config: path # Client properties for the controller listener, or the server.properties of a controller [default: --command-config]
    --fs: path                # Log directories of a broker or controller on this machine
    --zk-servers: string      # ZooKeeper servers to ask for their health, as HOST:PORT, separated by commas
    --logs: string            # server.log and kafka-request.log files of nodes
    --scan: string            # Scripts, runbooks, alert rules and dashboards to search for uses of ZooKeeper
    --certificates: string    # PEM certificates of planned controllers
    --release: string         # Kafka release that all nodes run, such as 3.9.2 or 3.9
    --installed: string       # Fresh copy of the file on a node's machine, to compare the values that brokers hide; may be repeated
    --waivers: path           # TOML file with accepted findings; see `kr migrate check --help`
    --fail-on: string@"nu-complete kr migrate gate fail_on" # Close the gate if a finding has at least this severity [default: error until the migration begins, then blocker]
    --node: string            # Decide on one change of the step: broker-ID, controller-ID@HOST:PORT, /controller or /migration
    --without: string         # Roll back without these lost nodes, such as broker-3,controller-3001
    --unsafe                  # Continue although ZooKeeper lacks changes of the controllers: a rollback loses them
    --output(-o): string@"nu-complete kr migrate gate output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    gate: string@"nu-complete kr migrate gate gate" # Step to check
    folder?: path             # Folder of `kr migrate prepare`, in place of the inputs; options override it
  ]

  def "nu-complete kr migrate verify output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Compare ZooKeeper with the metadata log of the controllers
  export extern "kr migrate verify" [
    --zookeeper: string       # Running ensemble, as in zookeeper.connect: HOST:PORT,HOST:PORT/CHROOT. kr never writes to it
    --zk-config: path         # Use zookeeper.connect and zookeeper.ssl.* of this broker's server.properties
    --zk-jaas: path           # Use the Client section of this broker's JAAS file: a password or Kerberos
    --zk-auth: string         # Authenticate with a scheme: digest:REFERENCE, where env:NAME or file:PATH holds user:password
    --zk-tls-ca: path         # Certificate authorities of the servers; enables TLS
    --zk-tls-cert: path       # Client certificate, if it is not in the key file
    --zk-tls-key: path        # Client key: PEM, PKCS12 or JKS
    --zk-in-flight: string    # Maximum number of concurrent requests
    --zk-data: path           # Data directory of a ZooKeeper server or a copy of it, and its log directory if that is separate. Of several servers, the newest data is used and compared with the others
    --zk-dump: path           # JSON document of `kr migrate export`, or any {path: {data, stat, acl}}
    --chroot: string          # Chroot of the cluster in these files: the path after the hosts in zookeeper.connect
    --metadata-version: string # Release or metadata.version to format the controllers with, such as 3.9 or 3.9-IV0
    --password-encoder-secret: string # Reference to the controllers' password.encoder.secret, env:NAME or file:PATH; without it, passwords stay encrypted
    --metadata-dir: path      # __cluster_metadata-0 directory of a controller, or a snapshot file
    --controllers: string     # Controllers as HOST:PORT, separated by commas; the metadata log is read from them unless --metadata-dir is given
    --controller-config: path # Client properties for the controller listener, or the server.properties of a controller [default: --command-config]
    --output(-o): string@"nu-complete kr migrate verify output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    folder?: path             # Folder of `kr migrate prepare`, in place of the inputs; options override it
  ]

  def "nu-complete kr migrate config output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Write the server.properties of every node for every phase, and explain each change
  export extern "kr migrate config" [
    --properties: string      # server.properties of brokers and planned controllers or their directories, env or Compose files with their KAFKA_* variables, or patterns such as 'nodes/*'
    --jaas: string            # JAAS file of the brokers, or ID=FILE for that of one broker; may be repeated [default: the file of --zk-jaas]
    --zookeeper: string       # Running ensemble, as in zookeeper.connect: HOST:PORT,HOST:PORT/CHROOT. kr never writes to it
    --zk-config: path         # Use zookeeper.connect and zookeeper.ssl.* of this broker's server.properties
    --zk-jaas: path           # Use the Client section of this broker's JAAS file: a password or Kerberos
    --zk-auth: string         # Authenticate with a scheme: digest:REFERENCE, where env:NAME or file:PATH holds user:password
    --zk-tls-ca: path         # Certificate authorities of the servers; enables TLS
    --zk-tls-cert: path       # Client certificate, if it is not in the key file
    --zk-tls-key: path        # Client key: PEM, PKCS12 or JKS
    --zk-in-flight: string    # Maximum number of concurrent requests
    --zk-data: path           # Data directory of a ZooKeeper server or a copy of it, and its log directory if that is separate. Of several servers, the newest data is used and compared with the others
    --zk-dump: path           # JSON document of `kr migrate export`, or any {path: {data, stat, acl}}
    --chroot: string          # Chroot of the cluster in these files: the path after the hosts in zookeeper.connect
    --metadata-version: string # Release or metadata.version to format the controllers with, such as 3.9 or 3.9-IV0
    --password-encoder-secret: string # Reference to the controllers' password.encoder.secret, env:NAME or file:PATH; without it, passwords stay encrypted
    --voters: string          # Controllers as ID@HOST:PORT, separated by commas [default: a proposal]
    --controller-dir: string  # Directory of the controllers' metadata log; {id} is replaced by the node id [default: next to the broker's]
    --out: path               # Write the files to this new directory [default: only show them]
    --output(-o): string@"nu-complete kr migrate config output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  # Print the steps back to ZooKeeper
  export extern "kr migrate rollback" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr migrate rollback plan from" [] {
    [ "controllers" "brokers" "dual-write" "final" ]
  }

  def "nu-complete kr migrate rollback plan output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Print the steps back to ZooKeeper, and what would be lost
  export extern "kr migrate rollback plan" [
    --from: string@"nu-complete kr migrate rollback plan from" # Last phase that was started [default: detected from ZooKeeper]
    --properties: string      # server.properties of brokers and planned controllers or their directories, env or Compose files with their KAFKA_* variables, or patterns such as 'nodes/*'
    --jaas: string            # JAAS file of the brokers, or ID=FILE for that of one broker; may be repeated [default: the file of --zk-jaas]
    --zookeeper: string       # Running ensemble, as in zookeeper.connect: HOST:PORT,HOST:PORT/CHROOT. kr never writes to it
    --zk-config: path         # Use zookeeper.connect and zookeeper.ssl.* of this broker's server.properties
    --zk-jaas: path           # Use the Client section of this broker's JAAS file: a password or Kerberos
    --zk-auth: string         # Authenticate with a scheme: digest:REFERENCE, where env:NAME or file:PATH holds user:password
    --zk-tls-ca: path         # Certificate authorities of the servers; enables TLS
    --zk-tls-cert: path       # Client certificate, if it is not in the key file
    --zk-tls-key: path        # Client key: PEM, PKCS12 or JKS
    --zk-in-flight: string    # Maximum number of concurrent requests
    --zk-data: path           # Data directory of a ZooKeeper server or a copy of it, and its log directory if that is separate. Of several servers, the newest data is used and compared with the others
    --zk-dump: path           # JSON document of `kr migrate export`, or any {path: {data, stat, acl}}
    --chroot: string          # Chroot of the cluster in these files: the path after the hosts in zookeeper.connect
    --metadata-version: string # Release or metadata.version to format the controllers with, such as 3.9 or 3.9-IV0
    --password-encoder-secret: string # Reference to the controllers' password.encoder.secret, env:NAME or file:PATH; without it, passwords stay encrypted
    --metadata-dir: path      # __cluster_metadata-0 directory of a controller, or a snapshot file
    --controllers: string     # Controllers as HOST:PORT, separated by commas; the metadata log is read from them unless --metadata-dir is given
    --voters: string          # Controllers as ID@HOST:PORT, separated by commas [default: a proposal]
    --controller-dir: string  # Directory of the controllers' metadata log; {id} is replaced by the node id [default: next to the broker's]
    --logs: string            # Logs of the brokers: estimate times from the restarts in them
    --report: string          # Also write the runbook to a file: FILE.md as Markdown with all file changes, FILE.sh as a script, FILE.yml as a playbook for Ansible
    --controller-config: path # Client properties for the controller listener, or the server.properties of a controller [default: --command-config]
    --files: string           # Directory that `kr migrate config --out` wrote
    --output(-o): string@"nu-complete kr migrate rollback plan output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    folder?: path             # Folder of `kr migrate prepare`, in place of the inputs; options override it
  ]

  def "nu-complete kr migrate rollback epoch output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show the value that /controller_epoch needs before a broker takes over
  export extern "kr migrate rollback epoch" [
    --zookeeper: string       # Running ensemble, as in zookeeper.connect: HOST:PORT,HOST:PORT/CHROOT. kr never writes to it
    --zk-config: path         # Use zookeeper.connect and zookeeper.ssl.* of this broker's server.properties
    --zk-jaas: path           # Use the Client section of this broker's JAAS file: a password or Kerberos
    --zk-auth: string         # Authenticate with a scheme: digest:REFERENCE, where env:NAME or file:PATH holds user:password
    --zk-tls-ca: path         # Certificate authorities of the servers; enables TLS
    --zk-tls-cert: path       # Client certificate, if it is not in the key file
    --zk-tls-key: path        # Client key: PEM, PKCS12 or JKS
    --zk-in-flight: string    # Maximum number of concurrent requests
    --zk-data: path           # Data directory of a ZooKeeper server or a copy of it, and its log directory if that is separate. Of several servers, the newest data is used and compared with the others
    --zk-dump: path           # JSON document of `kr migrate export`, or any {path: {data, stat, acl}}
    --chroot: string          # Chroot of the cluster in these files: the path after the hosts in zookeeper.connect
    --output(-o): string@"nu-complete kr migrate rollback epoch output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  # Export the content of ZooKeeper to one document
  export extern "kr migrate export" [
    --zookeeper: string       # Running ensemble, as in zookeeper.connect: HOST:PORT,HOST:PORT/CHROOT. kr never writes to it
    --zk-config: path         # Use zookeeper.connect and zookeeper.ssl.* of this broker's server.properties
    --zk-jaas: path           # Use the Client section of this broker's JAAS file: a password or Kerberos
    --zk-auth: string         # Authenticate with a scheme: digest:REFERENCE, where env:NAME or file:PATH holds user:password
    --zk-tls-ca: path         # Certificate authorities of the servers; enables TLS
    --zk-tls-cert: path       # Client certificate, if it is not in the key file
    --zk-tls-key: path        # Client key: PEM, PKCS12 or JKS
    --zk-in-flight: string    # Maximum number of concurrent requests
    --zk-data: path           # Data directory of a ZooKeeper server or a copy of it, and its log directory if that is separate. Of several servers, the newest data is used and compared with the others
    --zk-dump: path           # JSON document of `kr migrate export`, or any {path: {data, stat, acl}}
    --chroot: string          # Chroot of the cluster in these files: the path after the hosts in zookeeper.connect
    --out: path               # File to write, readable only by you; compressed if it ends with .gz [default: standard output]
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  # List, add and remove ACLs, and test what they allow
  export extern "kr acl" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr acl list pattern" [] {
    [ "literal" "prefixed" "any" "applies" ]
  }

  def "nu-complete kr acl list output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # List ACLs
  export extern "kr acl list" [
    --principal: string       # Only ACLs of this principal, NAME or User:NAME; may be repeated
    --allow: string           # Only ACLs that allow this principal
    --deny: string            # Only ACLs that deny this principal
    --op: string              # Only ACLs for these operations, separated by commas
    --topic(-t): string       # Topic; `*` is every topic; may be repeated
    --group(-g): string       # Consumer group
    --cluster                 # The cluster itself
    --transactional-id: string # Transactional id
    --token: string           # Delegation token
    --user: string            # User, for operations on the user's delegation tokens: NAME or User:NAME
    --type: string            # Only ACLs for this type of resource
    --pattern: string@"nu-complete kr acl list pattern" # Pattern type of the resource names
    --prefix                  # Only ACLs for name prefixes; same as --pattern prefixed
    --host: string            # Only ACLs for this client address
    --producer                # All ACLs of a producer: write, describe and create topics, use transactional ids
    --consumer                # All ACLs of a consumer: read and describe topics, read groups
    --idempotent              # With --producer: allow idempotent writes, which need an ACL of their own before Kafka 2.8
    --output(-o): string@"nu-complete kr acl list output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --where: string           # Only show items that meet a condition on their JSON fields, in the language of `kr consume --where`
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr acl add unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr acl add output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Add ACLs one by one, or all that a producer or consumer needs
  export extern "kr acl add" [
    --allow: string           # Principal to allow: NAME or User:NAME; `*` is everyone; may be repeated
    --deny: string            # Principal to deny
    --op: string              # Operations, separated by commas: all, read, write, create, delete, alter, describe, ...
    --topic(-t): string       # Topic; `*` is every topic; may be repeated
    --group(-g): string       # Consumer group
    --cluster                 # The cluster itself
    --transactional-id: string # Transactional id
    --token: string           # Delegation token
    --user: string            # User, for operations on the user's delegation tokens: NAME or User:NAME
    --prefix                  # Match all resources whose name starts with the given name
    --host: string            # IP address or subnet of the client; may be repeated [default: *]
    --producer                # All ACLs of a producer: write, describe and create topics, use transactional ids
    --consumer                # All ACLs of a consumer: read and describe topics, read groups
    --idempotent              # With --producer: allow idempotent writes, which need an ACL of their own before Kafka 2.8
    --file: string            # Add the ACLs of a cluster file, or in the JSON output of `kr acl list` or `kr dev acls`; - is standard input
    --env-file: string        # Read the variables of cluster files from NAME=VALUE lines; may be repeated
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr acl add unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr acl add output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr acl remove pattern" [] {
    [ "literal" "prefixed" "any" "applies" ]
  }

  def "nu-complete kr acl remove unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr acl remove output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Remove ACLs
  export extern "kr acl remove" [
    --principal: string       # Only ACLs of this principal, NAME or User:NAME; may be repeated
    --allow: string           # Only ACLs that allow this principal
    --deny: string            # Only ACLs that deny this principal
    --op: string              # Only ACLs for these operations, separated by commas
    --topic(-t): string       # Topic; `*` is every topic; may be repeated
    --group(-g): string       # Consumer group
    --cluster                 # The cluster itself
    --transactional-id: string # Transactional id
    --token: string           # Delegation token
    --user: string            # User, for operations on the user's delegation tokens: NAME or User:NAME
    --type: string            # Only ACLs for this type of resource
    --pattern: string@"nu-complete kr acl remove pattern" # Pattern type of the resource names
    --prefix                  # Only ACLs for name prefixes; same as --pattern prefixed
    --host: string            # Only ACLs for this client address
    --producer                # All ACLs of a producer: write, describe and create topics, use transactional ids
    --consumer                # All ACLs of a consumer: read and describe topics, read groups
    --idempotent              # With --producer: allow idempotent writes, which need an ACL of their own before Kafka 2.8
    --all                     # Remove all ACLs of the cluster
    --if-exists               # Succeed if no ACL matches
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr acl remove unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr acl remove output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr acl can output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Check whether a principal is allowed to do something; exit code 3 if not
  export extern "kr acl can" [
    --host: string            # Address of the client [default: one that no ACL names]
    --output(-o): string@"nu-complete kr acl can output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    principal: string         # Principal: NAME or User:NAME
    operation: string         # Operation: read, write, create, delete, alter, describe, ...
    resource: string          # Resource: topic:NAME, group:NAME, cluster, txn:ID, token:ID, user:NAME
  ]

  def "nu-complete kr acl who-can output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # List the principals that are allowed to do something
  export extern "kr acl who-can" [
    --output(-o): string@"nu-complete kr acl who-can output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    operation: string         # Operation: read, write, create, delete, alter, describe, ...
    resource: string          # Resource: topic:NAME, group:NAME, cluster, txn:ID, token:ID, user:NAME
  ]

  def "nu-complete kr acl lint fail_on" [] {
    [ "info" "warning" "error" "blocker" ]
  }

  def "nu-complete kr acl lint output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Find ACLs without effect and ACLs that allow too much
  export extern "kr acl lint" [
    --fail-on: string@"nu-complete kr acl lint fail_on" # Exit with code 3 if a finding has at least this severity; all findings are warnings
    --output(-o): string@"nu-complete kr acl lint output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  # Manage users with SCRAM credentials
  export extern "kr user" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr user list output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # List users with SCRAM credentials
  export extern "kr user list" [
    --output(-o): string@"nu-complete kr user list output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --where: string           # Only show items that meet a condition on their JSON fields, in the language of `kr consume --where`
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Only show these users, without `User:`
  ]

  def "nu-complete kr user set mechanisms" [] {
    [ "scram-sha-256" "scram-sha-512" ]
  }

  def "nu-complete kr user set unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr user set output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Set the password of a user
  export extern "kr user set" [
    --mechanism: string@"nu-complete kr user set mechanisms" # SCRAM mechanism, besides those that the user has; may be repeated [default: scram-sha-512 for a new user]
    --iterations: string      # Number of hash iterations [default: the current number, or 4096]
    --password-stdin          # Read the password from the first line of standard input
    --generate                # Generate a password and print it
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr user set unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr user set output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    name: string              # User name, without `User:`
  ]

  def "nu-complete kr user delete mechanisms" [] {
    [ "scram-sha-256" "scram-sha-512" ]
  }

  def "nu-complete kr user delete unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr user delete output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Delete SCRAM credentials of users
  export extern "kr user delete" [
    --mechanism: string@"nu-complete kr user delete mechanisms" # Only delete credentials of this mechanism [default: all]
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr user delete unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr user delete output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # User names, without `User:`
  ]

  # Create, list, renew and expire delegation tokens
  export extern "kr token" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr token create unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr token create output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Create a token; requires a connection with SASL or a client certificate
  export extern "kr token create" [
    --owner: string           # Create the token for this principal instead of yourself (Kafka 3.3 and newer)
    --renewer: string         # Principal that may renew the token; may be repeated
    --max-lifetime: string    # Maximum lifetime, including renewals [default and limit: delegation.token.max.lifetime.ms of the brokers]
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr token create unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr token create output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr token list output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # List tokens
  export extern "kr token list" [
    --owner: string           # Only show tokens of this owner; may be repeated
    --output(-o): string@"nu-complete kr token list output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --where: string           # Only show items that meet a condition on their JSON fields, in the language of `kr consume --where`
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr token renew unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr token renew output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Extend the lifetime of tokens
  export extern "kr token renew" [
    --hmac-stdin              # Read the secret (HMAC) of one token from standard input, in base64
    --period: string          # New lifetime from now [default and limit: delegation.token.expiry.time.ms of the brokers]
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr token renew unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr token renew output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...ids: string            # Token ids
  ]

  def "nu-complete kr token expire unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr token expire output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Expire tokens now or later
  export extern "kr token expire" [
    --hmac-stdin              # Read the secret (HMAC) of one token from standard input, in base64
    --after: string           # Time until the token expires [default: now]
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr token expire unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr token expire output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...ids: string            # Token ids
  ]

  # List, set and remove quotas
  export extern "kr quota" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr quota list output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # List quotas
  export extern "kr quota list" [
    --user: string            # User name, without `User:`
    --user-default            # Default for users without a quota of their own
    --client-id: string       # Client id
    --client-default          # Default for client ids without a quota of their own
    --ip: string              # Client address
    --ip-default              # Default for addresses without a quota of their own
    --output(-o): string@"nu-complete kr quota list output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --where: string           # Only show items that meet a condition on their JSON fields, in the language of `kr consume --where`
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr quota set unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr quota set output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Set quotas
  export extern "kr quota set" [
    --user: string            # User name, without `User:`
    --user-default            # Default for users without a quota of their own
    --client-id: string       # Client id
    --client-default          # Default for client ids without a quota of their own
    --ip: string              # Client address
    --ip-default              # Default for addresses without a quota of their own
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr quota set unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr quota set output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...values: string         # Quotas: producer_byte_rate, consumer_byte_rate, request_percentage, controller_mutation_rate, connection_creation_rate. Byte rates accept units such as 10MiB
  ]

  def "nu-complete kr quota unset unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr quota unset output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Remove quotas
  export extern "kr quota unset" [
    --all                     # Remove all quotas
    --user: string            # User name, without `User:`
    --user-default            # Default for users without a quota of their own
    --client-id: string       # Client id
    --client-default          # Default for client ids without a quota of their own
    --ip: string              # Client address
    --ip-default              # Default for addresses without a quota of their own
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr quota unset unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr quota unset output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...keys: string           # Quotas to remove
  ]

  def "nu-complete kr quota effective output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Show the quotas that apply to a client
  export extern "kr quota effective" [
    --user: string            # User of the client, without `User:`
    --client-id: string       # Client id
    --ip: string              # Client address
    --output(-o): string@"nu-complete kr quota effective output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr export format" [] {
    [ "yaml" "json" ]
  }

  def "nu-complete kr export sections" [] {
    [ "topics" "acls" "quotas" "users" "schemas" ]
  }

  # Print the topics, ACLs, quotas and users as a cluster file
  export extern "kr export" [
    --topic(-t): string       # Same as TOPIC
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --user: string            # Only export these users with their ACLs and quotas; * stands for any text; may be repeated
    --include-internal        # Include the internal topics of Kafka Streams, Kafka Connect and MirrorMaker, which --prune can then delete
    --output(-o): string@"nu-complete kr export format" # Format of the file
    --schema                  # Print the JSON schema of the file instead
    --section: string@"nu-complete kr export sections" # Only these sections, separated by commas [default: all but schemas]
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...names: string          # Only export these topics and their ACLs; `-` reads them from standard input
  ]

  def "nu-complete kr diff section" [] {
    [ "topics" "configs" "acls" "quotas" "users" "groups" "features" "schemas" ]
  }

  def "nu-complete kr diff output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" "markdown" ]
  }

  # Compare a cluster with a cluster file, or two clusters
  export extern "kr diff" [
    --env-file: string        # Read the variables of cluster files from NAME=VALUE lines; may be repeated
    --section: string@"nu-complete kr diff section" # Only compare this part [default: everything that both clusters support]
    --topic(-t): string       # Only these topics; `-` reads them from standard input; may be repeated
    --regex                   # Treat topic names as regular expressions that match whole names
    --prefix                  # Treat topic names as prefixes
    --prune                   # Review the deletions of `kr apply --prune` too, with the records that they lose
    --include-internal        # Include Kafka's internal topics
    --output(-o): string@"nu-complete kr diff output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT, markdown
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    left: string              # Cluster file or folder (- is standard input), or the first of two clusters: a context, or HOST:PORT of a broker
    ...others: string         # Second cluster, or more files
  ]

  def "nu-complete kr apply sections" [] {
    [ "topics" "acls" "quotas" "users" "schemas" ]
  }

  def "nu-complete kr apply unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr apply output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" "markdown" ]
  }

  # Make the cluster match a cluster file
  export extern "kr apply" [
    --env-file: string        # Read the variables of cluster files from NAME=VALUE lines; may be repeated
    --check                   # Only validate the files, without a cluster; -o json prints the resolved topics
    --prune                   # Also delete the objects, configs and quotas that the files omit, but only inside their scope
    --section: string@"nu-complete kr apply sections" # Only these sections, separated by commas [default: all]
    --throttle: string        # Limit replication to this rate per broker, such as 50MiB/s, and wait until it is done
    --plan-out: path          # Save the reviewed plan in this file, and change nothing
    --plan: path              # Make the changes of a saved plan and no others; fails if what it touches has changed
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr apply unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr apply output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT, markdown
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...files: path            # Cluster files, or folders of them; - is standard input
  ]

  def "nu-complete kr journal output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # List the changes made from this machine
  export extern "kr journal" [
    --limit(-n): string       # Show only the newest N changes
    --all                     # Show all changes
    --output(-o): string@"nu-complete kr journal output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --where: string           # Only show items that meet a condition on their JSON fields, in the language of `kr consume --where`
    --watch(-w): string       # Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
  ]

  def "nu-complete kr undo unsafe" [] {
    [ "acl-cannot-match" "principal-as-user" "unknown-config" "unknown-quota" "unlikely-name" "system-topic" "unknown-group" "beyond-log-end" "future-time" "misread-input" "missing-schema" "uncommitted-record" "misplaced-key" "expired-record" "lockout" "broker-lockout" "erases-log" "disk-space" "outdated-plan" "impossible-move" "live-transaction" "live-broker" "lost-majority" "changed-since" "unstated-loss" ]
  }

  def "nu-complete kr undo output" [] {
    [ "table" "wide" "name" "json" "jsonl" "yaml" "csv" "tsv" "jsonpath=" "template=" ]
  }

  # Undo the last change, or another one from the journal
  export extern "kr undo" [
    --secret: string          # Earlier value of a secret config of a connector, as a reference such as env:NAME, file:PATH or prompt:; may be repeated
    --throttle: string        # Move replicas back at this rate per broker, such as 50MiB/s [default: the throttle of the change]
    --no-throttle             # Move replicas back at full speed, and do not wait for them
    --dry-run                 # Show what would change, without changing anything
    --yes(-y)                 # Do not ask for confirmation
    --unsafe: string@"nu-complete kr undo unsafe" # Make the change despite this mistake, which its refusal names; without an id, despite all
    --output(-o): string@"nu-complete kr undo output" # Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    --columns: string         # Only show these columns, in this order; table headings and field names both work
    --sort-by: string         # Sort by a column or field; COLUMN:desc sorts in descending order
    --no-headers              # Omit the header row
    --output-schema           # Print the JSON Schema of the `-o json` document and exit
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    id?: string               # Id of the change or its first characters; required with --yes [default: the last change]
  ]

  def "nu-complete kr completion shell" [] {
    [ "bash" "zsh" "fish" "powershell" "elvish" "nushell" ]
  }

  # Print the completion script for a shell
  export extern "kr completion" [
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    shell: string@"nu-complete kr completion shell" # Shell to generate the script for
  ]

  # Print or install manual pages
  export extern "kr man" [
    --install: path           # Write all pages to a directory [default: ~/.local/share/man/man1]
    --bootstrap-server(-b): string # Brokers to connect to first, as HOST:PORT, separated by commas
    --bootstrap-controller: string # Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    --context(-c): string     # Context to use, see `kr context list`
    --config: path            # Configuration file [default: ~/.config/kr/config.toml]
    --command-config: path    # File of Kafka client properties, with the names of Java or librdkafka
    --property(-X): string    # Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    --sasl-password-stdin     # Read the SASL password from the first line of standard input
    --address-map: string     # Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be repeated
    --proxy: string           # Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    --proxy-command: string   # Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    --schema-registry-url: string # Schema registry, as URLs separated by commas: https://HOST:PORT
    --connect-url: string     # Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    --timeout: string         # Maximum time to wait for the cluster, such as 30s or 2m
    --utc                     # Read and print times in UTC instead of the local time zone
    --verbose(-v)             # Show the details of a verdict, or else log requests; -vv always logs them
    --quiet(-q)               # Print only errors and warnings to stderr
    --no-color                # Disable colors
    --help(-h)                # Print help (see more with '--help')
    ...command: string        # Command to show the page of, such as `topic list` [default: kr itself]
  ]

}

export use completions *
