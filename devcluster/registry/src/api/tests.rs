//! Tests of the API as a whole. Every record passes through its bytes before it is replayed.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::decide;
use crate::record::Record;
use crate::state::State;

#[derive(Default)]
struct Machine {
    state: State,
    log: Vec<(String, Option<String>)>,
}

impl Machine {
    /// Sends a request such as `GET /subjects`. Returns the answer, or the error code.
    fn send(&mut self, line: &str, body: Value) -> Result<Value, i32> {
        let (method, path) = line.split_once(' ').unwrap();
        let request =
            hyper::Request::builder().method(method).uri(path).body(body.to_string().into()).unwrap();
        let decision = decide(&self.state, &request).map_err(|error| error.code.0)?;
        for (key, value) in decision.records.iter().map(Record::encode) {
            self.append(&key, value.as_deref());
        }
        Ok(serde_json::from_str(&decision.answer).unwrap_or(Value::String(decision.answer)))
    }

    fn ask(&mut self, line: &str) -> Result<Value, i32> {
        self.send(line, Value::Null)
    }

    /// Registers a schema, and returns its id and version.
    fn register(&mut self, subject: &str, body: Value) -> Result<(i64, i64), i32> {
        let answer = self.send(&format!("POST /subjects/{subject}/versions"), body)?;
        Ok((answer["id"].as_i64().unwrap(), answer["version"].as_i64().unwrap()))
    }

    fn set_mode(&mut self, path: &str, mode: &str) -> Result<Value, i32> {
        self.send(&format!("PUT {path}"), json!({ "mode": mode }))
    }

    fn append(&mut self, key: &str, value: Option<&str>) {
        self.state.replay(Record::decode(Some(key.as_bytes()), value.map(str::as_bytes)).unwrap());
        self.log.push((key.to_owned(), value.map(str::to_owned)));
    }

    /// Returns a machine that has replayed the log after compaction, without tombstones.
    fn restarted(&self) -> Self {
        let newest: BTreeMap<_, _> =
            self.log.iter().enumerate().map(|(offset, (key, _))| (key, offset)).collect();
        let mut machine = Self::default();
        for (offset, (key, value)) in self.log.iter().enumerate() {
            if newest[key] == offset && value.is_some() {
                machine.append(key, value.as_deref());
            }
        }
        machine
    }
}

/// Returns the body for an Avro record with fields of type `int`. A name with `?` has a default.
fn avro(fields: &[&str]) -> Value {
    let field = |name: &&str| match name.strip_suffix('?') {
        Some(name) => json!({ "name": name, "type": "int", "default": 0 }),
        None => json!({ "name": name, "type": "int" }),
    };
    let fields: Vec<_> = fields.iter().map(field).collect();
    json!({ "schema": json!({ "type": "record", "name": "Order", "fields": fields }).to_string() })
}

fn with(mut body: Value, name: &str, value: Value) -> Value {
    body[name] = value;
    body
}

fn protobuf(text: &str) -> Value {
    json!({ "schemaType": "PROTOBUF", "schema": format!("syntax = \"proto3\"; {text}") })
}

fn with_order(version: i32) -> Value {
    let schema = r#"{"type":"record","name":"Invoice","fields":[{"name":"order","type":"Order"}]}"#;
    json!({ "schema": schema, "references": [{ "name": "Order", "subject": "orders", "version": version }] })
}

#[test]
fn equal_schemas_share_an_id_and_add_no_version() {
    let mut machine = Machine::default();
    assert_eq!(machine.register("a", avro(&["x"])), Ok((1, 1)));
    let spaced = r#"{ "name": "Order", "type": "record", "fields": [ { "type": "int", "name": "x" } ] }"#;
    assert_eq!(machine.register("a", json!({ "schema": spaced })), Ok((1, 1)));
    assert_eq!(machine.log.len(), 1);
    assert_eq!(machine.register("a", avro(&["x", "y?"])), Ok((2, 2)));
    assert_eq!(machine.register("b%2Fc", avro(&["x"])), Ok((1, 1)));
    assert_eq!(machine.ask("GET /subjects/"), Ok(json!(["a", "b/c"])));
    let uses = json!([{ "subject": "a", "version": 1 }, { "subject": "b/c", "version": 1 }]);
    assert_eq!(machine.ask("GET /schemas/ids/1/versions"), Ok(uses));

    let found = machine.send("POST /subjects/a", json!({ "schema": spaced })).unwrap();
    assert_eq!(Ok(&found), machine.ask("GET /subjects/a/versions/1").as_ref());
    assert_eq!((&found["schema"], found.get("schemaType")), (&avro(&["x"])["schema"], None));
    let by_guid =
        machine.ask(&format!("GET /schemas/guids/{}", found["guid"].as_str().unwrap().to_uppercase()));
    assert_eq!(by_guid, machine.ask("GET /schemas/ids/1?subject=a"));
    assert_eq!(machine.send("POST /subjects/a", avro(&["z"])), Err(40403));
    assert_eq!(machine.send("POST /subjects/z", avro(&["x"])), Err(40401));
}

#[test]
fn normalize_applies_as_a_parameter_and_as_a_setting() {
    let mut machine = Machine::default();
    let body = |text: &str| json!({ "schemaType": "JSON", "schema": text });
    let (one, other) = (body(r#"{"type":"string","title":"T"}"#), body(r#"{"title":"T","type":"string"}"#));
    let id = machine.send("POST /subjects/a/versions?normalize=True", one.clone()).unwrap()["id"].clone();
    assert_eq!(machine.send("POST /subjects/a/versions?normalize=true", other).unwrap()["id"], id);
    assert_eq!(machine.send("POST /subjects/a", one.clone()).unwrap()["id"], id);
    assert_eq!(machine.register("b", one.clone()), Ok((2, 1)));
    assert_eq!(machine.send("PUT /config", json!({ "normalize": true })), Ok(json!({ "normalize": true })));
    assert_eq!(machine.register("c", one), Ok((1, 1)));
}

#[test]
fn protobuf_is_read_and_written_as_text_and_as_a_descriptor() {
    let mut machine = Machine::default();
    machine.register("a", protobuf("message A { int32 x = 1; }")).unwrap();
    let text = "syntax = \"proto3\";\n\nmessage A {\n  int32 x = 1;\n}\n";
    assert_eq!(machine.ask("GET /schemas/ids/1/schema"), Ok(json!(text)));
    let serialized =
        machine.ask("GET /subjects/a/versions/latest?format=serialized").unwrap()["schema"].clone();
    assert_ne!(serialized, text);
    assert_eq!(machine.register("b", json!({ "schemaType": "PROTOBUF", "schema": serialized })), Ok((1, 1)));
}

#[test]
fn level_decides_which_versions_are_compared() {
    let mut machine = Machine::default();
    machine.register("a", avro(&["x"])).unwrap();
    assert_eq!(machine.register("a", avro(&["x", "y"])), Err(409));
    assert_eq!(machine.register("a", protobuf("message A {}")), Err(409));
    machine.register("a", avro(&["x", "y?"])).unwrap();
    let check = |machine: &mut Machine, path: &str| {
        machine.send(&format!("POST /compatibility/subjects/{path}"), avro(&["x", "y"]))
    };
    assert_eq!(check(&mut machine, "a/versions"), Ok(json!({ "is_compatible": true })));
    assert_eq!(check(&mut machine, "a/versions/1"), Ok(json!({ "is_compatible": false })));
    assert_eq!(check(&mut machine, "a/versions/3"), Err(40402));
    assert_eq!(check(&mut machine, "new/versions/latest"), Ok(json!({ "is_compatible": true })));

    assert_eq!(machine.ask("GET /config/a"), Err(40408));
    assert_eq!(
        machine.ask("GET /config/a?defaultToGlobal=true"),
        Ok(json!({ "compatibilityLevel": "BACKWARD" }))
    );
    let level = json!({ "compatibility": "BACKWARD_TRANSITIVE" });
    assert_eq!(machine.send("PUT /config/a", level.clone()), Ok(level));
    let verbose = check(&mut machine, "a/versions?verbose=true").unwrap();
    assert!(verbose["messages"][0].as_str().unwrap().contains("version 1"), "{verbose}");
    assert_eq!(machine.register("a", avro(&["x", "y"])), Err(409));
    assert_eq!(machine.ask("DELETE /config/a"), Ok(json!({ "compatibilityLevel": "BACKWARD_TRANSITIVE" })));
    machine.send("PUT /config", json!({ "compatibility": "none" })).unwrap();
    assert_eq!(machine.register("a", protobuf("message A {}")), Ok((3, 3)));
}

#[test]
fn version_is_deleted_in_two_steps() {
    let mut machine = Machine::default();
    machine.register("a", avro(&["x"])).unwrap();
    machine.register("a", avro(&["x", "y?"])).unwrap();
    assert_eq!(machine.ask("DELETE /subjects/a/versions/1?permanent=true"), Err(40407));
    assert_eq!(machine.ask("DELETE /subjects/a/versions/1"), Ok(json!(1)));
    assert_eq!(machine.ask("DELETE /subjects/a/versions/1"), Err(40406));
    assert_eq!(machine.ask("GET /subjects/a/versions/1"), Err(40402));
    assert_eq!(machine.ask("GET /subjects/a/versions/1?deleted=true").unwrap()["id"], 1);
    assert!(machine.ask("GET /schemas/ids/1").is_ok(), "old records stay readable");
    for (query, versions) in
        [("", json!([2])), ("deleted=TRUE", json!([1, 2])), ("deletedOnly=true", json!([1]))]
    {
        assert_eq!(machine.ask(&format!("GET /subjects/a/versions?{query}")), Ok(versions));
    }
    assert_eq!(machine.ask("DELETE /subjects/a/versions/1?permanent=true"), Ok(json!(1)));
    assert_eq!(machine.ask("GET /schemas/ids/1/versions"), Err(40403));
    assert_eq!(machine.register("a", avro(&["x"])), Ok((3, 3)));
}

#[test]
fn subject_is_deleted_in_two_steps_and_loses_its_settings() {
    let mut machine = Machine::default();
    machine.register("a", avro(&["x"])).unwrap();
    machine.send("PUT /config/a", json!({ "compatibility": "FULL" })).unwrap();
    assert_eq!(machine.ask("DELETE /subjects/a?permanent=true"), Err(40405));
    assert_eq!(machine.ask("DELETE /subjects/a"), Ok(json!([1])));
    assert_eq!(machine.ask("DELETE /subjects/a"), Err(40404));
    assert_eq!(machine.ask("GET /config/a"), Err(40408));
    assert_eq!(machine.ask("GET /subjects/a/versions/latest"), Err(40401));
    assert_eq!(machine.ask("GET /subjects"), Ok(json!([])));
    assert_eq!(machine.ask("GET /subjects?deletedOnly=true"), Ok(json!(["a"])));

    assert_eq!(machine.register("a", avro(&["x"])), Ok((1, 2)));
    assert_eq!(machine.restarted().ask("GET /subjects/a/versions?deleted=true"), Ok(json!([2])));
    machine.ask("DELETE /subjects/a").unwrap();
    assert_eq!(machine.ask("DELETE /subjects/a?permanent=true"), Ok(json!([2])));
    assert_eq!(machine.ask("DELETE /subjects/a"), Err(40401));
    assert_eq!(machine.restarted().register("a", avro(&["other"])), Ok((2, 1)), "id 1 is never used again");
}

#[test]
fn referenced_version_must_exist_and_cannot_be_deleted() {
    let mut machine = Machine::default();
    assert_eq!(machine.register("invoices", with_order(1)), Err(42201));
    machine.register("orders", avro(&["x"])).unwrap();
    assert_eq!(machine.register("invoices", with_order(-1)), Ok((2, 1)));
    assert_eq!(machine.ask("GET /schemas/ids/2").unwrap()["references"], with_order(1)["references"]);
    assert_eq!(machine.ask("GET /subjects/orders/versions/1/referencedby"), Ok(json!([2])));
    assert_eq!(machine.ask("DELETE /subjects/orders/versions/1"), Err(42206));
    assert_eq!(machine.ask("DELETE /subjects/orders"), Err(42206));

    machine.send("PUT /config/orders", json!({ "compatibility": "NONE" })).unwrap();
    machine.register("orders", avro(&["x", "y"])).unwrap();
    assert_eq!(machine.register("invoices", with_order(2)), Err(409), "the referenced type is compared too");
    assert_eq!(machine.ask("DELETE /subjects/orders/versions/latest"), Ok(json!(2)));
    assert_eq!(machine.register("others", with_order(2)), Err(42201));
}

#[test]
fn version_that_a_soft_deleted_one_refers_to_is_deleted_only_softly() {
    let mut machine = Machine::default();
    machine.register("orders", avro(&["x"])).unwrap();
    machine.register("invoices", with_order(1)).unwrap();
    machine.ask("DELETE /subjects/invoices").unwrap();
    machine.ask("DELETE /subjects/orders").unwrap();
    assert_eq!(machine.ask("DELETE /subjects/orders?permanent=true"), Err(42206));
    assert_eq!(machine.ask("DELETE /subjects/orders/versions/1?permanent=true"), Err(42206));

    machine.ask("DELETE /subjects/invoices?permanent=true").unwrap();
    assert_eq!(machine.ask("DELETE /subjects/orders?permanent=true"), Ok(json!([1])));
}

/// Clients would otherwise resolve the name to another version than the one that the registry has checked.
#[test]
fn first_reference_with_a_name_counts_even_if_it_is_indirect() {
    let mut machine = Machine::default();
    let reference = |name: &str, version| json!({ "name": name, "subject": name, "version": version });
    machine.register("common", protobuf("message Old {}")).unwrap();
    machine.register("common", protobuf("message Old {} message New {}")).unwrap();
    let middle = protobuf(r#"import "common"; message Middle { Old old = 1; }"#);
    machine.register("middle", with(middle, "references", json!([reference("common", 1)]))).unwrap();

    let top = protobuf(r#"import "middle"; import "common"; message Top { Middle a = 1; New b = 2; }"#);
    let (direct, indirect) = (reference("common", 2), reference("middle", 1));
    assert_eq!(machine.register("a", with(top.clone(), "references", json!([indirect, direct]))), Err(42201));
    assert_eq!(machine.register("a", with(top, "references", json!([direct, indirect]))), Ok((4, 1)));
}

#[test]
fn read_only_mode_refuses_every_change() {
    let mut machine = Machine::default();
    machine.register("a", avro(&["x"])).unwrap();
    assert_eq!(machine.ask("GET /mode"), Ok(json!({ "mode": "READWRITE" })));
    assert_eq!(machine.ask("GET /mode/a"), Err(40409));
    machine.set_mode("/mode/a", "READONLY").unwrap();
    assert_eq!(machine.register("a", avro(&["x"])), Ok((1, 1)));
    assert_eq!(machine.register("a", avro(&["x", "y?"])), Err(42205));
    assert_eq!(machine.ask("DELETE /subjects/a"), Err(42205));
    assert_eq!(machine.ask("DELETE /subjects/a/versions/1"), Err(42205));
    assert_eq!(machine.send("PUT /config/a", json!({ "compatibility": "NONE" })), Err(42205));
    assert_eq!(machine.ask("DELETE /mode/a"), Ok(json!({ "mode": "READONLY" })));

    machine.set_mode("/mode/a", "READWRITE").unwrap();
    machine.set_mode("/mode", "READONLY").unwrap();
    assert_eq!(machine.register("a", avro(&["x", "y?"])), Ok((2, 2)));
    machine.set_mode("/mode", "READONLY_OVERRIDE").unwrap();
    assert_eq!(machine.register("a", avro(&["x", "z?"])), Err(42205));
}

#[test]
fn import_chooses_ids_and_versions() {
    let mut machine = Machine::default();
    let imported = |field, id: i32| with(with(avro(&[field]), "id", json!(id)), "version", json!(5));
    assert_eq!(machine.register("a", imported("x", 42)), Err(42205));
    machine.register("a", avro(&["old"])).unwrap();
    assert_eq!(machine.set_mode("/mode/a", "IMPORT"), Err(42205));
    machine.ask("DELETE /subjects/a").unwrap();
    machine.set_mode("/mode/a", "IMPORT").unwrap();
    assert_eq!(machine.ask("GET /subjects?deleted=true"), Ok(json!([])));
    assert_eq!(machine.register("a", avro(&["x"])), Err(42205));
    assert_eq!(machine.register("a", imported("x", 42)), Ok((42, 5)));
    assert_eq!(machine.register("a", imported("y", 42)), Err(42205));
    assert_eq!(machine.register("a", imported("y", 7)), Ok((7, 5)));
    assert_eq!(machine.restarted().register("b", avro(&["z"])), Ok((43, 1)));
    assert!(machine.set_mode("/mode?force=true", "IMPORT").is_ok());
}

#[test]
fn lists_are_filtered_and_paged() {
    let mut machine = Machine::default();
    for subject in ["a", "b-key", "b-value", "c"] {
        machine.register(subject, avro(&["x"])).unwrap();
    }
    machine.register("b-value", avro(&["x", "y?"])).unwrap();
    assert_eq!(machine.ask("GET /subjects?offset=1&limit=2"), Ok(json!(["b-key", "b-value"])));
    assert_eq!(machine.ask("GET /subjects?offset=3&limit=-1&subjectPrefix=:*:"), Ok(json!(["c"])));
    let mut ids = |query: &str| -> Value {
        let all = machine.ask(&format!("GET /schemas?subjectPrefix=b{query}")).unwrap();
        all.as_array().unwrap().iter().map(|version| version["id"].clone()).collect()
    };
    assert_eq!(
        [ids(""), ids("&latestOnly=true"), ids("&offset=2")],
        [json!([1, 1, 2]), json!([1, 2]), json!([2])]
    );
    assert_eq!(machine.ask("GET /associations/resources/-/orders?resourceType=topic"), Ok(json!([])));
}

#[test]
fn schema_from_a_dump_is_found_whatever_its_layout_and_keeps_its_rules() {
    let mut machine = Machine::default();
    let value = json!({ "id": 900, "schema": "{\"type\": \"string\"}", "ruleSet": { "domainRules": ["r"] } });
    machine.append(r#"{"keytype":"SCHEMA","subject":"a","version":4,"magic":1}"#, Some(&value.to_string()));
    assert_eq!(machine.register("a", json!({ "schema": "\"string\"" })), Ok((900, 4)));
    assert_eq!(machine.ask("GET /schemas/ids/900").unwrap()["ruleSet"], value["ruleSet"]);
    assert_eq!(machine.register("b", avro(&["x"])), Ok((901, 1)));
}

#[test]
fn invalid_and_unsupported_requests_have_their_codes() {
    let mut machine = Machine::default();
    let (register, valid) = ("POST /subjects/a/versions", || avro(&["x"]));
    for (line, body, code) in [
        ("GET /exporters", json!(null), 404),
        ("GET /schemas/ids/x", json!(null), 404),
        ("PUT /subjects/a", json!(null), 405),
        ("GET /subjects?limit=x", json!(null), 400),
        ("GET /subjects/%FF/versions", json!(null), 400),
        ("GET /subjects/a/versions/0", json!(null), 42202),
        ("GET /subjects/:.eu:a/versions", json!(null), 42205),
        ("GET /schemas/ids/1?subject=:.eu:", json!(null), 42205),
        ("POST /subjects/a%0A/versions", valid(), 42208),
        (register, json!([]), 400),
        (register, json!({}), 42201),
        (register, json!({ "schema": "{" }), 42201),
        (register, with(valid(), "schemaType", json!("XML")), 42201),
        (register, with(valid(), "version", json!(2)), 42201),
        (register, with(valid(), "ruleSet", json!({ "domainRules": [{}] })), 42205),
        (register, with(valid(), "metadata", json!({ "properties": { "owner": "x" } })), 42205),
        ("PUT /config", json!({ "compatibility": "SOME" }), 42203),
        ("PUT /config", json!({ "compatibilityLevel": "FULL" }), 42203),
        ("PUT /config/a", json!({ "alias": "b" }), 42205),
        ("PUT /config/a", json!({ "compatibilityPolicy": "LENIENT" }), 42205),
        ("PUT /mode", json!({ "mode": "SOME" }), 42204),
    ] {
        assert_eq!(machine.send(line, body.clone()), Err(code), "{line} {body}");
    }
    assert!(machine.log.is_empty());
    let with_blanks = with(with(valid(), "metadata", json!({ "tags": null })), "references", json!(null));
    assert_eq!(machine.register(":.:a", with(with_blanks, "id", json!(-1))), Ok((1, 1)));
    assert_eq!(machine.ask("GET /contexts/./subjects"), Ok(json!(["a"])));
}

#[test]
fn errors_have_the_phrases_that_tests_of_applications_match() {
    let mut machine = Machine::default();
    machine.register("s", avro(&["a"])).unwrap();
    for (method, path, body, phrase) in [
        ("GET", "/subjects/x/versions", Value::Null, "Subject 'x' not found.$"),
        ("GET", "/subjects/s/versions/9", Value::Null, "Version 9 not found.$"),
        ("GET", "/schemas/ids/9", Value::Null, "Schema 9 not found$"),
        ("POST", "/subjects/s", avro(&["b"]), "Schema not found$"),
        (
            "GET",
            "/subjects/s/versions/a",
            Value::Null,
            "The specified version 'a' is not a valid version id.",
        ),
        (
            "POST",
            "/subjects/s/versions",
            avro(&["b"]),
            "Schema being registered is incompatible with an earlier schema",
        ),
        ("POST", "/subjects/s/versions", json!({ "schema": "{" }), "Invalid schema"),
        ("PUT", "/config", json!({ "compatibility": "x" }), "Invalid compatibility level"),
    ] {
        let request =
            hyper::Request::builder().method(method).uri(path).body(body.to_string().into()).unwrap();
        let message = decide(&machine.state, &request).unwrap_err().message + "$";
        assert!(message.starts_with(phrase), "{message}");
    }
}
