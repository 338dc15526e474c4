//! Adapters for the values that recordings store differently from the default of `postcard`.
//!
//! A field selects one with `#[serde(with = "As::<Micros>")]`. [`crate::recording::stored`] describes the format.

use std::marker::PhantomData;
use std::time::Duration;

use crossterm::event::KeyCode;
use serde::de::{EnumAccess, Error as _, VariantAccess, Visitor};
use serde::ser::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_with::de::DeserializeAsWrap;
use serde_with::ser::SerializeAsWrap;
use serde_with::{DeserializeAs, Same, SerializeAs};

/// Stores a duration in microseconds.
pub struct Micros;

impl SerializeAs<Duration> for Micros {
    fn serialize_as<S: Serializer>(duration: &Duration, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_u64(u64::try_from(duration.as_micros()).unwrap_or(u64::MAX))
    }
}

impl<'de> DeserializeAs<'de, Duration> for Micros {
    fn deserialize_as<D: Deserializer<'de>>(deserializer: D) -> Result<Duration, D::Error> {
        u64::deserialize(deserializer).map(Duration::from_micros)
    }
}

/// Applies an adapter to the elements of a vector. The feature of `serde_with` for this would add many unused crates to
/// the lock file.
pub struct ListOf<A>(PhantomData<A>);

impl<T, A: SerializeAs<T>> SerializeAs<Vec<T>> for ListOf<A> {
    fn serialize_as<S: Serializer>(list: &Vec<T>, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(list.iter().map(SerializeAsWrap::<T, A>::new))
    }
}

impl<'de, T, A: DeserializeAs<'de, T>> DeserializeAs<'de, Vec<T>> for ListOf<A> {
    fn deserialize_as<D: Deserializer<'de>>(deserializer: D) -> Result<Vec<T>, D::Error> {
        let list = Vec::<DeserializeAsWrap<T, A>>::deserialize(deserializer)?;
        Ok(list.into_iter().map(DeserializeAsWrap::into_inner).collect())
    }
}

/// Stores a result with 0 for `Err` and 1 for `Ok`. `A` is the adapter for the value.
pub struct ErrFirst<A = Same>(PhantomData<A>);

#[derive(Serialize, Deserialize)]
enum StoredResult<T, E> {
    Err(E),
    Ok(T),
}

impl<T, E: Serialize, A: SerializeAs<T>> SerializeAs<Result<T, E>> for ErrFirst<A> {
    fn serialize_as<S: Serializer>(result: &Result<T, E>, serializer: S) -> Result<S::Ok, S::Error> {
        let result = result.as_ref().map(SerializeAsWrap::<T, A>::new);
        result.map_or_else(StoredResult::Err, StoredResult::Ok).serialize(serializer)
    }
}

impl<'de, T, E: Deserialize<'de>, A: DeserializeAs<'de, T>> DeserializeAs<'de, Result<T, E>> for ErrFirst<A> {
    fn deserialize_as<D: Deserializer<'de>>(deserializer: D) -> Result<Result<T, E>, D::Error> {
        Ok(match StoredResult::<DeserializeAsWrap<T, A>, E>::deserialize(deserializer)? {
            StoredResult::Ok(value) => Ok(value.into_inner()),
            StoredResult::Err(error) => Err(error),
        })
    }
}

/// Keys that the program uses, besides characters. Recordings contain their positions, so new ones belong at the end.
const KEYS: [KeyCode; 14] = {
    use KeyCode::*;
    [Enter, Esc, Tab, BackTab, Backspace, Delete, Up, Down, Left, Right, Home, End, PageUp, PageDown]
};

/// Returns true if the program uses this key, so that recordings can store it.
pub fn is_known_key(code: KeyCode) -> bool {
    matches!(code, KeyCode::Char(_)) || KEYS.contains(&code)
}

/// Stores a character as 0 and its code point, and any other key as its position in [`KEYS`], starting at 1.
pub struct KeyNumber;

impl SerializeAs<KeyCode> for KeyNumber {
    fn serialize_as<S: Serializer>(code: &KeyCode, serializer: S) -> Result<S::Ok, S::Error> {
        if let KeyCode::Char(character) = code {
            return (0_u32, u32::from(*character)).serialize(serializer);
        }
        let index = KEYS.iter().position(|key| key == code).ok_or_else(|| S::Error::custom("unknown key"))?;
        (index + 1).serialize(serializer)
    }
}

impl<'de> DeserializeAs<'de, KeyCode> for KeyNumber {
    fn deserialize_as<D: Deserializer<'de>>(deserializer: D) -> Result<KeyCode, D::Error> {
        deserializer.deserialize_enum("KeyCode", &[], Self)
    }
}

impl<'de> Visitor<'de> for KeyNumber {
    type Value = KeyCode;

    fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("a key")
    }

    fn visit_enum<A: EnumAccess<'de>>(self, data: A) -> Result<KeyCode, A::Error> {
        let code = match data.variant::<usize>()? {
            (0, character) => char::from_u32(character.newtype_variant()?).map(KeyCode::Char),
            (number, _) => KEYS.get(number - 1).copied(),
        };
        code.ok_or_else(|| A::Error::custom("unknown key"))
    }
}
