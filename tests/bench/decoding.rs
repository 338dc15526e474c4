//! Time and memory to print Avro records as JSON, compared with confluent-kafka and fastavro (`decoding.py`).
//! Also the CPU time to encode and decode the same records as Avro and as Protobuf.
//!
//! The records have two versions of a schema with a nested array, a union, an enum, a decimal and a timestamp.

use std::io::{BufRead, BufReader, BufWriter, Write};
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use kr_client::Client;
use kr_client::admin::NewTopic;
use kr_registry_server::MemoryRegistry;
use kr_schema::Format;

use crate::commands::{LONG_RUNS, Program, run_in_turns};
use crate::options::{Options, System};
use crate::percentile::median;
use crate::system::{Running, peak};
use crate::table::{Figure, Table};

/// Fields of the first version.
const FIELDS: &str = r#"
    {"name": "id", "type": "long"},
    {"name": "customer", "type": "string"},
    {"name": "status", "type": {"type": "enum", "name": "Status", "symbols": ["NEW", "PAID"]}},
    {"name": "total", "type": {"type": "bytes", "logicalType": "decimal", "precision": 12, "scale": 2}},
    {"name": "created", "type": {"type": "long", "logicalType": "timestamp-millis"}},
    {"name": "note", "type": ["null", "string"]},
    {"name": "items", "type": {"type": "array", "items": {"type": "record", "name": "Item", "fields": [
        {"name": "sku", "type": "string"}, {"name": "weight", "type": "double"}]}}}"#;

/// Fields that each version adds.
const ADDED: [&str; 2] = ["", r#", {"name": "gift", "type": "boolean", "default": false}"#];

/// The same records as Protobuf, without the end of the message.
const PROTO: &str = r#"syntax = "proto3";
    import "confluent/type/decimal.proto";
    import "google/protobuf/timestamp.proto";
    message Order {
        enum Status { NEW = 0; PAID = 1; }
        message Item { string sku = 1; double weight = 2; }
        int64 id = 1; string customer = 2; Status status = 3; confluent.type.Decimal total = 4;
        google.protobuf.Timestamp created = 5; optional string note = 6; repeated Item items = 7;"#;

/// Ends of the message in each version.
const PROTO_ENDS: [&str; 2] = ["}", "bool gift = 8; }"];

/// Factor by which `kr` must be faster.
const SPEEDUP: f64 = 5.0;

/// Factor by which the memory may grow for ten times as many records.
const MEMORY_GROWTH: f64 = 1.2;

fn record_count(options: &Options) -> usize {
    options.scaled(1_000_000, 100_000)
}

/// Measures both programs on a cluster. Each gets a column.
pub async fn measure(
    running: &Running,
    client: &Client,
    options: &Options,
    table: &mut Table,
) -> Result<(), String> {
    let System::Kr { name, program, .. } = running.system() else { return Ok(()) };
    let topic = |name: &str| NewTopic { name: name.to_owned(), partitions: Some(3), ..NewTopic::default() };
    for (_, result) in client
        .create_topics(&["orders", "protobuf"].map(topic), false)
        .await
        .map_err(|error| error.to_string())?
    {
        result.map_err(|error| error.to_string())?;
    }
    let registry = MemoryRegistry::start();
    let (servers, url) = (&running.bootstrap, registry.url());
    let kr = |args: &str| {
        Program::new(
            name,
            &program.display().to_string(),
            &format!("{args} -b {servers} --schema-registry-url {url}"),
        )
    };
    let count = record_count(options);
    let input = options.dir.join(format!("kr-bench-orders-{}.jsonl", std::process::id()));
    write_orders(&input, count / ADDED.len()).map_err(|error| format!("{}: {error}", input.display()))?;
    let encode = |topic: &str, format: Format, versions: [String; 2]| -> Result<Duration, String> {
        let mut program = kr(&format!("produce {topic} --encode"));
        program.line.push(input.display().to_string());
        for schema in versions {
            registry.register(&format!("{topic}-value"), format, &schema, &[]);
            run_in_turns(std::slice::from_mut(&mut program), 1)?;
        }
        Ok(program.cpu_times.iter().sum())
    };
    let record = |added| format!(r#"{{"type": "record", "name": "Order", "fields": [{FIELDS}{added}]}}"#);
    let avro = encode("orders", Format::Avro, ADDED.map(record));
    let protobuf = encode("protobuf", Format::Protobuf, PROTO_ENDS.map(|end| [PROTO, end].concat()));
    std::fs::remove_file(&input).map_err(|error| error.to_string())?;
    let mut note = |name: &str, figure: Figure| {
        eprintln!("{name:>12}: {figure}");
        table.add(name, figure);
    };
    note(name, Figure::millis("CPU time to encode Avro", avro?));
    note(name, Figure::millis("CPU time to encode Protobuf", protobuf?));
    let mut reader = [kr("consume protobuf --decode")];
    let undecoded = count.abs_diff(count_orders(&reader[0])?);
    note(name, Figure::errors("Protobuf records that are not decoded", undecoded as u64));
    run_in_turns(&mut reader, LONG_RUNS)?;
    note(name, Figure::millis("CPU time to decode Protobuf", median(&mut reader[0].cpu_times)));
    measure_avro(&kr, &registry, (running, options), &mut note)
}

/// Measures the decoding of the topic `orders`.
fn measure_avro(
    kr: &dyn Fn(&str) -> Program,
    registry: &MemoryRegistry,
    (running, options): (&Running, &Options),
    note: &mut dyn FnMut(&str, Figure),
) -> Result<(), String> {
    let (name, servers, url) = (running.system().name(), &running.bootstrap, registry.url());
    let count = record_count(options);
    let mut programs = vec![kr("consume orders --decode")];
    let requests_before = registry.requests().len();
    note(
        name,
        Figure::errors("records that are not decoded", count.abs_diff(count_orders(&programs[0])?) as u64),
    );
    let requests = (registry.requests().len() - requests_before) as u64;
    note(name, Figure::count("requests for 2 schemas", requests).at_most(ADDED.len() as f64));
    if let Some(python) = &options.python {
        let mut other =
            Program::new("confluent-kafka", python, &format!("-c - {servers} {url} orders {count}"));
        other.line[2] = include_str!("decoding.py").to_owned();
        programs.push(other);
    }
    run_in_turns(&mut programs, LONG_RUNS)?;
    let limit = programs.get(1).map(|other| (other.fastest().as_secs_f64() * 1e3 / SPEEDUP).round());
    for program in &mut programs {
        let figure = Figure::millis(format!("decode {count} Avro records"), program.fastest());
        note(program.name, limit.into_iter().fold(figure, Figure::at_most));
        note(program.name, Figure::millis("CPU time to decode Avro", median(&mut program.cpu_times)));
    }
    let tenth = kr(&format!("consume orders --decode -n {}", count / 10));
    let (few, all) = (peak(&mut tenth.command())?, peak(&mut programs[0].command())?);
    note(name, Figure::megabytes("memory to decode a tenth of them", few));
    note(name, Figure::megabytes("memory to decode them", all).at_most((few * MEMORY_GROWTH).round()));
    Ok(())
}

/// Writes orders as lines of JSON.
fn write_orders(path: &Path, count: usize) -> std::io::Result<()> {
    let mut input = BufWriter::new(std::fs::File::create(path)?);
    for id in 0..count {
        let (status, note) = if id % 3 == 0 { ("NEW", "null") } else { ("PAID", "\"leave at the door\"") };
        let (small, second) = (id % 1000, id % 60);
        writeln!(
            input,
            r#"{{"id":{id},"customer":"customer-{small}","status":"{status}","total":{small}.95,"created":"2026-01-31T12:00:{second:02}.250Z","note":{note},"items":[{{"sku":"A-{small}","weight":0.25}},{{"sku":"B-{second}","weight":{small}.5}}]}}"#
        )?;
    }
    input.flush()
}

/// Runs a program, and returns the number of its lines that are decoded orders.
fn count_orders(program: &Program) -> Result<usize, String> {
    let mut child = program.command().stdout(Stdio::piped()).spawn().map_err(|error| error.to_string())?;
    let lines = BufReader::new(child.stdout.take().ok_or("it has no output")?).lines().map_while(Result::ok);
    let count = lines
        .filter(|line| line.starts_with(r#"{"id":"#) && line.contains(r#".95,"created":"2026-"#))
        .count();
    child.wait().map_err(|error| error.to_string())?;
    Ok(count)
}
