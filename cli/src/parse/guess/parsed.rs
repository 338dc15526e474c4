//! Recognises values that parse, but are meant for the option of another tool.

use crate::args::GlobalArgs;
use crate::config::is_brokers_of_rpk;

/// Returns true if `-c`, `--config`, `--brokers` or `-X` has a value that fits its meaning in another tool.
pub(crate) fn has_foreign_value(global: &GlobalArgs) -> bool {
    let file = global.config.as_ref().filter(|file| !file.exists()).map(|file| file.display().to_string());
    let mut values = global.context.iter().chain(&file).chain(&global.bootstrap);
    values.any(|value| value.contains('=') || value.parse::<u64>().is_ok())
        || global.properties.iter().any(|pair| is_brokers_of_rpk(pair))
}
