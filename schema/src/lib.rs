//! Avro, Protobuf and JSON Schema: parsing, records as JSON, and compatibility.
