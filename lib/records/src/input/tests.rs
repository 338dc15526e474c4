//! Tests of splitting input into records: delimiters, formats, encodings and lengths.

use proptest::prelude::*;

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
    let mut batches = read_one(source, cut, Recipe::plain("t"));
    let mut values = Vec::new();
    while let Some(batch) = batches.blocking_recv() {
        for input in batch.unwrap() {
            let value = input.record.unwrap().value.unwrap_or_default();
            values.push(String::from_utf8(value.to_vec()).unwrap());
        }
    }
    values
}

proptest! {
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
    let mut batches = read_one(source, cut, recipe);
    let mut records = Vec::new();
    let text =
        |data: Option<bytes::Bytes>| data.map_or("null".into(), |data| data.escape_ascii().to_string());
    while let Some(batch) = batches.blocking_recv() {
        records.extend(batch.unwrap().into_iter().map(|input| match input.record {
            Ok(record) => format!("{} {}={}", input.origin.number, text(record.key), text(record.value)),
            Err(why) => format!("{} {why}", input.origin.number),
        }));
    }
    records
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
fn first_record_in_another_encoding_is_marked() {
    let marked = |input: &[u8], recipe: Recipe| {
        let source = Source::Stdin(Box::new(Slow(input.to_vec(), 3)));
        let mut batches = read_one(source, Cut::Delimiter(b"\n".to_vec()), recipe);
        let mut marked = Vec::new();
        while let Some(batch) = batches.blocking_recv() {
            let first = batch.unwrap().into_iter().filter(|input| input.encoding.is_some());
            marked.extend(first.map(|input| input.origin.number));
        }
        marked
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
    assert_eq!(unit_name(&cut()), "line");
    assert_eq!(records(b"\xef\xbb\xbf1,a\r\n\r\n3,b\r\n", cut(), recipe()), ["1 1=a", "3 3=b"]);
    assert_eq!(
        records(b"1,apples\nbroken line\n3,pears\n", cut(), recipe()),
        ["1 1=apples", "2 the line ends before \",\""]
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

fn read_one(source: Source, cut: Cut, recipe: Recipe) -> InputBatches {
    read(vec![source], cut, recipe, Box::new(|| LIMIT))
}

/// Returns the position of each record with its length or its error.
fn outcomes(input: impl Read + Send + 'static, cut: Cut) -> Vec<String> {
    let mut batches = read_one(Source::Stdin(Box::new(input)), cut, Recipe::plain("t"));
    let inputs = std::iter::from_fn(|| batches.blocking_recv()).flat_map(Result::unwrap);
    let outcome = |input: Input| match input.record {
        Ok(record) => format!("{}: {}", input.origin, record.value.unwrap().len()),
        Err(error) => format!("{}: {error}", input.origin),
    };
    inputs.map(outcome).collect()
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
    let end = "line 1: it has no end within 256 MiB, so the rest is not read";
    assert_eq!(
        outcomes(io::repeat(b'x'), Cut::Delimiter(b"\n".to_vec())),
        [too_long("line 1").as_str(), end]
    );
}
