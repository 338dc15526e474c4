//! Connections for protocols other than Kafka's: TCP with optional TLS, using the same tunnels, certificate stores,
//! checks and error messages.

use super::opening::{Stream, connect, secure};
use crate::error::Error;
use crate::options::{Address, Options};

pub use super::dial::{Dialled, Duplex, dial};

/// Opens a connection to one address.
///
/// # Errors
/// Fails with [`Error::Connect`], [`Error::Security`], or [`Error::Options`] if a certificate store cannot be read.
pub async fn open(address: &Address, options: &Options) -> Result<Box<dyn Duplex>, Error> {
    let stream = connect(address, options).await?.stream;
    Ok(match secure(stream, address, options).await? {
        Stream::Plain(stream) => Box::new(stream),
        Stream::Tls(stream, _) => stream,
    })
}
