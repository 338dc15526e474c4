//! The three encodings from which an edited value is put together.
//!
//! The same value can have several encodings: the entries of a map have no order, and a decimal may be padded. Where the
//! encoder writes the same bytes before and after an edit, the user has changed nothing, so the stored bytes remain.

/// Encodings of a value, or of one of its parts.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Versions<T> {
    /// As the producer wrote it.
    pub stored: T,
    /// As the encoder writes it before the edit.
    pub before: T,
    /// As the encoder writes it after the edit.
    pub after: T,
}

impl<T> Versions<T> {
    /// Converts each version. Returns `None` if one conversion does.
    pub(crate) fn try_map<U>(self, convert: impl Fn(T) -> Option<U>) -> Option<Versions<U>> {
        Some(Versions {
            stored: convert(self.stored)?,
            before: convert(self.before)?,
            after: convert(self.after)?,
        })
    }
}

impl<'a> Versions<&'a [u8]> {
    /// Returns the result, unless it needs parts of both the stored and the edited bytes.
    pub(crate) fn whole(self) -> Option<&'a [u8]> {
        if self.before == self.after {
            return Some(self.stored);
        }
        (self.stored == self.before).then_some(self.after)
    }
}

#[cfg(test)]
mod tests {
    use crate::{Format, JsonStyle, Message, Schema};

    fn edited(schema: &Schema, stored: &[u8], old: &str, new: &str) -> Result<Vec<u8>, String> {
        let mut json = Vec::new();
        schema.decode(stored, &Message::default(), JsonStyle::Readable, &mut json).unwrap();
        let json = String::from_utf8(json).unwrap();
        assert!(json.contains(old), "{json}");
        schema
            .encode_edited(stored, json.replace(old, new).as_bytes(), &Message::default())
            .map_err(|error| error.to_string())
    }

    fn avro() -> Schema {
        let text = r#"{"type":"record","name":"Order","fields":[
            {"name":"id","type":{"type":"string","logicalType":"uuid"}},
            {"name":"ratio","type":"float"},
            {"name":"prices","type":{"type":"array","items":{"type":"bytes","logicalType":"decimal","precision":9}}},
            {"name":"next","type":["null","Order"]}]}"#;
        Schema::parse(Format::Avro, text, &[]).unwrap()
    }

    fn protobuf() -> Schema {
        let text = r#"syntax = "proto3"; message Order {
            int32 total = 1; map<string, int32> counts = 2; repeated int32 sizes = 3; Order next = 4; oneof by { bool a = 5; bool b = 6; } }"#;
        Schema::parse(Format::Protobuf, text, &[]).unwrap()
    }

    #[test]
    fn avro_keeps_an_invalid_uuid_the_bits_of_nan_and_a_padded_decimal() {
        let order = |price: u8| [b"\x02x\x01\0\xc0\xff\x04\x04\0\x07\x02", &[price][..], b"\0"].concat();
        let nested = |price: u8| [order(1), vec![2], order(price), vec![0]].concat();
        assert_eq!(edited(&avro(), &nested(8), "8", "9"), Ok(nested(9)));
        assert!(edited(&avro(), &nested(8), "8", "true").unwrap_err().contains("next.prices[1]"));
    }

    #[test]
    fn protobuf_keeps_its_order_unknown_fields_explicit_zeros_and_unpacked_numbers() {
        let order = |count: u8| {
            [
                b"\x78\x01\x18\x01\x18\x02\x08\0\x12\x05\x0a\x01z\x10",
                &[count][..],
                b"\x12\x05\x0a\x01a\x10\x01",
            ]
            .concat()
        };
        let nested = |count: u8| [vec![0x22, 22], order(count), order(1)].concat();
        assert_eq!(edited(&protobuf(), &nested(8), ":8", ":9"), Ok(nested(9)));
        assert_eq!(
            edited(&protobuf(), b"\x18\x01\x18\x02\x08\0", "[1,2]", "[3]").unwrap(),
            b"\x1a\x01\x03\x08\0"
        );
    }

    #[test]
    fn removed_member_of_a_oneof_does_not_reveal_the_one_that_it_had_replaced() {
        assert_eq!(edited(&protobuf(), b"\x28\x01\x30\x01", r#","b":true"#, ""), Ok(Vec::new()));
    }

    #[test]
    fn sample_of_a_recursive_schema_is_valid_and_has_its_fields() {
        let json = r##"{"properties":{"total":{"type":"integer","minimum":1},"state":{"enum":["NEW"]},"next":{"$ref":"#"}}}"##;
        let cases = [
            (avro(), r#"{"id":"00000000-0000-0000-0000-000000000000","ratio":0.0,"prices":[0],"next":null}"#),
            (protobuf(), r#"{"total":0,"counts":{},"sizes":[0],"a":false}"#),
            (
                Schema::parse(Format::Json, json, &[]).unwrap(),
                r#"{"total":1,"state":"NEW","next":{"total":1,"state":"NEW"}}"#,
            ),
        ];
        for (schema, expected) in cases {
            let sample = schema.sample(&Message::default());
            assert_eq!(sample, expected);
            schema
                .encode(sample.as_bytes(), &Message::default(), JsonStyle::Readable, &mut Vec::new())
                .unwrap();
        }
    }
}
