//! Tests that records can be decoded with the registry of their target.

use super::Clusters;

const ORDER: &str = r#"{"type":"record","name":"Order","fields":[{"name":"id","type":"int"}"#;

impl Clusters {
    fn write(&self, name: &str, text: impl AsRef<[u8]>) {
        std::fs::write(self.0.home.path().join(name), text).unwrap();
    }
}

#[test]
fn ids_are_rewritten_also_through_an_archive_and_plain_numbers_are_not() {
    let clusters = Clusters::up("--schema-registry");
    clusters.write("v1.avsc", format!("{ORDER}]}}"));
    clusters.write("v2.avsc", format!(r#"{ORDER},{{"name":"note","type":"string"}}]}}"#));
    clusters.write("money.proto", "syntax = \"proto3\"; message Money { int32 cents = 1; }");
    clusters
        .write("pay.proto", "syntax = \"proto3\"; import \"money.proto\"; message Pay { Money sum = 1; }");
    clusters.write("other.avsc", "\"string\"");
    clusters.done("schema register other other.avsc -c new");
    // The versions are not compatible, so the target needs the level too.
    clusters.done("schema register orders-value v1.avsc -c old");
    clusters.done("schema compatibility set orders-value NONE -c old --yes");
    clusters.done("schema register orders-value v2.avsc -c old");
    clusters.done("schema register pay pay.proto -c old");
    clusters.done("topic create orders -c old -p 1");
    for (options, value) in [
        ("--value-schema orders-value@1", r#"{"id":1}"#),
        ("--value-schema orders-value@2 --schema-id-in header", r#"{"id":2,"note":"n"}"#),
        ("--value-schema pay", r#"{"sum":{"cents":3}}"#),
    ] {
        clusters.write("in.json", value);
        clusters.done(&format!("produce orders in.json -c old {options}"));
    }
    // The key is the number 2^24 + 2, which starts like schema id 1.
    clusters.write("raw.txt", b"\0\0\0\0\x01\0\0\x02:text");
    clusters.done("produce orders raw.txt -c old -K :");

    let read = |topic: &str, cluster: &str| {
        clusters.done(&format!("consume {topic} -c {cluster} --decode -f %k|%v\\n"))
    };
    clusters.done("copy orders --from old --to new --verify");
    assert_eq!(read("orders", "new"), read("orders", "old"));
    assert_ne!(clusters.kr("consume orders -c new").stdout, clusters.kr("consume orders -c old").stdout);

    clusters.done("copy orders -c old --to-archive a.kra --verify");
    clusters.done("dev up -d -n 1 --port 0 --name third --schema-registry");
    clusters.done("schema register other other.avsc -c third");
    clusters.done("copy --from-archive a.kra -c third --as restored --verify");
    assert_eq!(read("restored", "third"), read("orders", "old"));
    clusters.done("schema show restored-value@2 -c third");
    clusters.done("copy --from-archive a.kra -c third --as second --where value.id==2");
    assert_eq!(read("second", "third"), "|{\"id\":2,\"note\":\"n\"}\n");
}

#[test]
fn record_of_a_deleted_schema_can_be_decoded_in_the_target() {
    let clusters = Clusters::up("--schema-registry");
    clusters.write("v1.avsc", format!("{ORDER}]}}"));
    clusters.write("in.json", r#"{"id":1}"#);
    clusters.done("schema register orders-value v1.avsc -c old");
    clusters.done("topic create orders -c old -p 1");
    clusters.done("produce orders in.json -c old --encode");
    clusters.done("schema delete orders-value -c old --yes");
    clusters.says("copy orders --from old --to new --verify", 0, &["registered kr-copy-1-"]);
    assert_eq!(clusters.values("orders -c new --decode"), r#"{"id":1}"#);
}
