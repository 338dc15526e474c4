//! `kafka-configs --alter --add-config`: sets configs of a topic, and SCRAM credentials of a user.

use std::io::Cursor;

use super::call::{Call, ScriptError, words};
use super::options::pairs;
use crate::error::CliError;

pub(super) const OPTIONS: &str =
    "bootstrap-server= command-config= zookeeper= alter add-config= entity-type= entity-name= topic= user=";

const OTHER_COMMANDS: &str = "use `kr topic config`, `kr broker config`, `kr user` or `kr quota`";

/// Runs `kafka-configs`.
pub(super) async fn run(call: &mut Call) -> Result<(), ScriptError> {
    let options = &mut call.options;
    if !options.flag("alter") {
        return Err(options.missing("--alter").hint(OTHER_COMMANDS).into());
    }
    let configs = pairs("--add-config", &options.required("add-config")?)?;
    let (kind, name) = if let Some(name) = options.value("topic")? {
        ("topics".to_owned(), name)
    } else if let Some(name) = options.value("user")? {
        ("users".to_owned(), name)
    } else {
        (options.required("entity-type")?, options.required("entity-name")?)
    };
    match kind.as_str() {
        "topics" => set_topic_configs(call, &name, &configs).await,
        "users" if configs.iter().all(|(key, _)| key.starts_with("SCRAM-")) => {
            set_credentials(call, &name, &configs).await
        }
        _ => {
            let message = "kafka-configs supports only configs of topics and SCRAM credentials here";
            Err(CliError::usage(message).hint(OTHER_COMMANDS).into())
        }
    }
}

async fn set_topic_configs(
    call: &mut Call,
    name: &str,
    configs: &[(String, String)],
) -> Result<(), ScriptError> {
    let entries: Vec<String> = configs.iter().map(|(key, value)| format!("{key}={value}")).collect();
    call.connect().await?;
    call.change(&[&["topic", "config", "set", "--yes", "--", name], &words(&entries)[..]].concat()).await?;
    call.print(&format!("Completed updating config for topic {name}."))
}

async fn set_credentials(
    call: &mut Call,
    name: &str,
    configs: &[(String, String)],
) -> Result<(), ScriptError> {
    let mut credentials = Vec::new();
    for (mechanism, fields) in configs {
        let (mut password, mut line) = (None, vec![format!("--mechanism={}", mechanism.to_lowercase())]);
        for (key, value) in pairs("--add-config", fields)? {
            match key.as_str() {
                "password" => password = Some(value),
                "iterations" => line.push(format!("--iterations={value}")),
                _ => {
                    return Err(call.options.unsupported("fields other than password and iterations").into());
                }
            }
        }
        credentials.push((password.ok_or_else(|| call.options.missing("a password"))?, line));
    }
    call.connect().await?;
    for (password, line) in credentials {
        call.context.io.stdin = Some(Box::new(Cursor::new(password)));
        call.change(
            &[&["user", "set", "--yes", "--password-stdin"], &words(&line)[..], &["--", name]].concat(),
        )
        .await?;
    }
    call.print(&format!("Completed updating config for user {name}."))
}
