//! Frames of AWS Glue: the version 3, a byte for the compression, the id of the schema, and the data.

use std::borrow::Cow;
use std::io::Read;

use flate2::read::ZlibDecoder;

const UNCOMPRESSED: u8 = 0;
const ZLIB: u8 = 5;
const ID_BYTES: usize = 16;

/// Maximum size of the data after decompression.
const DATA_BYTES_MAX: u64 = 64 << 20;

/// Returns the start of a frame for uncompressed data, with the id of a valid frame.
pub(super) fn prefix_like(frame: &[u8]) -> Vec<u8> {
    [&[frame[0], UNCOMPRESSED], &frame[2..][..ID_BYTES]].concat()
}

/// Returns the data in a frame, or `None` if it is no valid frame.
pub(super) fn data_of(frame: &[u8]) -> Option<Cow<'_, [u8]>> {
    let [3, compression, rest @ ..] = frame else { return None };
    let data = rest.get(ID_BYTES..)?;
    match *compression {
        UNCOMPRESSED => Some(data.into()),
        ZLIB => {
            let mut plain = Vec::new();
            let length = ZlibDecoder::new(data).take(DATA_BYTES_MAX).read_to_end(&mut plain).ok()?;
            ((length as u64) < DATA_BYTES_MAX).then_some(plain.into())
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use flate2::Compression;
    use flate2::read::ZlibEncoder;

    use super::*;

    #[test]
    fn data_follows_the_id_and_may_be_compressed() {
        let frame = |compression: u8, data: &[u8]| [&[3, compression][..], &[9; ID_BYTES], data].concat();
        let mut compressed = Vec::new();
        ZlibEncoder::new(&b"data"[..], Compression::default()).read_to_end(&mut compressed).unwrap();

        assert_eq!(data_of(&frame(UNCOMPRESSED, b"data")).unwrap(), &b"data"[..]);
        assert_eq!(data_of(&frame(ZLIB, &compressed)).unwrap(), &b"data"[..]);
        assert_eq!(data_of(&frame(ZLIB, b"data")), None);
        assert_eq!(data_of(&[3, 0, 1]), None);
    }
}
