//! Adapters for the values that recordings store differently from the default of `postcard`.
//!
//! A field selects one with `#[serde(with = "As::<Micros>")]`. [`crate::recording::stored`] describes the format.

use std::marker::PhantomData;
use std::time::Duration;

use serde::de::Error as _;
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

/// Stores a character as its code point instead of a string.
pub struct CodePoint;

impl SerializeAs<char> for CodePoint {
    fn serialize_as<S: Serializer>(character: &char, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_u32(u32::from(*character))
    }
}

impl<'de> DeserializeAs<'de, char> for CodePoint {
    fn deserialize_as<D: Deserializer<'de>>(deserializer: D) -> Result<char, D::Error> {
        char::from_u32(u32::deserialize(deserializer)?).ok_or_else(|| D::Error::custom("invalid character"))
    }
}
