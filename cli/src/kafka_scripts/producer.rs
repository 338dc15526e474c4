//! `kafka-console-producer`: `kr produce` with the options and the line syntax of Kafka's tool.

use kr_records::console::LineSyntax;

use super::call::{CLIENT_PROPERTY, Call, ScriptError, parse, words};
use super::options::OptionProperties;
use super::topics::create_if_missing;
use crate::commands::Command;
use crate::error::CliError;

pub(super) const OPTIONS: &str = "bootstrap-server= broker-list= command-config= producer.config= command-property= \
    producer-property= topic= property= reader-property= request-required-acks= compression-codec? sync";

const PROPERTY: &str = "property reader-property";

/// Runs `kafka-console-producer`.
pub(super) async fn run(call: &mut Call) -> Result<(), ScriptError> {
    let options = &mut call.options;
    let topic = options.required("topic")?;
    let syntax =
        LineSyntax::take(&mut OptionProperties { options, names: PROPERTY }).map_err(CliError::usage)?;
    options.finish_properties(PROPERTY)?;

    // As a property of the client it would have no effect, and the records would silently lack their keys.
    let is_misplaced =
        |key: &&str| options.property(CLIENT_PROPERTY, key).is_some_and(|value| value != "false");
    if let Some(key) = LineSyntax::PROPERTIES.into_iter().find(is_misplaced).filter(|_| syntax.is_plain()) {
        let error = CliError::usage(format!("{key} is a property of the reader, not of the producer"));
        return Err(error.hint("set it with --reader-property").into());
    }

    let acks = options.value("request-required-acks")?.or(options.property(CLIENT_PROPERTY, "acks"));
    let codec = options.value("compression-codec")?.or(options.property(CLIENT_PROPERTY, "compression.type"));
    // `kr produce` always keeps the order, and fails if a record is not written.
    options.flag("sync");
    call.connect().await?;
    let mut line = vec!["produce".to_owned()];
    let acks = acks.as_deref().or(call.property("acks"));
    line.extend(acks.map(|acks| format!("--acks={}", acks.replace("-1", "all"))));
    let codec = codec.as_deref().or(call.property("compression.type"));
    line.extend(
        codec.map(|codec| format!("--compression={}", if codec.is_empty() { "gzip" } else { codec })),
    );
    create_if_missing(call, &topic).await?;
    if call.context.config.topic_formats.of(&topic).describes_data() {
        call.context.warning(format!(
            "unlike Kafka's script, this encodes the records in the format that the context stores for \"{topic}\""
        ));
        call.context.hint("`kr produce --binary` writes the text unchanged");
    }
    line.extend(["--".to_owned(), topic]);
    let (mut command, matches) = parse(&words(&line))?;
    if let Command::Produce(args) = &mut command {
        args.read_like_kafka(syntax);
    }
    call.context.global.quiet = true;
    call.run_parsed(command, &matches).await
}
