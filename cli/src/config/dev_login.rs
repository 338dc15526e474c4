//! Login to a secured dev cluster in the environment of `kr dev env` or `kr dev run`.
//!
//! They export the path of a client file. Unlike variables such as `KR_SASL_PASSWORD`, it applies only to the brokers that
//! it names, so a command for another cluster in the same shell is not affected.

use std::path::Path;

use super::property_file;
use crate::environment::Environment;

/// Variable with the path of the file.
pub(super) const VARIABLE: &str = "KR_JAVA_CONFIG";

/// Returns the other properties in the file if it names all these brokers. A file that cannot be read is ignored, because
/// the variable outlives its cluster.
pub(super) fn properties(environment: &Environment, brokers: &[String]) -> Vec<(String, String)> {
    let text = environment.var(VARIABLE).and_then(|path| property_file::read(Path::new(path)).ok());
    let pairs = property_file::parse(&text.unwrap_or_default()).into_iter();
    let (servers, others): (Vec<_>, Vec<_>) = pairs.partition(|(key, _)| key == "bootstrap.servers");
    let is_named = |broker: &String| {
        let broker = broker.replace("localhost:", "127.0.0.1:");
        servers.iter().flat_map(|(_, list)| list.split(',')).any(|server| server == broker)
    };
    if !brokers.is_empty() && brokers.iter().all(is_named) { others } else { Vec::new() }
}
