//! Example systemd services for the controllers, with the names and files that the scripts use.
//!
//! They contain no text from the cluster. The operator installs them.

use super::Cluster;
use crate::config::{File, Stage};

/// Returns the file name and the content of each service. Controllers on separate hosts use the same one.
pub fn controller_services(cluster: &Cluster<'_>) -> Vec<(String, String)> {
    let mut services: Vec<_> = cluster.of(Stage::Controllers).map(|file| service(cluster, file)).collect();
    services.dedup();
    services
}

/// Returns the file name and the text of the systemd unit for one controller.
fn service(cluster: &Cluster<'_>, file: &File) -> (String, String) {
    let layout = cluster.layout();
    let name = cluster.for_node(file, &layout.controller_service);
    let settings = cluster.for_node(file, &layout.controller_file);
    let logs = cluster.for_node(file, "/var/log/kafka/controller");
    let user = layout.given.service_user.as_deref().unwrap_or("kafka");

    let has_login = cluster.access.zookeeper.jaas.is_some() || file.properties.is_true("zookeeper.set.acl");
    let comment = if has_login { "" } else { "#" };
    let ending = if cluster.is_confluent_server() { "" } else { ".sh" };
    let program = format!("{}/bin/kafka-server-start{ending}", layout.kafka_home);
    let (directory, _) = settings.rsplit_once('/').unwrap_or_default();

    let text = format!(
        "# Example. Compare it with the service of your brokers, copy it to /etc/systemd/system on the host of the controller,
# and run `systemctl enable {name}`. Do not start it: plan.sh formats the storage first.
[Unit]
Description=Kafka KRaft controller
Wants=network-online.target
After=network-online.target

[Service]
User={user}
Environment=LOG_DIR={logs}
# The JAAS file of the brokers, which has the credentials for ZooKeeper.
{comment}Environment=KAFKA_OPTS=-Djava.security.auth.login.config={directory}/jaas.conf
ExecStart={program} {settings}
SuccessExitStatus=143
Restart=on-failure
LimitNOFILE=100000

[Install]
WantedBy=multi-user.target
"
    );
    (format!("{name}.service"), text)
}
