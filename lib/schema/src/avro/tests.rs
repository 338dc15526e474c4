//! Avro through the public type: stored texts, JSON in both directions, errors, limits and compatibility.

mod random;

use serde_json::json;

use crate::{Format, Import, JsonStyle, Message, Schema, SchemaError};

/// Parses JSON that is written with single quotes.
fn parse_with(text: &str, imports: &[(&str, &str)]) -> Result<Schema, SchemaError> {
    let import =
        |(name, text): &(&str, &str)| Import { name: (*name).to_owned(), text: text.replace('\'', "\"") };
    Schema::parse(Format::Avro, &text.replace('\'', "\""), &imports.iter().map(import).collect::<Vec<_>>())
}

fn parse(text: &str) -> Schema {
    parse_with(text, &[]).unwrap()
}

fn record(fields: &str) -> String {
    format!("{{'type':'record','name':'R','fields':[{fields}]}}")
}

fn logical(base: &str, name: &str) -> String {
    format!("{{'type':'{base}','logicalType':'{name}'}}")
}

const MONEY: &str = "{'type':'bytes','logicalType':'decimal','precision':5,'scale':2}";

const VARIABLE: &str = "{'type':'record','name':'io.debezium.data.VariableScaleDecimal',\
    'fields':[{'name':'scale','type':'int'},{'name':'value','type':'bytes'}]}";

fn decode_as(schema: &Schema, data: &[u8], style: JsonStyle) -> Result<String, String> {
    let mut out = Vec::new();
    schema.decode(data, &Message::default(), style, &mut out).map_err(|error| error.to_string())?;
    Ok(String::from_utf8(out).unwrap())
}

fn encode_as(schema: &Schema, json: &str, style: JsonStyle) -> Result<Vec<u8>, String> {
    let mut out = Vec::new();
    schema
        .encode(json.as_bytes(), &Message::default(), style, &mut out)
        .map_err(|error| error.to_string())?;
    Ok(out)
}

/// Encodes readable JSON, and returns it in a style, or the error.
fn convert(schema: &str, json: &str, style: JsonStyle) -> String {
    let schema = parse(schema);
    let data = encode_as(&schema, &json.replace('\'', "\""), JsonStyle::Readable);
    data.map_or_else(|error| error, |data| decode_as(&schema, &data, style).unwrap()).replace('"', "'")
}

#[test]
fn stored_text_has_the_order_and_the_names_of_java() {
    let schema = parse(
        "{'z':1,'a':2,'aliases':['x.Y','n.B'],'fields':[
            {'order':'ascending','default':null,'doc':'d','type':['null',{'avro.java.string':'String','type':'string'}],'name':'s'},
            {'name':'e','type':{'symbols':['A'],'type':'enum','name':'n.E','default':'A'}},
            {'name':'f','type':{'type':'fixed','name':'F','namespace':'','size':1}},
            {'name':'again','type':{'type':'array','items':{'type':'n.E'}}},
            {'name':'global','type':'F'},{'name':'i','type':{'type':'int'}}],'name':'n.R','type':'record'}",
    );
    let start = "{'type':'record','name':'R','namespace':'n','fields':[\
        {'name':'s','type':['null',{'type':'string','avro.java.string':'String'}],'doc':'d','default':null},\
        {'name':'e','type':{'type':'enum','name':'E','symbols':['A'],'default':'A'}},\
        {'name':'f','type':{'type':'fixed','name':'F','namespace':'','size':1}},\
        {'name':'again','type':{'type':'array','items':'E'}},{'name':'global','type':'F'},{'name':'i','type':'int'}],";
    assert_eq!(schema.text().replace('"', "'"), format!("{start}'z':1,'a':2,'aliases':['x.Y','B']}}"));
    assert_eq!(
        schema.normalized_text().replace('"', "'"),
        format!("{start}'a':2,'z':1,'aliases':['B','x.Y']}}")
    );
    assert_eq!(schema.record_name(&Message::default()).as_deref(), Some("n.R"));
}

#[test]
fn imports_are_named_in_the_text_and_used_for_data() {
    let text = record("{'name':'a','type':'x.A'},{'name':'b','type':['null','x.A']}");
    let a = ("a", "{'type':'record','name':'A','namespace':'x','fields':[{'name':'e','type':'E'}]}");
    let e = ("e", "{'type':'enum','name':'x.E','symbols':['ON']}");
    assert_eq!(parse_with(&text, &[a]).unwrap_err(), SchemaError::MissingImport("x.E".to_owned()));
    let schema = parse_with(&text, &[e, a]).unwrap();
    assert_eq!((schema.text().replace('"', "'"), schema.direct_imports()), (text, vec!["a".to_owned()]));
    assert_eq!(decode_as(&schema, &[0, 0], JsonStyle::Readable).unwrap(), r#"{"a":{"e":"ON"},"b":null}"#);
}

#[test]
fn invalid_schemas_are_explained() {
    let fixed = |size| format!("{{'type':'fixed','name':'F','size':{size}}}");
    for (text, wanted) in [
        ("{".to_owned(), "the schema is not valid JSON"),
        (record("{'name':'a'}"), "the field a of R has no type"),
        (
            record("{'name':'a','type':'array','items':'int'}"),
            "in the field a of R: the type \"array\" needs an object",
        ),
        (
            record("{'name':'a','type':'int'},{'name':'a','type':'int'}"),
            "the record R has a duplicate field a",
        ),
        ("['null',['int']]".to_owned(), "a union cannot directly contain another union"),
        (record("{'name':'a','type':['R','R']}"), "a union has a duplicate branch of the type record R"),
        ("{'type':'fixed','name':'F','size':-1}".to_owned(), "the fixed F needs \"size\""),
        ("{'type':'enum','name':'E','symbols':[1]}".to_owned(), "the enum E needs \"symbols\""),
        ("{'type':'enum','name':'E','symbols':['A','A']}".to_owned(), "the enum E has a duplicate symbol A"),
        ("{'type':'enum','name':'E','symbols':['A'],'default':'B'}".to_owned(), "is not one of its symbols"),
        (
            format!("[{},{{'type':'array','items':{}}}]", fixed(1), fixed(2)),
            "the type F has two different definitions",
        ),
        (
            "['int',{'type':'int','logicalType':'date'}]".to_owned(),
            "a union has a duplicate branch of the type int",
        ),
    ] {
        let error = parse_with(&text, &[]).unwrap_err().to_string();
        assert!(error.contains(wanted), "{text}: {error}");
    }
}

#[test]
fn schemas_that_registries_contain_are_read_although_they_break_rules() {
    let text = "{'type':'record','name':'R','namespace':'db-1.2nd','fields':[{'name':'a-b','type':'int','default':null}]}";
    assert_eq!(convert(text, "{'a-b':1}", JsonStyle::Readable), "{'a-b':1}");
    assert!(convert(text, "{}", JsonStyle::Readable).contains("its default in the schema is invalid"));
    assert!(
        parse(text)
            .verify()
            .unwrap_err()
            .to_string()
            .starts_with("the name \"a-b\" in record db-1.2nd.R is invalid")
    );
    assert_eq!(parse(&text.replace("a-b", "größe")).verify(), Ok(()));
}

#[test]
fn logical_types_are_readable_and_exact() {
    let fixed = |size, rest| format!("{{'type':'fixed','name':'F','size':{size},{rest}}}");
    let long = |name| logical("long", name);
    let connect = |base, name| format!("{{'type':'{base}','connect.name':'{name}'}}");
    for (schema, readable, standard) in [
        (logical("int", "date"), "'2000-02-29'", "11016"),
        (logical("int", "date"), "'9999-12-31'", "2932896"),
        (logical("int", "date"), "2932897", "2932897"),
        (logical("int", "time-millis"), "'23:59:59.001'", "86399001"),
        (long("time-micros"), "-1", "-1"),
        (long("timestamp-millis"), "'1969-12-31T23:59:59.999Z'", "-1"),
        (long("timestamp-millis"), "'0000-01-01T00:00:00.000Z'", "-62167219200000"),
        (long("timestamp-micros"), "'9999-12-31T23:59:59.999999Z'", "253402300799999999"),
        (long("timestamp-micros"), "9223372036854775807", "9223372036854775807"),
        (long("timestamp-nanos"), "'1677-09-21T00:12:43.145224192Z'", "-9223372036854775808"),
        (long("local-timestamp-millis"), "'1970-01-02T00:00:00.000'", "86400000"),
        (MONEY.to_owned(), "-0.01", "'ÿ'"),
        (MONEY.to_owned(), "1.28", r"'\u0000\u0080'"),
        (fixed(2, "'logicalType':'decimal','precision':4,'scale':3"), "-0.001", "'ÿÿ'"),
        (logical("bytes", "big-decimal"), "6.5", r"'\u0002A\u0002'"),
        (fixed(16, "'logicalType':'uuid'"), "'61616161-6262-6363-6464-656565656565'", "'aaaabbccddeeeeee'"),
        (
            fixed(12, "'logicalType':'duration'"),
            "{'months':1633771873,'days':1650614882,'milliseconds':4294967295}",
            "'aaaabbbbÿÿÿÿ'",
        ),
        (fixed(2, "'logicalType':'unknown'"), "'YWI='", "'ab'"),
        (connect("int", "io.debezium.time.Date"), "'2000-02-29'", "11016"),
        (connect("int", "io.debezium.time.Time"), "'00:00:01.001'", "1001"),
        (connect("long", "io.debezium.time.NanoTime"), "'00:00:00.000000007'", "7"),
        (connect("long", "io.debezium.time.MicroTimestamp"), "'1970-01-01T00:00:01.000002'", "1000002"),
        (connect("long", "io.debezium.time.Date"), "5", "5"),
        (connect("long", "org.apache.kafka.connect.data.Timestamp"), "'1970-01-01T00:00:00.005Z'", "5"),
        (
            "{'type':'bytes','connect.name':'org.apache.kafka.connect.data.Decimal','connect.parameters':{'scale':'2'}}".to_owned(),
            "0.97",
            "'a'",
        ),
        (format!("['null',{VARIABLE}]"), "0.097", "{'io.debezium.data.VariableScaleDecimal':{'scale':3,'value':'a'}}"),
        ("'float'".to_owned(), "0.1", "0.1"),
        ("'double'".to_owned(), "'-Infinity'", "'-Infinity'"),
        ("'string'".to_owned(), r"'ä\n\u001b\u202e'", r"'ä\n\u001b\u202e'"),
    ] {
        let both = [JsonStyle::Readable, JsonStyle::Standard].map(|style| convert(&schema, readable, style));
        assert_eq!(both, [readable, standard], "{schema}");
    }
}

#[test]
fn unions_are_wrapped_only_where_plain_values_are_ambiguous() {
    let named = |name, field| {
        format!("{{'type':'record','name':'n.{name}','fields':[{{'name':'{field}','type':'int'}}]}}")
    };
    let (map, events) =
        ("{'type':'map','values':'long'}", format!("[{},{}]", named("A", "a"), named("B", "b")));
    for (schema, input, output) in [
        ("['null','string']".to_owned(), "{'string':'x'}", "'x'"),
        ("['null','double']".to_owned(), "'NaN'", "'NaN'"),
        ("['string','double']".to_owned(), "'NaN'", "'NaN'"),
        ("['string','double']".to_owned(), "{'double':'NaN'}", "{'double':'NaN'}"),
        ("['int','long']".to_owned(), "3000000000", "{'long':3000000000}"),
        ("['float','double']".to_owned(), "0.1", "{'double':0.1}"),
        ("['bytes','string']".to_owned(), "'text'", "{'string':'text'}"),
        (format!("['null',{map}]"), "{'map':1}", "{'map':1}"),
        (format!("['null',{map}]"), "{'map':{'a':1}}", "{'a':1}"),
        (format!("['int','long',{map}]"), "{'a':1}", "{'map':{'a':1}}"),
        (format!("['int','long',{}]", named("A", "int")), "{'int':1}", "{'int':1}"),
        (events.clone(), "{'b':1}", "{'n.B':{'b':1}}"),
        (events, "{'A':{'a':1}}", "{'n.A':{'a':1}}"),
    ] {
        assert_eq!(convert(&schema, input, JsonStyle::Readable), output, "{schema}");
    }
    assert_eq!(convert(&format!("['null',{MONEY}]"), "0.97", JsonStyle::Standard), "{'bytes':'a'}");
}

#[test]
fn input_may_use_other_spellings_and_leave_out_defaults() {
    let defaults =
        record("{'name':'b','type':'bytes','default':'ab'},{'name':'u','type':['long','int'],'default':1}");
    for (schema, input, output) in [
        (logical("long", "timestamp-millis"), "'2025-01-01 01:00+01:00'", "'2025-01-01T00:00:00.000Z'"),
        (logical("int", "date"), "1", "'1970-01-02'"),
        (MONEY.to_owned(), "'1.5'", "1.50"),
        (MONEY.to_owned(), "1.2300e2", "123.00"),
        ("'long'".to_owned(), " 1.0e3 ", "1000"),
        ("['null','long']".to_owned(), "'5'", "5"),
        ("['long','string']".to_owned(), "'5'", "'5'"),
        (format!("['null',{VARIABLE}]"), "{'scale':1,'value':'YQ=='}", "9.7"),
        (defaults, "{}", "{'b':'YWI=','u':{'long':1}}"),
    ] {
        assert_eq!(convert(&schema, input, JsonStyle::Readable), output, "{schema}");
    }
}

#[test]
fn errors_of_input_name_the_field() {
    let items = record(&format!(
        "{{'name':'items','type':{{'type':'array','items':['null',{}]}}}}",
        record("{'name':'price','type':MONEY}").replace("'R'", "'I'").replace("MONEY", MONEY)
    ));
    let twins = "[{'type':'record','name':'A','fields':[]},{'type':'record','name':'B','fields':[]}]";
    let instant = logical("long", "timestamp-millis");
    for (schema, input, error) in [
        (
            &*items,
            "{'items':[null,{'price':1.234}]}",
            "field items[1].price: 1.234 has more than 2 digits after the point",
        ),
        (
            &items,
            "{'items':[{'price':1234}]}",
            "field items[0].price: 1234 has more than 5 digits, of which 2 are after the point",
        ),
        (&items, "{'items':[{}]}", "field items[0].price: it is missing and has no default"),
        (&items, "{'items':[{'prise':1}]}", "field items[0].prise: I has no such field; did you mean price?"),
        (&items, "{'items':[5]}", "field items[0]: expected one of the types null, I, found 5"),
        (&items, "{'items':[],'items':[]}", "field items: it is set twice"),
        (twins, "{}", "the value fits A and B: write it as {'A': ...}"),
        ("'int'", "2147483648", "2147483648 is out of range for an int"),
        ("'long'", "1.5", "expected a long, found 1.5"),
        ("'long'", "'007'", "expected a long, found '007'"),
        ("{'type':'map','values':'int'}", "{'a':1,'b':2,'a':3}", "field a: it is set twice"),
        (
            &instant,
            "'2016-12-31T23:59:60Z'",
            "expected a timestamp with an offset, such as '2025-01-31T12:30:00Z', found '2016-12-31T23:59:60Z'",
        ),
        ("'float'", "1e39", "1e39 is out of range for a float"),
        (
            &instant,
            "'2025-01-01T00:00:00.0001Z'",
            "expected seconds with at most 3 digits after the point, found '2025-01-01T00:00:00.0001Z'",
        ),
        (
            &instant,
            "'2025-01-01T00:00'",
            "expected a timestamp with an offset, such as '2025-01-31T12:30:00Z', found '2025-01-01T00:00'",
        ),
    ] {
        assert_eq!(convert(schema, input, JsonStyle::Readable), error);
    }
}

#[test]
fn comments_are_allowed_outside_strings() {
    let schema = parse(
        "/* a ' */ {'type':'enum', // b\r\n'name':'E','doc':'\\' /* c */ //','symbols':['A'/**/]} // d",
    );
    assert_eq!(schema.text(), r#"{"type":"enum","name":"E","doc":"\" /* c */ //","symbols":["A"]}"#);
    assert!(parse_with("/*\n*/ 'int' /*", &[]).unwrap_err().to_string().ends_with("line 2 column 10"));
}

#[test]
fn decoded_values_that_break_a_rule_can_be_written_again() {
    for (schema, data) in [(logical("string", "uuid"), &b"\x06n/a"[..]), (MONEY.to_owned(), b"\x06\x7f\0\0")]
    {
        let (schema, mut out) = (parse(&schema), Vec::new());
        let json = decode_as(&schema, data, JsonStyle::Readable).unwrap();
        assert!(encode_as(&schema, &json, JsonStyle::Readable).is_err(), "{json}");
        schema.encode_again(json.as_bytes(), &Message::default(), JsonStyle::Readable, &mut out).unwrap();
        assert_eq!(out, data);
    }
}

#[test]
fn long_arrays_have_a_count_of_several_bytes() {
    let (schema, json) = (parse("{'type':'array','items':'boolean'}"), json!(vec![true; 9000]).to_string());
    let data = encode_as(&schema, &json, JsonStyle::Readable).unwrap();
    assert_eq!((&data[..4], data.len()), (&[0xd0, 0x8c, 1, 1][..], 9004));
}

#[test]
fn whole_schema_of_bytes_has_no_length() {
    assert_eq!(encode_as(&parse("'bytes'"), "\"YWI=\"", JsonStyle::Readable).unwrap(), b"ab");
    assert_eq!(decode_as(&parse("'bytes'"), b"ab", JsonStyle::Readable).unwrap(), "\"YWI=\"");
}

#[test]
fn damaged_data_is_explained_within_the_limits() {
    let (list, text) =
        (record("{'name':'next','type':['null','R']}"), record("{'name':'s','type':'string'}"));
    let most = [0xfe, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x01];
    for (schema, data, wanted) in [
        (&*text, &most[..], "field s: the data ends too early"),
        (&text, &[2, 0xff], "field s: the string is not valid UTF-8"),
        (&text, &[0, 0], "the data is 1 byte longer than its value"),
        (&list, &[4], "field next: the data selects branch 2, but there are 2"),
        (&list, &[2; 200], "nested more than 100 levels deep"),
        (&record("{'name':'r','type':'R'}"), &[], "nested more than 100 levels deep"),
        ("{'type':'array','items':'null'}", &most, "more than 1000000 items without data"),
        ("'long'", &[0xff; 11], "a number has more than 64 bits"),
    ] {
        let error = decode_as(&parse(schema), data, JsonStyle::Readable).unwrap_err();
        assert!(error.contains(wanted), "{schema}: {error}");
    }
    let sized_blocks = [1, 2, 6, 2, 8, 0];
    assert_eq!(
        decode_as(&parse("{'type':'array','items':'int'}"), &sized_blocks, JsonStyle::Readable).unwrap(),
        "[3,4]"
    );
}

#[test]
fn deepest_schemas_and_values_fit_the_stack_of_a_thread() {
    let chain = |length: usize| {
        let link = |index: usize| {
            let next = if index == length { json!("int") } else { json!(format!("T{}", index + 1)) };
            let text = json!({ "type": "record", "name": format!("T{index}"), "fields": [{ "name": "n", "type": next }] });
            Import { name: format!("T{index}"), text: text.to_string() }
        };
        Schema::parse(Format::Avro, "\"T1\"", &(1..=length).map(link).collect::<Vec<_>>())
    };
    assert!(chain(101).unwrap_err().to_string().contains("more than 100 levels"));
    let schema = chain(100).unwrap();
    let json = decode_as(&schema, &[2], JsonStyle::Readable).unwrap();
    assert_eq!(encode_as(&schema, &json, JsonStyle::Readable).unwrap(), [2]);
    assert_eq!(schema.incompatibilities_with_writer(&schema), []);
    let (list, data) = (parse(&record("{'name':'n','type':['null','R']}")), [&[2; 99][..], &[0]].concat());
    let json = decode_as(&list, &data, JsonStyle::Standard).unwrap();
    assert_eq!(encode_as(&list, &json, JsonStyle::Standard).unwrap(), data);
}

#[test]
fn incompatibilities_name_the_field_and_the_rule() {
    let field = |schema: &str| record(&format!("{{'name':'f','type':{schema}}}"));
    let symbols = |rest| field(&format!("{{'type':'enum','name':'E','symbols':{rest}}}"));
    let items = |schema: &str| field(&format!("['null',{{'type':'array','items':{schema}}}]"));
    let fixed = |rest| format!("{{'type':'fixed',{rest}}}");
    for (reader, writer, wanted) in [
        (field("'double'"), field("['int','float']"), ""),
        (
            record("{'name':'g','aliases':['f'],'type':'bytes'},{'name':'h','type':'int','default':0}"),
            field("'string'"),
            "",
        ),
        (record("{'name':'g','aliases':['f'],'type':'int'},{'name':'f','type':'int'}"), field("'int'"), ""),
        (symbols("['A'],'default':'A'"), symbols("['A','B']"), ""),
        (fixed("'name':'a.G','size':1,'aliases':['F']"), fixed("'name':'a.F','size':1"), ""),
        (field("['null','R']"), field("['R','null']"), ""),
        (
            field("'int'"),
            record(""),
            "R.f: the writer does not have this field, and the reader has no default for it",
        ),
        (
            field("'string'"),
            field("['null','string']"),
            "R.f: the writer may write null, which the reader cannot read as string",
        ),
        (
            items("'int'"),
            items("'long'"),
            "R.f[]: the writer may write long, which the reader cannot read as int",
        ),
        (
            field("['null','int']"),
            field("'string'"),
            "R.f: the writer may write string, and no type in the reader's union can read that",
        ),
        (
            symbols("['A']"),
            symbols("['A','B']"),
            "R.f: the writer may write B, which the reader's enum E lacks, and it has no default",
        ),
        (
            fixed("'name':'G','size':1"),
            fixed("'name':'F','size':2"),
            "G: the writer has fixed F, and the reader has fixed G without the alias F; G: the writer has 2 bytes, and the reader expects 1",
        ),
    ] {
        let found: Vec<String> = parse(&reader)
            .incompatibilities_with_writer(&parse(&writer))
            .iter()
            .map(ToString::to_string)
            .collect();
        assert_eq!(found.join("; "), wanted, "{reader} reads {writer}");
    }
}
