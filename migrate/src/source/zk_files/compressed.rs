//! Opens a file of a data directory for reading. It may be uncompressed or compressed with gzip or snappy (stream
//! format of snappy-java).

use std::fs::File;
use std::io::{self, BufReader, Cursor, Read};
use std::path::Path;

use flate2::read::GzDecoder;
use kr_wire::compression::{Codec, Limit, decompress};

/// Maximum size of a snappy stream in bytes, which is decompressed as a whole.
const MAX_SNAPPY_BYTES: usize = 8 << 30;

/// Opens a file. The suffix of its name determines the compression.
pub(super) fn open(path: &Path) -> io::Result<Box<dyn Read>> {
    let mut file = BufReader::with_capacity(1 << 20, File::open(path)?);
    match path.extension().and_then(|extension| extension.to_str()) {
        Some("gz") => Ok(Box::new(BufReader::with_capacity(1 << 16, GzDecoder::new(file)))),
        Some("snappy") => {
            let mut packed = Vec::new();
            file.read_to_end(&mut packed)?;
            let limit = Limit { max_bytes: MAX_SNAPPY_BYTES };
            let unpacked = decompress(Codec::Snappy, &packed, limit).map_err(io::Error::other)?;
            Ok(Box::new(Cursor::new(unpacked)))
        }
        _ => Ok(Box::new(file)),
    }
}
