//! Tests of splitting input into records: delimiters, formats, encodings and lengths.

use proptest::prelude::*;
use serde_json::{Value, json};

use super::splitter::{ALWAYS_READ_BYTES, OLD_MAC};
use super::*;

/// Reader that returns a few bytes at a time.
struct Slow(Vec<u8>, usize);

impl Read for Slow {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.1.min(self.0.len()).min(buffer.len());
        buffer[..count].copy_from_slice(&self.0[..count]);
        self.0.drain(..count);
        Ok(count)
    }
}

fn values(input: &[u8], step: usize, cut: Cut) -> Vec<String> {
    let source = Source::Stdin(Box::new(Slow(input.to_vec(), step)));
    let value =
        |input: Input| String::from_utf8(input.record.unwrap().value.unwrap_or_default().to_vec()).unwrap();
    read_one(source, cut, Recipe::plain("t")).map(Result::unwrap).map(value).collect()
}

proptest! {
    // Each read clears a large buffer, which is slow without optimisation.
    #![proptest_config(ProptestConfig::with_cases(if option_env!("KR_TEST_LONG").is_some() { 256 } else { 32 }))]

    #[test]
    fn records_are_split_at_delimiters_for_any_read_size(
        records in prop::collection::vec("[a-c-]{0,5}", 0..6),
        step in 1usize..9,
        ends in any::<bool>(),
    ) {
        for delimiter in ["\n", "--|"] {
            let mut input = records.join(delimiter);
            if ends && !records.is_empty() {
                input.push_str(delimiter);
            }
            let mut expected = records.clone();
            // There is no record after the last delimiter.
            if !ends && expected.last().is_some_and(String::is_empty) {
                expected.pop();
            }
            let cut = Cut::Delimiter(delimiter.as_bytes().to_vec());
            prop_assert_eq!(values(input.as_bytes(), step, cut), expected);
        }
    }
}

fn records(input: &[u8], cut: Cut, recipe: Recipe) -> Vec<String> {
    let source = Source::Stdin(Box::new(Slow(input.to_vec(), 3)));
    let text = |data: Option<Bytes>| data.map_or("null".into(), |data| data.escape_ascii().to_string());
    let record = |input: Input| match input.record {
        Ok(record) => format!("{} {}={}", input.origin.number, text(record.key), text(record.value)),
        Err(why) => format!("{} {why}", input.origin.number),
    };
    read_one(source, cut, recipe).map(Result::unwrap).map(record).collect()
}

fn json_records(input: &str, json_layout: JsonLayout) -> Vec<String> {
    let recipe = Recipe { encodes_values: true, json_layout, ..Recipe::plain("t") };
    let found = records(input.as_bytes(), Cut::Delimiter(b"\n".to_vec()), recipe);
    found.iter().map(|record| record.replace("null=", "").replace("\\\"", "'")).collect()
}

proptest! {
    // Each read clears a large buffer, which is slow without optimisation.
    #![proptest_config(ProptestConfig::with_cases(if option_env!("KR_TEST_LONG").is_some() { 256 } else { 32 }))]

    #[test]
    fn json_values_and_array_elements_are_found_for_any_layout_and_read_size(
        items in prop::collection::vec((any::<f64>(), "[]\\[{},\"\n a]{0,4}", any::<bool>()), 0..5),
        (is_array, is_pretty, has_returns) in any::<(bool, bool, bool)>(),
        step in 1usize..9,
    ) {
        let item = |(number, text, is_bare): (f64, String, bool)| match is_bare && is_array {
            true => json!(number),
            false => json!({ "n": [number], "t": { "t": text } }),
        };
        let items: Vec<Value> = items.into_iter().map(item).collect();
        let print = |value: &Value| if is_pretty { format!("{value:#}\n") } else { format!("{value}\n") };
        let text = if is_array { print(&json!(items)) } else { items.iter().map(print).collect() };
        let text = if has_returns { text.replace('\n', "\r\n") } else { text };
        let recipe = Recipe { json_layout: JsonLayout::ValuesAndArrays, ..Recipe::plain("t") };
        let source = Source::Stdin(Box::new(Slow(text.into_bytes(), step)));
        let value = |input: Input| serde_json::from_slice(&input.record.unwrap().value.unwrap()).unwrap();
        let found: Vec<Value> = read_one(source, Cut::Delimiter(b"\n".to_vec()), recipe).map(Result::unwrap).map(value).collect();
        prop_assert_eq!(found, items);
    }
}

#[test]
fn array_is_one_record_unless_it_is_to_be_split() {
    assert_eq!(json_records("[1,2]\n[\n3\n]\n", JsonLayout::Values), ["1 [1,2]", "2 [\\n3\\n]"]);
    assert_eq!(json_records("[1,2]\n[\n3\n]\n", JsonLayout::ValuesAndArrays), ["1 1", "2 2", "3 3"]);
}

#[test]
fn damaged_json_is_reported_and_no_part_of_it_is_dropped() {
    let read = |input| json_records(input, JsonLayout::ValuesAndArrays);
    assert_eq!(read("a b\n\n{\"a\":1\n{} x\n{}\n"), ["1 a b", "3 {'a':1", "4 {} x", "5 {}"]);
    assert_eq!(read("[1 2]"), ["1 1", "2 expected , or ] before it"]);
    assert_eq!(read("[1,\n"), ["1 1", "2 the array has no closing ]"]);
    assert_eq!(
        read("{\n\"a\": 1\n\"b\": 2\n}\n"),
        ["1 invalid JSON: expected `,` or `}` at line 3 column 1 of the record"]
    );
}

#[test]
fn windows_text_gives_the_same_records_as_plain_text() {
    let text = "k:1\r\n\r\ngone:\r\nb:2";
    let utf16: Vec<u8> = format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    let recipe = |is_binary| Recipe {
        key_delimiter: Some(b":".to_vec()),
        empty_is_null: true,
        is_binary,
        ..Recipe::plain("t")
    };
    let lines = || Cut::Delimiter(b"\n".to_vec());
    for bytes in [text.as_bytes(), format!("\u{feff}{text}").as_bytes(), &utf16] {
        assert_eq!(records(bytes, lines(), recipe(false)), ["1 k=1", "3 gone=null", "4 b=2"]);
    }
    let kept = records(b"\xef\xbb\xbfk:1\r\n", lines(), recipe(true));
    assert_eq!(kept, [r"1 \xef\xbb\xbfk=1\r"]);
    assert_eq!(records(b"a\r\n\r\n", lines(), Recipe::plain("t")), ["1 null=a", "2 null="]);
    assert_eq!(records(b"a\rb\r", lines(), Recipe::plain("t")), [format!("1 {OLD_MAC}")]);
}

#[test]
fn compressed_input_is_refused_unless_it_is_binary_or_one_record() {
    let read = |cut, recipe| {
        let source = Source::Stdin(Box::new(Slow(b"\x1f\x8b\x08\0a\nb".to_vec(), 2)));
        read_one(source, cut, recipe).collect::<Result<Vec<_>, _>>().map(|inputs| inputs.len())
    };
    let lines = || Cut::Delimiter(b"\n".to_vec());
    assert!(read(lines(), Recipe::plain("t")).unwrap_err().source.to_string().contains("`gzip -dc`"));
    assert_eq!(read(lines(), Recipe { is_binary: true, ..Recipe::plain("t") }).unwrap(), 2);
    assert_eq!(read(Cut::File, Recipe::plain("t")).unwrap(), 1);
}

#[test]
fn first_record_in_another_encoding_is_marked() {
    let marked = |input: &[u8], recipe: Recipe| {
        let source = Source::Stdin(Box::new(Slow(input.to_vec(), 3)));
        let inputs = read_one(source, Cut::Delimiter(b"\n".to_vec()), recipe).map(Result::unwrap);
        inputs.filter(|input| input.encoding.is_some()).map(|input| input.origin.number).collect::<Vec<_>>()
    };
    let text = b"Kaese\nK\xe4se\nM\xfcsli\n";
    assert_eq!(marked(text, Recipe::plain("t")), [2]);
    assert_eq!(marked(b"ok\nu\0t\0f\0", Recipe::plain("t")), [2]);
    assert!(marked("Käse\n".as_bytes(), Recipe::plain("t")).is_empty());
    assert!(marked(text, Recipe { is_binary: true, ..Recipe::plain("t") }).is_empty());
}

#[test]
fn blank_lines_between_json_records_are_skipped() {
    let recipe = Recipe { is_json: true, ..Recipe::plain("t") };
    let input = b"{\"value\":\"1\"}\n\n  \r\n{\"value\":\"2\"}\n";
    assert_eq!(records(input, Cut::Delimiter(b"\n".to_vec()), recipe), ["1 null=1", "4 null=2"]);
}

#[test]
fn line_with_a_wrong_format_is_named_in_the_error() {
    let cut = || Cut::Format(RecordReader::parse("%k,%v\\n").unwrap());
    let recipe = || Recipe::plain("t");
    assert_eq!(cut().unit(), "line");
    assert_eq!(records(b"\xef\xbb\xbf1,a\r\n\r\n3,b\r\n", cut(), recipe()), ["1 1=a", "3 3=b"]);
    assert_eq!(
        records(b"1,apples\nbroken line\n3,pears\n", cut(), recipe()),
        ["1 1=apples", "2 the line ends before \",\"", "3 3=pears"]
    );
}

#[test]
fn line_longer_than_the_buffer_is_read() {
    let mut input = vec![b'x'; 5 * READ_BYTES];
    input.extend_from_slice(b"\nend");
    let values = values(&input, usize::MAX, Cut::Delimiter(b"\n".to_vec()));
    assert_eq!(values.iter().map(String::len).collect::<Vec<_>>(), [5 * READ_BYTES, 3]);
}

#[test]
fn empty_file_is_an_empty_record() {
    assert_eq!(values(b"a\nb\n", 3, Cut::File), ["a\nb\n"]);
    assert_eq!(values(b"", 3, Cut::File), [""]);
}

/// Limit in these tests.
const LIMIT: usize = 2 * ALWAYS_READ_BYTES;

fn read_one(source: Source, cut: Cut, recipe: Recipe) -> impl Iterator<Item = Result<Input, Unreadable>> {
    let rules = InputRules { cut, recipe, keeps_raw: false };
    let mut inputs = Inputs::read(vec![source], rules, Box::new(|| LIMIT));
    std::iter::from_fn(move || inputs.receiver.blocking_recv()).flatten().flat_map(|event| match event {
        InputEvent::Records(batch) => batch.into_iter().map(Ok).collect(),
        InputEvent::End(Err(error)) => vec![Err(error)],
        _ => Vec::new(),
    })
}

/// Returns the position of each record with its length or its error.
fn outcomes(input: impl Read + Send + 'static, cut: Cut) -> Vec<String> {
    let outcome = |input| match input {
        Ok(Input { origin, record: Ok(record), .. }) => format!("{origin}: {}", record.value.unwrap().len()),
        Ok(Input { origin, record: Err(error), .. }) => format!("{origin}: {error}"),
        Err(Unreadable { source, .. }) => source.to_string(),
    };
    read_one(Source::Stdin(Box::new(input)), cut, Recipe::plain("t")).map(outcome).collect()
}

fn too_long(origin: &str) -> String {
    format!("{origin}: {}", BadInput::TooLong(LIMIT))
}

#[test]
fn record_above_the_limit_is_skipped_up_to_its_delimiter() {
    // The second delimiter is split between two reads.
    let long = io::repeat(b'x').take(2 * LIMIT as u64);
    let input = (&b"a--|"[..]).chain(long).chain(&b"--"[..]).chain(&b"|last"[..]);
    assert_eq!(
        outcomes(input, Cut::Delimiter(b"--|".to_vec())),
        ["record 1: 1", &too_long("record 2"), "record 3: 4"]
    );
}

#[test]
fn endless_input_is_refused_in_every_mode() {
    let format = |text| Cut::Format(RecordReader::parse(text).unwrap());
    assert_eq!(outcomes(io::repeat(b'x'), Cut::File), [too_long("record 1")]);
    assert_eq!(outcomes(io::repeat(b'x'), format("%k,%v\\n")), [too_long("line 1")]);
    assert_eq!(outcomes(io::repeat(b'x'), format("%V{big32}%v")), [too_long("record 1")]);
    let lines = Cut::Delimiter(b"\n".to_vec());
    assert_eq!(outcomes(io::repeat(b'x'), lines), ["line 1 has no end within 256 MiB"]);
}

/// Returns the file of `--failed` and the unread positions if no record of these sources is sent.
async fn saved(sources: &[&[u8]], cut: Cut) -> (Vec<u8>, String) {
    let directory = tempfile::tempdir().unwrap();
    let rules = InputRules { cut, recipe: Recipe::plain("t"), keeps_raw: true };
    let mut file = FailedFile::create(&directory.path().join("failed"), &rules).unwrap();
    let source = |bytes: &&[u8]| Source::Stdin(Box::new(io::Cursor::new(bytes.to_vec())));
    let mut inputs = Inputs::read(sources.iter().map(source).collect(), rules, Box::new(|| LIMIT));
    let mut unread = Unread::default();
    unread.read_rest(&mut inputs, Some(&mut file)).await;
    unread.give_up(inputs, Some(&mut file));
    file.finish().unwrap();
    assert!(unread.unsaved.is_empty(), "{}", unread.unsaved);
    (std::fs::read(file.path()).unwrap(), unread.origins.to_string())
}

#[tokio::test]
async fn saved_input_gives_the_same_records_again() {
    let lines = || Cut::Delimiter(b"\n".to_vec());
    let format = |text| Cut::Format(RecordReader::parse(text).unwrap());
    for (sources, cut, expected, positions) in [
        (&[&b"a\r\n\nb"[..], b"c\r", b"d"][..], lines(), &b"a\r\n\nb\nc\r\r\nd"[..], "line 1-3, 1, 1"),
        (&[b"\xef\xbb\xbfa\n", b"\xff\xfeb\0\n\0"], lines(), b"a\nb\n", "line 1, 1"),
        // The second mark is part of the record.
        (&[b"\xef\xbb\xbf\xef\xbb\xbfa\n"], lines(), b"\xef\xbb\xbf\xef\xbb\xbfa\n", "line 1"),
        (&[b"a\0b", b"c\0"], Cut::Delimiter(vec![0]), b"a\0b\0c\0", "record 1-2, 1"),
        (&[b"1,a\nbroken\n3,b", b"4,c\n"], format("%k,%v\\n"), b"1,a\nbroken\n3,b\n4,c\n", "line 1-3, 1"),
        (&[b"1:a?:b1:c"], format("%V:%v"), b"1:a?:b1:c", "record 1-2, 3 to the end"),
    ] {
        let (bytes, unread) = saved(sources, cut).await;
        assert_eq!(
            (bytes.escape_ascii().to_string(), &*unread),
            (expected.escape_ascii().to_string(), positions)
        );
    }
}

#[tokio::test]
async fn input_longer_than_the_buffer_or_the_limit_is_saved_completely() {
    let input = [&b"a\n".repeat(READ_BYTES)[..], &vec![b'x'; 2 * LIMIT], b"\nlast\n"].concat();
    let (bytes, unread) = saved(&[&input], Cut::Delimiter(b"\n".to_vec())).await;
    assert!(bytes == input);
    assert_eq!(unread, format!("line 1-{}", READ_BYTES + 2));
    let (bytes, _) = saved(&[&input], Cut::Format(RecordReader::parse("%V:%v").unwrap())).await;
    assert!(bytes == input);
}

fn documents(input: &str) -> Vec<String> {
    let recipe = Recipe { json_layout: JsonLayout::Documents, ..Recipe::plain("t") };
    records(input.as_bytes(), Cut::Delimiter(b"\n".to_vec()), recipe)
}

#[test]
fn indented_documents_give_the_records_of_their_lines() {
    let (one, other) = (json!({ "id": 1, "note": "a } b", "items": [{ "n": 2 }] }), json!({ "id": 2 }));
    let expected = documents(&format!("{one}\n{other}\n"));
    for input in [format!("{one:#}\n\n{other:#}\n"), format!("{one:#}{other:#}"), format!("{one}\n{other:#}")]
    {
        assert_eq!(documents(&input), expected, "{input}");
        assert_eq!(documents(&input.replace('\n', "\r\n")), expected, "{input}");
    }
}

/// Returns the values of a text that is read in steps of this size.
fn json_values(text: &str, step: usize, json_layout: JsonLayout) -> Vec<Bytes> {
    let source = Source::Stdin(Box::new(Slow(text.into(), step)));
    let inputs =
        read_one(source, Cut::Delimiter(b"\n".to_vec()), Recipe { json_layout, ..Recipe::plain("t") });
    inputs.map(|input| input.unwrap().record.unwrap().value.unwrap()).collect()
}

proptest! {
    // Each read clears a large buffer, which is slow without optimisation.
    #![proptest_config(ProptestConfig::with_cases(if option_env!("KR_TEST_LONG").is_some() { 2048 } else { 48 }))]

    #[test]
    fn joined_files_with_marks_give_the_records_of_each_file(
        files in prop::collection::vec(("[}{a\u{feff}\u{bf}]{0,3}", 0..4, "(\r?\n)?"), 1..5),
        layout in prop::sample::select(vec![JsonLayout::Documents, JsonLayout::Values, JsonLayout::ValuesAndArrays]),
        step in prop_oneof![1usize..9, Just(usize::MAX)],
    ) {
        let file = |(text, form, end): &(String, i32, String)| match form {
            0 => "\u{feff}".to_owned(),
            1 => format!("\u{feff}{{\"t\": \"{text}\"}}{end}"),
            _ => format!("\u{feff}{:#}{end}", json!({ "t": text })),
        };
        let files: Vec<String> = files.iter().map(file).collect();

        let separately: Vec<Bytes> = files.iter().flat_map(|file| json_values(file, usize::MAX, layout)).collect();
        prop_assert_eq!(json_values(&files.concat(), step, layout), separately);
    }
}

#[test]
fn skipped_mark_does_not_change_line_numbers() {
    assert_eq!(documents("\u{feff}{}\n\u{feff}{}\n\u{feff}{}"), ["1 null={}", "2 null={}", "3 null={}"]);
    let arrays = "\u{feff}[1]\u{feff}[\n2\n]\n\u{feff}[3]";
    assert_eq!(json_records(arrays, JsonLayout::ValuesAndArrays), ["1 1", "2 2", "3 3"]);
    assert_eq!(json_records(arrays, JsonLayout::Values), ["1 [1]", "2 [\\n2\\n]", "3 [3]"]);
}

#[test]
fn text_with_brackets_stays_lines() {
    for input in [
        "[INFO] started\n{\n  \"a\": 1\n}\n",
        "{\n  return 1;\n}\n",
        "[1, 2]\n[3]\n",
        "{\"cut\":\n{\"id\":2}\n{\"id\":3}\n",
        "{name} has left\n\n[\n",
        "[INFO] one\n\u{feff}[INFO] two\n\u{feff}{}\n",
        "{\"cut\":\u{feff}{\"id\":2}\n{}\u{feff}text\n{}{}\n\u{feff}text\n",
    ] {
        assert_eq!(
            documents(input),
            records(input.as_bytes(), Cut::Delimiter(b"\n".to_vec()), Recipe::plain("t"))
        );
    }
}

#[test]
fn ambiguous_or_broken_json_gives_no_record_and_names_an_option() {
    for (input, option) in
        [("[\n  {\"id\": 1}\n]\n", "--file-per-record"), ("{\n  \"id\": 1,\n}\n", "--binary")]
    {
        assert!(matches!(&documents(input)[..], [only] if only.contains(option)), "{input}");
    }

    let recipe = Recipe { key_delimiter: Some(b":".to_vec()), ..Recipe::plain("t") };
    assert!(recipe.record(r#"{"id":1}:paid"#.into()).unwrap_err().contains("-K"));
    assert_eq!(recipe.record(r#"[1]:{"id":1}"#.into()).unwrap().0.key.unwrap(), "[1]");
}
