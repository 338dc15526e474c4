//! Example systemd services for the controllers, with the names and files that the scripts use.
//!
//! They contain no text from the cluster. The operator adapts the user and the paths, and installs them.

use super::Cluster;
use crate::config::{File, Stage};

/// Returns the file name and the content of each service. Controllers on separate hosts use the same one.
pub fn controller_services(cluster: &Cluster<'_>) -> Vec<(String, String)> {
    let mut services: Vec<_> = cluster.of(Stage::Controllers).map(|file| service(cluster, file)).collect();
    services.dedup();
    services
}

fn service(cluster: &Cluster<'_>, file: &File) -> (String, String) {
    let suffix = if cluster.is_colocated(file) { format!("-{}", file.id) } else { String::new() };
    let has_login = cluster.access.zookeeper.jaas.is_some() || file.properties.is_true("zookeeper.set.acl");
    let comment = if has_login { "" } else { "#" };
    let program = if cluster.is_confluent_server() {
        "/usr/bin/kafka-server-start"
    } else {
        "/opt/kafka/bin/kafka-server-start.sh"
    };
    let text = format!(
        "# Example. Take the user and the paths from the service of your brokers, then copy this file to
# /etc/systemd/system on the host of the controller. Do not start it: plan.sh formats the storage first.
[Unit]
Description=Kafka KRaft controller
Wants=network-online.target
After=network-online.target

[Service]
User=kafka
Environment=LOG_DIR=/var/log/kafka/controller{suffix}
# The JAAS file of the brokers, which has the login for ZooKeeper.
{comment}Environment=KAFKA_OPTS=-Djava.security.auth.login.config=/etc/kafka/jaas.conf
ExecStart={program} /etc/kafka/controller{suffix}.properties
SuccessExitStatus=143
Restart=on-failure
LimitNOFILE=100000

[Install]
WantedBy=multi-user.target
"
    );
    (format!("kafka-controller{suffix}.service"), text)
}
