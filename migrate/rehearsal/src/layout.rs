//! Directories, ports and shell scripts of Apache Kafka on one machine.

use kr_text::shell::quoted;

/// Address of every node.
pub(crate) const HOST: &str = "127.0.0.1";
/// Shell functions that start and stop nodes.
const FUNCTIONS: &str = include_str!("functions.sh");
/// First lines of every script.
const PREAMBLE: &str = "set -eu\n. ./functions.sh\n";

/// Location of a cluster on this machine.
#[derive(Clone, Debug)]
pub(crate) struct Layout {
    /// Directory of the Kafka distribution.
    pub(crate) kafka: String,
    /// Directory of all files.
    pub(crate) home: String,
    /// Chroot of the cluster, `/` for none.
    pub(crate) chroot: String,
    /// Port of ZooKeeper, which is the first of the cluster.
    first_port: u16,
    /// Node id and listener name for each of the following ports.
    listeners: Vec<(i32, String)>,
}

impl Layout {
    /// Creates a layout in which only ZooKeeper has a port.
    pub(crate) fn new(kafka: String, home: String, chroot: &str, first_port: u16) -> Self {
        Self { kafka, home, chroot: chroot.to_owned(), first_port, listeners: Vec::new() }
    }

    /// Returns the port of a listener. The first call assigns the next free one.
    pub(crate) fn port(&mut self, node: i32, listener: &str) -> u16 {
        let key = (node, listener.to_uppercase());
        let index = self.listeners.iter().position(|known| *known == key).unwrap_or_else(|| {
            self.listeners.push(key);
            self.listeners.len() - 1
        });
        self.first_port.saturating_add(u16::try_from(index + 1).unwrap_or(u16::MAX))
    }

    /// Returns the address of a listener.
    pub(crate) fn address(&mut self, node: i32, listener: &str) -> String {
        format!("{HOST}:{}", self.port(node, listener))
    }

    /// Returns the first and the last assigned port. The last one may be beyond the valid ports.
    pub(crate) fn port_range(&self) -> (u16, usize) {
        (self.first_port, usize::from(self.first_port) + self.listeners.len())
    }

    /// Returns `zookeeper.connect` of all nodes.
    pub(crate) fn zookeeper(&self) -> String {
        format!("{HOST}:{}{}", self.first_port, self.chroot.trim_end_matches('/'))
    }

    /// Returns the settings of the ZooKeeper server.
    pub(crate) fn zookeeper_properties(&self) -> String {
        format!(
            "dataDir=zookeeper\nclientPort={}\nclientPortAddress={HOST}\ntickTime=2000\nmaxClientCnxns=0\n\
             admin.enableServer=false\n",
            self.first_port
        )
    }

    /// Returns the variables and functions of all scripts. `client_options` select the brokers.
    pub(crate) fn functions(&self, brokers: &[i32], client_options: &str) -> String {
        let conditions: String = brokers.iter().map(|id| format!(" --for broker={id}:unfenced")).collect();
        format!(
            "KAFKA={}\nZOOKEEPER={}\n{FUNCTIONS}\
             wait_for_brokers() {{ kr wait{conditions} \"$@\" --timeout \"${{WAIT_MINUTES}}m\" {client_options}; }}\n",
            quoted(&self.kafka),
            quoted(&self.zookeeper()),
        )
    }
}

/// Returns the script that starts ZooKeeper and the brokers, and waits for them and for more options of `kr wait`.
pub(crate) fn start_with_zookeeper(brokers: &[i32], conditions: &str) -> String {
    let start = |id: &i32| format!("put broker-{id} - before/broker-{id}.properties\nstart broker-{id}\n");
    let nodes: String = brokers.iter().map(start).collect();
    format!("{PREAMBLE}start_zookeeper\n{nodes}wait_for_brokers {conditions}\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_listener_keeps_a_port_of_its_own() {
        let mut layout = Layout::new("/opt/a b".to_owned(), "/tmp/x".to_owned(), "/kafka/", 23_000);
        let ports = [(1, "IN"), (2, "IN"), (1, "OUT"), (1, "in")].map(|(node, name)| layout.port(node, name));
        assert_eq!(ports, [23_001, 23_002, 23_003, 23_001]);
        assert_eq!(layout.port_range(), (23_000, 23_003));
        assert!(layout.functions(&[], "").starts_with("KAFKA='/opt/a b'\nZOOKEEPER=127.0.0.1:23000/kafka\n"));
    }
}
