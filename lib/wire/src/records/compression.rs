//! Compression codecs of record batches: gzip, snappy, lz4 and zstd, with limits for decompression.
//!
//! The output buffer grows only as data is decompressed, and decompression stops at a [`Limit`], so that a small batch
//! cannot use much memory. Like Kafka, this module writes snappy in the framing of xerial's Java library. It also reads
//! raw snappy, which librdkafka writes. Lz4 uses the frame format with independent blocks, the only one that Kafka
//! reads.

use std::borrow::Cow;
use std::cell::RefCell;
use std::fmt;
use std::io::{self, Read, Write};
use std::str::FromStr;

use flate2::bufread::MultiGzDecoder;
use flate2::write::GzEncoder;
use lz4_flex::frame::{BlockMode, BlockSize, FrameDecoder, FrameEncoder, FrameInfo};
use zstd::zstd_safe::{CCtx, CParameter, DCtx, ResetDirective};

/// Default level of gzip. Its output is about 1 % larger than that of zlib's default, and takes less than half the time.
const GZIP_LEVEL: u32 = 4;

/// Size above which a thread does not keep the state of zstd for the next batch.
const KEPT_STATE_BYTES: usize = 16 << 20;

thread_local! {
    // Creating the state of zstd costs more than a small batch.
    static ZSTD_DECODER: RefCell<DCtx<'static>> = RefCell::new(DCtx::create());
    static ZSTD_ENCODER: RefCell<CCtx<'static>> = RefCell::new(CCtx::create());
}

/// Compression codec of a batch. Its number is stored in the attributes of the batch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Codec {
    /// No compression.
    #[default]
    None,
    /// Gzip (RFC 1952).
    Gzip,
    /// Snappy blocks in xerial's framing.
    Snappy,
    /// Lz4 frames.
    Lz4,
    /// Zstandard (RFC 8878, KIP-110).
    Zstd,
}

/// Error of compression or decompression.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CompressionError {
    /// No codec has this number.
    #[error("compression codec {0} is unknown")]
    Unknown(u8),
    /// The data is not valid for the codec.
    #[error("{codec} data is malformed: {reason}")]
    Malformed {
        /// Codec of the data.
        codec: Codec,
        /// Error message of the library.
        reason: String,
    },
    /// The output exceeds the limit.
    #[error("{codec} data expands to more than {limit} bytes")]
    TooLarge {
        /// Codec of the data.
        codec: Codec,
        /// Maximum size of the output in bytes.
        limit: usize,
    },
}

impl Codec {
    /// All codecs, ordered by number.
    pub const ALL: [Self; 5] = [Self::None, Self::Gzip, Self::Snappy, Self::Lz4, Self::Zstd];

    /// Returns the number of the codec in the attributes of a batch.
    pub fn number(self) -> u8 {
        self as u8
    }

    /// Finds a codec by its number.
    ///
    /// # Errors
    /// Fails with [`CompressionError::Unknown`].
    pub fn from_number(number: u8) -> Result<Self, CompressionError> {
        Self::ALL.get(usize::from(number)).copied().ok_or(CompressionError::Unknown(number))
    }

    /// Returns the name of the codec in configs (`compression.type`).
    pub fn name(self) -> &'static str {
        match self {
            Self::None => "none",
            Self::Gzip => "gzip",
            Self::Snappy => "snappy",
            Self::Lz4 => "lz4",
            Self::Zstd => "zstd",
        }
    }
}

impl fmt::Display for Codec {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// Error for a name that no codec has.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("compression type \"{0}\" is unknown")]
pub struct UnknownCodec(pub String);

impl FromStr for Codec {
    type Err = UnknownCodec;

    fn from_str(name: &str) -> Result<Self, Self::Err> {
        Self::ALL.into_iter().find(|codec| codec.name() == name).ok_or_else(|| UnknownCodec(name.to_owned()))
    }
}

/// Limit for the size of decompressed data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limit {
    /// Maximum size in bytes.
    pub max_bytes: usize,
}

impl Default for Limit {
    /// Returns 256 MiB. The compression ratio is not limited: Kafka accepts any, and zstd reaches more than 30,000.
    fn default() -> Self {
        Self { max_bytes: 256 << 20 }
    }
}

/// Decompresses `input`.
///
/// # Errors
/// Fails with [`CompressionError::Malformed`], or with [`CompressionError::TooLarge`] if the output exceeds the limit.
pub fn decompress(codec: Codec, input: &[u8], limit: Limit) -> Result<Vec<u8>, CompressionError> {
    let limit = limit.max_bytes;
    match codec {
        Codec::None if input.len() > limit => Err(CompressionError::TooLarge { codec, limit }),
        Codec::None => Ok(input.to_vec()),
        Codec::Gzip => drain(codec, MultiGzDecoder::new(input), input, limit),
        Codec::Snappy => decompress_snappy(input, limit),
        Codec::Lz4 => drain(codec, FrameDecoder::new(input), input, limit),
        Codec::Zstd => ZSTD_DECODER.with_borrow_mut(|state| {
            // The previous input may have ended inside a frame.
            state.reset(ResetDirective::SessionOnly).map_err(zstd_error).map_err(malformed(codec))?;
            let output = drain(codec, zstd::stream::read::Decoder::with_context(input, state), input, limit);
            if state.sizeof() > KEPT_STATE_BYTES {
                *state = DCtx::create();
            }
            output
        }),
    }
}

fn zstd_error(code: usize) -> io::Error {
    io::Error::other(zstd::zstd_safe::get_error_name(code))
}

fn malformed<E: fmt::Display>(codec: Codec) -> impl FnOnce(E) -> CompressionError {
    move |error| CompressionError::Malformed { codec, reason: error.to_string() }
}

/// Reads a decoder to its end, or up to one byte more than the limit.
fn drain(codec: Codec, decoder: impl Read, input: &[u8], limit: usize) -> Result<Vec<u8>, CompressionError> {
    // Most records shrink to a third, and a buffer that grows is copied.
    let mut output = Vec::with_capacity(input.len().saturating_mul(3).min(limit));
    decoder.take((limit as u64).saturating_add(1)).read_to_end(&mut output).map_err(malformed(codec))?;
    if output.len() > limit {
        return Err(CompressionError::TooLarge { codec, limit });
    }
    Ok(output)
}

/// Start of a xerial stream: the magic, followed by two 32-bit versions that readers may ignore.
const XERIAL_MAGIC: &[u8; 8] = b"\x82SNAPPY\0";
const XERIAL_VERSIONS: &[u8; 8] = &[0, 0, 0, 1, 0, 0, 0, 1];
/// Uncompressed size of a xerial block (default of snappy-java).
const XERIAL_BLOCK_BYTES: usize = 32 << 10;
/// Maximum ratio of a valid snappy block: its densest element produces 64 bytes from 3.
const SNAPPY_MAX_RATIO: usize = 22;

fn decompress_snappy(input: &[u8], limit: usize) -> Result<Vec<u8>, CompressionError> {
    let mut output = Vec::new();
    if !input.starts_with(XERIAL_MAGIC) {
        snappy_block(input, &mut output, limit)?;
        return Ok(output);
    }
    let mut rest = input;
    while !rest.is_empty() {
        if rest.starts_with(XERIAL_MAGIC) {
            // Several streams can be concatenated. Each begins with the magic.
            rest = rest.get(XERIAL_MAGIC.len() + XERIAL_VERSIONS.len()..).ok_or_else(truncated_snappy)?;
            continue;
        }
        let (length, after) = rest.split_first_chunk::<4>().ok_or_else(truncated_snappy)?;
        let length = usize::try_from(i32::from_be_bytes(*length)).map_err(malformed(Codec::Snappy))?;
        let (block, after) = after.split_at_checked(length).ok_or_else(truncated_snappy)?;
        snappy_block(block, &mut output, limit)?;
        rest = after;
    }
    Ok(output)
}

fn truncated_snappy() -> CompressionError {
    malformed(Codec::Snappy)("the data ends inside a block")
}

fn snappy_block(block: &[u8], output: &mut Vec<u8>, limit: usize) -> Result<(), CompressionError> {
    let codec = Codec::Snappy;
    let length = snap::raw::decompress_len(block).map_err(malformed(codec))?;
    if length > limit.saturating_sub(output.len()) {
        return Err(CompressionError::TooLarge { codec, limit });
    }
    if length > block.len().saturating_mul(SNAPPY_MAX_RATIO) {
        return Err(malformed(codec)(format_args!("{} bytes claim to hold {length}", block.len())));
    }
    let start = output.len();
    output.resize(start + length, 0);
    snap::raw::Decoder::new().decompress(block, &mut output[start..]).map_err(malformed(codec))?;
    Ok(())
}

/// Compresses `input` with the default level of the codec.
///
/// # Errors
/// Fails with [`CompressionError::Malformed`] if the library reports an error. No such case is known.
pub fn compress(codec: Codec, input: &[u8]) -> Result<Cow<'_, [u8]>, CompressionError> {
    compress_at(codec, None, input)
}

/// Compresses `input` with a level. Only gzip (0 to 9) and zstd have levels.
///
/// # Errors
/// Fails like [`compress`].
pub fn compress_at(
    codec: Codec,
    level: Option<i32>,
    input: &[u8],
) -> Result<Cow<'_, [u8]>, CompressionError> {
    let compressed = match codec {
        Codec::None => return Ok(Cow::Borrowed(input)),
        Codec::Gzip => gzip(input, level),
        Codec::Snappy => snappy(input),
        Codec::Lz4 => lz4(input),
        Codec::Zstd => zstd(input, level.unwrap_or(zstd::DEFAULT_COMPRESSION_LEVEL)),
    };
    compressed.map(Cow::Owned).map_err(malformed(codec))
}

fn gzip(input: &[u8], level: Option<i32>) -> io::Result<Vec<u8>> {
    let level = level.and_then(|level| u32::try_from(level).ok()).map_or(GZIP_LEVEL, |level| level.min(9));
    let mut encoder = GzEncoder::new(Vec::new(), flate2::Compression::new(level));
    encoder.write_all(input)?;
    encoder.finish()
}

fn zstd(input: &[u8], level: i32) -> io::Result<Vec<u8>> {
    ZSTD_ENCODER.with_borrow_mut(|state| {
        state.set_parameter(CParameter::CompressionLevel(level)).map_err(zstd_error)?;
        let mut output = Vec::with_capacity(zstd::zstd_safe::compress_bound(input.len()));
        let result = state.compress2(&mut output, input).map_err(zstd_error);
        if state.sizeof() > KEPT_STATE_BYTES {
            *state = CCtx::create();
        }
        result.map(|_| output)
    })
}

fn snappy(input: &[u8]) -> io::Result<Vec<u8>> {
    let mut output = [XERIAL_MAGIC.as_slice(), XERIAL_VERSIONS].concat();
    let mut encoder = snap::raw::Encoder::new();
    for block in input.chunks(XERIAL_BLOCK_BYTES) {
        let compressed = encoder.compress_vec(block)?;
        // The compressed size of a 32 KiB block always fits 31 bits.
        output.extend_from_slice(&(compressed.len() as u32).to_be_bytes());
        output.extend_from_slice(&compressed);
    }
    Ok(output)
}

fn lz4(input: &[u8]) -> io::Result<Vec<u8>> {
    let frame = FrameInfo::new().block_mode(BlockMode::Independent).block_size(BlockSize::Max64KB);
    let mut encoder = FrameEncoder::with_frame_info(frame, Vec::new());
    encoder.write_all(input)?;
    Ok(encoder.finish()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample() -> Vec<u8> {
        (0..100_000u32).flat_map(|i| (i % 1_000).to_be_bytes()).collect()
    }

    #[test]
    fn every_codec_decompresses_its_own_output() {
        for codec in Codec::ALL {
            for input in [&b""[..], b"a", &sample()] {
                let compressed = compress(codec, input).unwrap();
                let output = decompress(codec, &compressed, Limit::default()).unwrap();
                assert_eq!(output, input, "{codec}");
            }
        }
    }

    #[test]
    fn higher_level_compresses_better() {
        // Pseudo-random words, similar to text.
        let next = |word: &u32| Some(word.wrapping_mul(1_103_515_245).wrapping_add(12_345));
        let words = std::iter::successors(Some(7u32), next).take(50_000);
        let input: Vec<u8> = words.flat_map(|word| format!("{:x} ", word >> 24).into_bytes()).collect();
        for codec in [Codec::Gzip, Codec::Zstd] {
            let size = |level| {
                let compressed = compress_at(codec, Some(level), &input).unwrap();
                assert_eq!(decompress(codec, &compressed, Limit::default()).unwrap(), input);
                compressed.len()
            };
            assert!(size(9) < size(1), "{codec}");
        }
    }

    #[test]
    fn raw_snappy_of_librdkafka_is_decompressed() {
        let input = sample();
        let raw = snap::raw::Encoder::new().compress_vec(&input).unwrap();
        assert_eq!(decompress(Codec::Snappy, &raw, Limit::default()).unwrap(), input);
    }

    #[test]
    fn concatenated_xerial_streams_are_decompressed() {
        let one = compress(Codec::Snappy, b"abc").unwrap();
        assert_eq!(decompress(Codec::Snappy, &one.repeat(2), Limit::default()).unwrap(), b"abcabc");
    }

    #[test]
    fn snappy_block_with_an_impossible_length_is_rejected_before_allocation() {
        // The length says 4 MiB, but the data is far too short for that.
        let error = decompress(Codec::Snappy, b"\x80\x80\x80\x02\0a", Limit::default()).unwrap_err();
        assert!(matches!(error, CompressionError::Malformed { .. }), "{error}");
    }

    #[test]
    fn output_above_the_limit_is_rejected_for_every_codec() {
        let limit = Limit { max_bytes: 1_000 };
        for codec in Codec::ALL {
            let exact = compress(codec, &[7; 1_000]).unwrap();
            assert_eq!(decompress(codec, &exact, limit).unwrap().len(), 1_000, "{codec}");
            let more = compress(codec, &[7; 1_001]).unwrap();
            let error = decompress(codec, &more, limit).unwrap_err();
            assert_eq!(error, CompressionError::TooLarge { codec, limit: 1_000 });
        }
    }

    #[test]
    fn highly_compressed_data_is_decompressed() {
        let input = vec![b'x'; 10_000_000];
        let compressed = compress(Codec::Zstd, &input).unwrap();
        assert!(compressed.len() < 1_000, "{}", compressed.len());
        assert!(decompress(Codec::Zstd, &compressed, Limit::default()).unwrap() == input);
    }

    #[test]
    fn truncated_data_returns_an_error_or_a_prefix_without_panic() {
        let input = sample();
        for codec in [Codec::Gzip, Codec::Snappy, Codec::Lz4, Codec::Zstd] {
            let compressed = compress(codec, &input).unwrap();
            for end in (0..compressed.len()).step_by(97) {
                if let Ok(output) = decompress(codec, &compressed[..end], Limit::default()) {
                    assert!(input.starts_with(&output), "{codec} cut at {end}");
                }
            }
        }
    }
}
