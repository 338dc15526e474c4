//! Properties, env files and JAAS logins. An edit changes only its key, and a written value is read as it was.
//!
//! The parts of an input are a file and a value.

#![no_main]

use std::collections::BTreeMap;

use kr_kafka::jaas;
use kr_kafka::properties::Properties;
use kr_text::env_file::{self, Variables};

libfuzzer_sys::fuzz_target!(|input: &[u8]| kr_fuzz::check_within(64 << 20, input, check));

fn check(input: &[u8]) {
    let [file, value] = kr_fuzz::first_parts(input);
    let value = String::from_utf8_lossy(value);
    if let Ok(bytes) = kr_text::properties::to_latin1(file.to_vec()) {
        check_properties(&bytes, &value);
    }
    if let Ok(text) = kr_text::file::decode_settings(file.to_vec()) {
        check_env_file(&text, &value);
        jaas::section(&text, "KafkaServer");
        _ = jaas::parse(&text);
    }

    let login = jaas::parse(&jaas::write("Module", &[("password", &value)])).expect("our own login is valid");
    assert_eq!(login.option("password"), Some(&*value));
}

fn check_properties(bytes: &[u8], value: &str) {
    let mut file = Properties::parse("server.properties", bytes);
    assert_eq!(file.text(), bytes);
    _ = (file.node_id(), file.address(), file.bound_listeners(), file.protocol(file.inter_broker_listener()));

    // Kafka trims values.
    let value = value.trim_matches(|c: char| c <= ' ' || c.is_whitespace());
    let mut expected = entries(&file);
    for key in ["listeners", "node.id"] {
        file.set(key, value, Some("broker.id"));
        expected.insert(key.to_owned(), value.to_owned());
    }
    file.remove("broker.id");
    expected.remove("broker.id");
    assert_eq!(entries(&Properties::parse("server.properties", &file.text())), expected);
}

fn entries(file: &Properties) -> BTreeMap<String, String> {
    file.entries().map(|(key, value)| (key.to_owned(), value.to_owned())).collect()
}

fn check_env_file(text: &str, value: &str) {
    let outer = Variables::from([("A".to_owned(), value.to_owned())]);
    _ = env_file::parse_for_compose(text, &outer);
    Properties::of_variables("broker.env", env_file::parse(text)).env_file();

    let line = env_file::line("A", value, true);
    assert_eq!(env_file::parse_for_compose(&line, &Variables::new()), Ok(outer), "{line:?}");
}
