//! Ports, files and shell functions of Apache Kafka on one machine, with stand-ins for the brokers of a cluster.
//!
//! The scripts of `plan` and `rollback` run here unchanged except for the gates: a
//! rehearsal shows what Kafka does, regardless of the findings of `kr`.

use std::collections::BTreeMap;

use kr_migrate::config::{Files, Stage, Voter};
use kr_text::shell::quoted;

/// Number of controllers.
const CONTROLLERS: usize = 3;
/// First id of a controller that is tried.
const FIRST_CONTROLLER: i32 = 3001;

/// Nodes of a cluster on this machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Layout {
    /// Directory of the Kafka distribution.
    pub kafka: String,
    /// Directory of all files of the rehearsal.
    pub home: String,
    /// ZooKeeper's port; those of the brokers and the controllers follow.
    pub first_port: u16,
    /// Chroot of the cluster, `/` for none.
    pub chroot: String,
    /// Ids of the brokers with their racks.
    pub brokers: BTreeMap<i32, Option<String>>,
    /// A topic of the cluster: brokers that know it know all others.
    pub topic: Option<String>,
    /// `password.encoder.secret` of the cluster.
    pub password_secret: Option<String>,
}

impl Layout {
    /// `zookeeper.connect` of all nodes.
    pub fn zookeeper(&self) -> String {
        format!("127.0.0.1:{}{}", self.first_port, self.chroot.trim_end_matches('/'))
    }

    /// Addresses of the brokers, separated by commas.
    pub fn bootstrap(&self) -> String {
        let ports = (0..self.brokers.len()).map(|index| format!("127.0.0.1:{}", self.port(index + 1)));
        ports.collect::<Vec<_>>().join(",")
    }

    /// Number of ports from the first.
    pub fn ports(&self) -> usize {
        1 + self.brokers.len() + CONTROLLERS
    }

    fn port(&self, index: usize) -> u16 {
        self.first_port.saturating_add(u16::try_from(index).unwrap_or(u16::MAX))
    }

    /// The controllers, with ids that no broker has.
    pub fn voters(&self) -> Vec<Voter> {
        let free = (FIRST_CONTROLLER..).filter(|id| !self.brokers.contains_key(id));
        let port = |index| self.port(1 + self.brokers.len() + index);
        let voter = |(index, id)| Voter { id, host: "127.0.0.1".to_owned(), port: port(index) };
        free.take(CONTROLLERS).enumerate().map(voter).collect()
    }

    /// Settings of the ZooKeeper server.
    pub fn zookeeper_properties(&self) -> String {
        format!(
            "dataDir={}/zookeeper\nclientPort={}\nclientPortAddress=127.0.0.1\ntickTime=2000\nmaxClientCnxns=0\n\
             admin.enableServer=false\n",
            self.home, self.first_port
        )
    }

    /// Settings of a broker stand-in before the migration.
    pub fn broker_properties(&self, id: i32) -> String {
        let index = self.brokers.keys().position(|broker| *broker == id).unwrap_or_default();
        let replicas = self.brokers.len().min(3);
        let address = format!("PLAINTEXT://127.0.0.1:{}", self.port(index + 1));
        let mut text = format!(
            "broker.id={id}\nlisteners={address}\nadvertised.listeners={address}\nlog.dirs={}/broker-{id}/data\n\
             zookeeper.connect={}\ninter.broker.protocol.version=3.9\nbroker.id.generation.enable=false\n\
             authorizer.class.name=kafka.security.authorizer.AclAuthorizer\nsuper.users=User:ANONYMOUS\n\
             offsets.topic.replication.factor={replicas}\ntransaction.state.log.replication.factor={replicas}\n\
             log.cleaner.enable=false\n",
            self.home,
            self.zookeeper(),
        );
        if let Some(rack) = self.brokers.get(&id).and_then(Option::as_ref) {
            text.push_str(&format!("broker.rack={rack}\n"));
        }
        if let Some(secret) = &self.password_secret {
            text.push_str(&format!("password.encoder.secret={secret}\n"));
        }
        text
    }

    /// The functions of the scripts for this machine, to be read by a shell.
    pub fn functions(&self) -> String {
        let (kafka, home, zookeeper) = (quoted(&self.kafka), quoted(&self.home), quoted(&self.zookeeper()));
        format!(
            "KAFKA={kafka}\nREHEARSAL={home}\n{FUNCTIONS}zk()      {{ \"$KAFKA/bin/zookeeper-shell.sh\" {zookeeper} \"$@\"; }}\n"
        )
    }

    /// Commands that start ZooKeeper and the brokers as they are before the migration.
    pub fn start(&self) -> String {
        let mut text =
            format!("set -eu\n. {}\nstart_zookeeper\n", quoted(&format!("{}/functions.sh", self.home)));
        for id in self.brokers.keys() {
            text.push_str(&format!(
                "put broker-{id} - \"$REHEARSAL/before/broker-{id}.properties\"\nstart broker-{id}\n"
            ));
        }
        let topic = self.topic.iter().map(|topic| format!("--for {} ", quoted(&format!("topic={topic}"))));
        text.push_str(&self.wait(&format!("{}--for isr-full", topic.collect::<String>())));
        text
    }

    /// Commands that start a new KRaft cluster with the files that nodes have at the end of a migration. `directory` is
    /// the directory of the files.
    pub fn start_kraft(&self, files: &Files, directory: &str, cluster_id: &str) -> String {
        let mut text = format!("set -eu\n. {}\n", quoted(&format!("{}/functions.sh", self.home)));
        for file in files.files.iter().filter(|file| matches!(file.stage, Stage::Kraft | Stage::Finalize)) {
            let role = if file.is_controller { "controller" } else { "broker" };
            let (node, path) =
                (format!("{role}-{}", file.id), quoted(&format!("{directory}/{}", file.path())));
            text.push_str(&format!(
                "put {node} - {path}\nformat {node} - {cluster_id} {}\nstart {node}\n",
                files.version
            ));
        }
        text.push_str(&self.wait("--for quorum "));
        text
    }

    /// Commands that start a node, whose name is the argument of the script.
    pub fn start_node(&self) -> String {
        format!("set -eu\n. {}\nstart \"$1\"\n", quoted(&format!("{}/functions.sh", self.home)))
    }

    /// The command that waits until all brokers are up and any additional conditions hold.
    fn wait(&self, more: &str) -> String {
        let brokers = self.brokers.keys().map(|id| format!("--for broker={id}:unfenced "));
        let brokers: String = brokers.collect();
        format!("kr wait {brokers}{more} --timeout {WAIT_TIMEOUT} -b {}\n", self.bootstrap())
    }
}

/// Timeout for each wait in a rehearsal. It is short because there is no data to copy.
const WAIT_TIMEOUT: &str = "3m";

/// Shell functions that run small nodes, each in its own directory.
const FUNCTIONS: &str = r#"export KAFKA_HEAP_OPTS='-Xms64m -Xmx384m'
export KAFKA_JVM_PERFORMANCE_OPTS='-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Djava.awt.headless=true'
WAIT_MINUTES=3
judge()   { :; }
retire()  { :; }
put()     { mkdir -p "$REHEARSAL/$1" && cp "$3" "$REHEARSAL/$1/server.properties"; }
run()     {
  LOG_DIR="$REHEARSAL/$1/logs" "$KAFKA/bin/$2" "$3" >>"$REHEARSAL/$1/server.log" 2>&1 </dev/null &
  echo $! >"$REHEARSAL/$1/pid"
}
start_zookeeper() { run zookeeper zookeeper-server-start.sh "$REHEARSAL/zookeeper.properties"; }
start()   { run "$1" kafka-server-start.sh "$REHEARSAL/$1/server.properties"; }
stop()    {
  pid=$(cat "$REHEARSAL/$1/pid") && kill "$pid" 2>/dev/null || return 0
  tries=0
  while kill -0 "$pid" 2>/dev/null; do
    tries=$((tries + 1))
    [ "$tries" -lt 600 ] || kill -9 "$pid"
    sleep 0.1
  done
}
restart() { stop "$1" && start "$1"; }
format()  {
  rm -rf "$REHEARSAL/$1/data"
  "$KAFKA/bin/kafka-storage.sh" format --cluster-id="$3" --release-version "$4" -c "$REHEARSAL/$1/server.properties"
}
"#;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn controllers_and_brokers_have_ids_and_ports_of_their_own() {
        let layout = Layout {
            kafka: "/opt/kafka".to_owned(),
            home: "/tmp/x y".to_owned(),
            first_port: 23000,
            chroot: "/kafka".to_owned(),
            brokers: [(1, None), (3001, Some("b".to_owned()))].into(),
            topic: Some("orders".to_owned()),
            password_secret: None,
        };
        let voters = kr_migrate::config::list(&layout.voters());
        assert_eq!(voters, "3002@127.0.0.1:23003,3003@127.0.0.1:23004,3004@127.0.0.1:23005");
        assert_eq!((layout.bootstrap().as_str(), layout.ports()), ("127.0.0.1:23001,127.0.0.1:23002", 6));
        let broker = layout.broker_properties(3001);
        assert!(
            broker.contains("listeners=PLAINTEXT://127.0.0.1:23002\n") && broker.contains("broker.rack=b\n")
        );
        assert!(layout.start().contains("--for broker=3001:unfenced --for topic=orders --for isr-full"));
        assert!(layout.functions().contains("REHEARSAL='/tmp/x y'\n"));
    }
}
