//! The client against servers that behave like the registries of Confluent, Apicurio and Karapace.

use std::sync::Mutex;

use kr_schema::{Format, Level, Schema, SchemaId};
use serde_json::{Value, json};

use super::{Scripted, client};
use crate::{Deleted, ErrorKind, SchemaSource};

fn ok(body: Value) -> (u16, String) {
    (200, body.to_string())
}

fn not_found(code: i32) -> (u16, String) {
    (404, json!({ "error_code": code, "message": "not found" }).to_string())
}

/// Returns a server with the global level FULL and the subject `s`. Release 2 ignores `defaultToGlobal` and takes `NONE` as
/// the removal of a level. Release 3 does not remove `NONE`.
fn apicurio(release: u8) -> Scripted {
    let own = Mutex::new(None::<String>);
    Scripted::start(move |request| {
        let (mut own, (line, body)) =
            (own.lock().unwrap(), request.split_once('\n').unwrap_or((request, "")));
        let (method, path) = line.split_once(' ').unwrap();
        let level = |level: &str| ok(json!({ "compatibilityLevel": level }));
        match (method, path.split_once("/config").map(|(_, rest)| rest)) {
            ("GET", Some("")) => level("FULL"),
            ("GET", Some("/s?defaultToGlobal=true")) if release == 3 => {
                level(own.as_deref().unwrap_or("FULL"))
            }
            ("GET", Some(_)) => level(own.as_deref().unwrap_or("NONE")),
            ("PUT", Some(_)) => {
                let new =
                    serde_json::from_str::<Value>(body).unwrap()["compatibility"].as_str().map(str::to_owned);
                *own = new.filter(|new| release == 3 || new != "NONE");
                ok(json!({}))
            }
            ("DELETE", Some(_)) if release == 3 => ok(json!(own.take_if(|own| own != "NONE"))),
            ("GET", None) if path == "/apis/registry/v2/groups/default/artifacts/s/rules" => {
                ok(own.iter().map(|_| "COMPATIBILITY").collect())
            }
            _ => not_found(0),
        }
    })
}

#[tokio::test]
async fn subject_of_apicurio_has_the_global_level_until_it_gets_one_and_after_its_removal() {
    for (release, path, level) in [
        (2, "/apis/ccompat/v6", Level::Forward),
        (3, "/apis/ccompat/v7", Level::None),
        (3, "/behind-a-proxy", Level::None),
    ] {
        let registry = client(&(apicurio(release).url + path), "");
        for own in [None, Some(level), None] {
            if own != registry.own_level(Some("s")).await.unwrap() {
                registry.set_level(Some("s"), own).await.unwrap();
            }
            let found = (registry.own_level(Some("s")).await.unwrap(), registry.level("s").await.unwrap());
            assert_eq!(found, (own, own.unwrap_or(Level::Full)), "{path}");
        }
    }
}

#[tokio::test]
async fn soft_deletion_is_not_sent_to_a_server_that_would_delete_permanently() {
    let server = apicurio(2);
    let error =
        client(&format!("{}/apis/ccompat/v6", server.url), "").delete("s", None, false).await.unwrap_err();
    assert_eq!((error.kind(), server.requests().len()), (ErrorKind::Refused, 0));
}

#[tokio::test]
async fn lists_are_read_to_their_last_page_or_reported_as_cut() {
    for (total, has_pages, expected) in
        [(2500, true, (2500, false)), (2500, false, (1000, true)), (7, false, (7, false))]
    {
        let server = Scripted::start(move |request| {
            let offset =
                request.split_once("offset=").filter(|_| has_pages).map_or(0, |(_, at)| at.parse().unwrap());
            let page = (offset..total).take(1000);
            ok(if request.contains("versions") {
                page.collect()
            } else {
                page.map(|n: i32| format!("s{n}")).collect()
            })
        });
        let registry = client(&server.url, "");
        let subjects = registry.subjects(Deleted::Hidden).await.unwrap();
        assert_eq!((subjects.items.len(), subjects.may_be_cut), expected);
        assert_eq!(registry.versions("s", Deleted::Included).await.unwrap().len(), expected.0);
    }
}

#[tokio::test]
async fn verdict_counts_on_a_server_that_compares_only_single_versions() {
    let server = Scripted::start(|request| match request.lines().next().unwrap() {
        "GET /config/s" | "GET /config/s?defaultToGlobal=true" => {
            ok(json!({ "compatibilityLevel": "FULL_TRANSITIVE" }))
        }
        "GET /subjects/s/versions" => ok(json!([1, 2])),
        "POST /compatibility/subjects/s/versions/2?verbose=true" => ok(json!({ "is_compatible": true })),
        "POST /compatibility/subjects/s/versions/1?verbose=true" => ok(json!({ "is_compatible": false })),
        line if line.starts_with("GET") => {
            ok(json!({ "subject": "s", "version": 1, "id": 1, "schema": "\"int\"" }))
        }
        _ => not_found(0),
    });
    let schema = Schema::parse(Format::Avro, "\"int\"", &[]).unwrap();
    let source = SchemaSource::new(Format::Avro, Vec::new(), schema.text());
    let check = client(&server.url, "").check("s", (&schema, Some(&source)), None).await.unwrap();
    assert!(check.conflicts.is_empty() && !check.is_compatible());
}

#[tokio::test]
async fn denied_default_level_stops_the_check_only_of_an_existing_subject() {
    let server = Scripted::start(|request| match request.lines().next().unwrap() {
        "GET /config" => (403, json!({ "message": "Forbidden" }).to_string()),
        "GET /subjects/old/versions" => ok(json!([1])),
        _ => not_found(40401),
    });
    let schema = Schema::parse(Format::Avro, "\"int\"", &[]).unwrap();
    let registry = client(&server.url, "");

    let new = registry.check("new", (&schema, None), None).await.unwrap();
    assert!(new.is_compatible() && new.level.is_none());

    let error = registry.check("old", (&schema, None), None).await.unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Forbidden);
}

#[tokio::test]
async fn id_and_its_references_come_from_the_context_of_the_subject() {
    let fixed = |size| json!({ "schema": json!({ "type": "fixed", "name": "F", "size": size }).to_string() });
    let top = |subject| {
        let schema = json!({ "type": "array", "items": "F" }).to_string();
        json!({ "subject": subject, "schema": schema, "references": [{ "name": "F", "subject": "f", "version": 1 }] })
    };
    let server = Scripted::start(move |request| match request {
        "GET /schemas/ids/1?subject=a-value" => ok(top("a-value")),
        "GET /schemas/ids/1?subject=b-value" => ok(top(":.eu:b-value")),
        "GET /subjects/f/versions/1?deleted=true" => ok(fixed(1)),
        "GET /subjects/%3A.eu%3Af/versions/1?deleted=true" => ok(fixed(2)),
        _ => not_found(40403),
    });
    let registry = client(&server.url, "");
    for (subject, json) in [("a-value", r#"["AA=="]"#), ("b-value", r#"["AAA="]"#)] {
        let schema = registry.schema(SchemaId::Number(1), Some(subject)).await.unwrap();
        schema.encode(json.as_bytes(), &Default::default(), Default::default(), &mut Vec::new()).unwrap();
    }
}

#[tokio::test]
async fn lookup_fails_only_if_the_returned_version_imports_another_schema() {
    let fixed = |size| json!({ "schema": json!({ "type": "fixed", "name": "F", "size": size }).to_string() });
    let reference = |version| json!({ "name": "F", "subject": "f", "version": version });
    let server = Scripted::start(move |request| match request.lines().next().unwrap() {
        "POST /subjects/s" => ok(
            json!({ "subject": "s", "version": 1, "id": 9, "schema": "[ \"F\" ]", "references": [reference(1)] }),
        ),
        "GET /subjects/f/versions/2?deleted=true" => ok(fixed(2)),
        _ => ok(fixed(1)),
    });
    let registry = client(&server.url, "");
    let lookup = async |version| {
        let references = vec![serde_json::from_value(reference(version)).unwrap()];
        registry.lookup("s", &SchemaSource::new(Format::Avro, references, "[\"F\"]".into()), false).await
    };

    assert_eq!(lookup(1).await.unwrap().unwrap().id, 9);
    assert_eq!(server.requests().len(), 1);
    assert_eq!(lookup(3).await.unwrap().unwrap().id, 9);
    let error = lookup(2).await.unwrap_err().to_string();
    assert!(error.contains("s@1, which imports another version of F"), "{error}");
}
