//! Avro's binary encoding to JSON, in one pass and without allocations.

use std::io::Write as _;

use uuid::Uuid;

use super::types::{Binary, Branch, DURATION_PARTS, Record, Type, TypeId, Types, Wrapping};
use crate::error::DataError;
use crate::format::JsonStyle;
use crate::json_output::{self, write_base64, write_chars, write_float, write_integer};
use crate::limits::{MAX_DEPTH, MAX_JSON_BYTES};
use crate::time::{self, Temporal};
use crate::{decimal, varint};

/// Number of items of one value that need no bytes, such as nulls. Their count alone could fill the memory.
const MAX_EMPTY_ITEMS: usize = 1_000_000;

/// Appends the JSON of one value, which must be all of `data`.
pub(super) fn decode(
    types: &Types,
    data: &[u8],
    style: JsonStyle,
    out: &mut Vec<u8>,
) -> Result<(), DataError> {
    let is_readable = style == JsonStyle::Readable;
    let out_limit = out.len() + MAX_JSON_BYTES;
    let mut decoder = Decoder { types, rest: data, out, is_readable, out_limit, empty_items: 0 };
    if types.is_raw_bytes() {
        return decoder.binary(data, Binary::Plain);
    }

    decoder.value(types.root, 0)?;
    match decoder.rest.len() {
        0 => Ok(()),
        count => Err(DataError::new(format!(
            "the data is {} longer than its value, so it was probably written with another schema",
            kr_text::count::counted(count, "byte")
        ))),
    }
}

/// Reads the bytes of one value, or returns `None` if it is invalid.
pub(super) fn read_value<'a>(types: &Types, id: TypeId, rest: &mut &'a [u8]) -> Option<&'a [u8]> {
    let out = &mut Vec::new();
    let mut decoder =
        Decoder { types, rest, out, is_readable: false, out_limit: MAX_JSON_BYTES, empty_items: 0 };
    decoder.value(id, 0).ok()?;
    rest.split_off(..rest.len() - decoder.rest.len())
}

fn write_string(bytes: &[u8], out: &mut Vec<u8>) -> Result<(), DataError> {
    json_output::write_string(bytes, out).map_err(|_| DataError::new("the string is not valid UTF-8"))
}

#[cold]
fn truncated() -> DataError {
    DataError::new("the data ends too early")
}

/// Reads a zigzag varint.
pub(super) fn read_long(rest: &mut &[u8]) -> Result<i64, DataError> {
    let mut zigzag = 0_u64;
    for (index, byte) in rest.iter().enumerate() {
        if index == 9 && *byte > 1 {
            return Err(DataError::new("a number has more than 64 bits"));
        }
        zigzag |= u64::from(byte & 0x7f) << (7 * index);
        if *byte < 0x80 {
            *rest = &rest[index + 1..];
            return Ok(varint::unzigzag(zigzag));
        }
    }
    Err(truncated())
}

fn read_int(rest: &mut &[u8]) -> Result<i32, DataError> {
    let number = read_long(rest)?;
    i32::try_from(number).map_err(|_| DataError::new(format!("{number} is too large for an int")))
}

fn read_fixed<'a>(rest: &mut &'a [u8], length: usize) -> Result<&'a [u8], DataError> {
    rest.split_off(..length).ok_or_else(truncated)
}

fn read_array<const N: usize>(rest: &mut &[u8]) -> Result<[u8; N], DataError> {
    read_fixed(rest, N)?.try_into().map_err(|_| truncated())
}

pub(super) fn read_bytes<'a>(rest: &mut &'a [u8]) -> Result<&'a [u8], DataError> {
    let length = read_long(rest)?;
    let length =
        usize::try_from(length).map_err(|_| DataError::new(format!("the length {length} is negative")))?;
    read_fixed(rest, length)
}

/// Reads the position of a branch or a symbol.
fn read_choice<'a, T>(rest: &mut &[u8], choices: &'a [T], noun: &str) -> Result<&'a T, DataError> {
    let index = read_long(rest)?;
    let choice = usize::try_from(index).ok().and_then(|index| choices.get(index));
    choice.ok_or_else(|| {
        DataError::new(format!("the data selects {noun} {index}, but there are {}", choices.len()))
    })
}

struct Decoder<'a> {
    types: &'a Types,
    rest: &'a [u8],
    out: &'a mut Vec<u8>,
    is_readable: bool,
    /// Length of `out` at which the value is too large.
    out_limit: usize,
    empty_items: usize,
}

impl Decoder<'_> {
    /// Reads one value of a type from the remaining data, and appends its JSON.
    fn value(&mut self, id: TypeId, depth: usize) -> Result<(), DataError> {
        let rest = &mut self.rest;
        match &self.types[id] {
            Type::Null => self.out.extend_from_slice(b"null"),
            Type::Boolean => self.out.extend_from_slice(match read_array(rest)? {
                [0] => b"false",
                [1] => b"true",
                [byte] => return Err(DataError::new(format!("the byte {byte} is not a boolean"))),
            }),
            Type::Int(temporal) => read_int(rest).map(|number| self.integer(number.into(), *temporal))?,
            Type::Long(temporal) => read_long(rest).map(|number| self.integer(number, *temporal))?,
            Type::Float => read_array(rest).map(|bytes| write_float(f32::from_le_bytes(bytes), self.out))?,
            Type::Double => read_array(rest).map(|bytes| write_float(f64::from_le_bytes(bytes), self.out))?,
            Type::Bytes(logical) => read_bytes(rest).and_then(|bytes| self.binary(bytes, *logical))?,
            Type::Fixed(fixed) => {
                read_fixed(rest, fixed.size).and_then(|bytes| self.binary(bytes, fixed.logical))?
            }
            Type::String { .. } => write_string(read_bytes(rest)?, self.out)?,
            Type::Enum(named) => {
                write_string(read_choice(rest, &named.symbols, "symbol")?.as_bytes(), self.out)?
            }
            Type::Array(items) => self.blocks(*b"[]", depth, |this, index| {
                this.value(*items, depth + 1).map_err(|error| error.in_item(index))
            })?,
            Type::Map(values) => self.blocks(*b"{}", depth, |this, _| {
                let key = read_bytes(&mut this.rest)?;
                write_string(key, this.out)?;
                this.out.push(b':');
                this.value(*values, depth + 1).map_err(|error| error.in_field(&String::from_utf8_lossy(key)))
            })?,
            Type::Record(record) if record.is_decimal && self.is_readable => {
                let scale = read_int(rest)?;
                decimal::write(read_bytes(rest)?, scale, self.out)?;
            }
            Type::Record(record) => self.record(record, depth)?,
            Type::Union(branches) => {
                read_choice(rest, branches, "branch").and_then(|branch| self.branch(branch, depth))?
            }
        }
        Ok(())
    }

    fn integer(&mut self, number: i64, temporal: Option<Temporal>) {
        if !temporal.is_some_and(|temporal| self.is_readable && time::write(temporal, number, self.out)) {
            write_integer(number, self.out);
        }
    }

    fn binary(&mut self, mut bytes: &[u8], logical: Binary) -> Result<(), DataError> {
        match logical {
            _ if !self.is_readable => write_chars(bytes.iter().copied().map(char::from), self.out),
            Binary::Plain => write_base64(bytes, self.out),
            Binary::Decimal { scale, .. } => decimal::write(bytes, scale, self.out)?,
            Binary::BigDecimal => decimal::write(read_bytes(&mut bytes)?, read_int(&mut bytes)?, self.out)?,
            Binary::Uuid => {
                let uuid = Uuid::from_bytes(read_array(&mut bytes)?).hyphenated();
                write_string(uuid.encode_lower(&mut Uuid::encode_buffer()).as_bytes(), self.out)?;
            }
            Binary::Duration => {
                for (before, part) in ['{', ',', ','].into_iter().zip(DURATION_PARTS) {
                    let number = u32::from_le_bytes(read_array(&mut bytes)?);
                    _ = write!(self.out, "{before}\"{part}\":{number}");
                }
                self.out.push(b'}');
            }
        }
        Ok(())
    }

    fn check_limits(&self, depth: usize) -> Result<(), DataError> {
        if depth >= MAX_DEPTH {
            Err(DataError::too_deep())
        } else if self.out.len() > self.out_limit {
            Err(DataError::too_large())
        } else {
            Ok(())
        }
    }

    fn record(&mut self, record: &Record, depth: usize) -> Result<(), DataError> {
        self.check_limits(depth)?;
        self.out.push(b'{');
        for (index, field) in record.fields.iter().enumerate() {
            if index > 0 {
                self.out.push(b',');
            }
            self.out.extend_from_slice(field.key.as_bytes());
            self.value(field.type_id, depth + 1).map_err(|error| error.in_field(&field.name))?;
        }
        self.out.push(b'}');
        Ok(())
    }

    /// Writes the items of an array or map. A block with a negative count also has its size in bytes.
    fn blocks(
        &mut self,
        [open, close]: [u8; 2],
        depth: usize,
        item: impl Fn(&mut Self, usize) -> Result<(), DataError>,
    ) -> Result<(), DataError> {
        self.check_limits(depth)?;
        self.out.push(open);

        let mut index = 0;
        loop {
            let count = read_long(&mut self.rest)?;
            if count == 0 {
                break;
            }
            if count < 0 {
                read_long(&mut self.rest)?;
            }

            for _ in 0..count.unsigned_abs() {
                if index > 0 {
                    self.out.push(b',');
                }
                let before = self.rest.len();
                item(self, index)?;
                index += 1;

                // Items such as null take no bytes, so the length of the data does not limit their number.
                self.empty_items += usize::from(self.rest.len() == before);
                if self.empty_items > MAX_EMPTY_ITEMS {
                    return Err(DataError::new(format!(
                        "the value has more than {MAX_EMPTY_ITEMS} items without data"
                    )));
                }
                self.check_limits(depth)?;
            }
        }

        self.out.push(close);
        Ok(())
    }

    fn branch(&mut self, branch: &Branch, depth: usize) -> Result<(), DataError> {
        let member = &self.types[branch.type_id];
        let wrapping =
            if self.is_readable || matches!(member, Type::Null) { branch.wrapping } else { Wrapping::Always };
        if wrapping != Wrapping::Always {
            let rest = self.rest;
            let start = self.out.len();
            self.value(branch.type_id, depth)?;
            let is_float = matches!(member, Type::Float | Type::Double);
            let is_quoted = || self.out[start] == b'"';
            if wrapping == Wrapping::Never || is_float != is_quoted() {
                return Ok(());
            }
            self.rest = rest;
            self.out.truncate(start);
        }

        self.out.push(b'{');
        self.out.extend_from_slice(branch.key.as_bytes());
        self.value(branch.type_id, depth)?;
        self.out.push(b'}');
        Ok(())
    }
}
