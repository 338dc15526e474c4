//! Parsing and formatting of text, shared by all crates that read a user's files or arguments.
//!
//! [`file`] decodes files and standard input, [`properties`] parses Java property files, and [`document`] JSON and
//! YAML. [`yaml`] writes YAML. [`nesting`] measures the depth of brackets. [`size`], [`duration`],
//! [`time`] and [`ranges`] parse arguments; their errors list the accepted forms. [`zone`] holds the time zone of the
//! running command. [`whole`] parses integers in JSON and YAML files, and [`count`] formats numbers with their nouns.
//! [`escape`] and [`json`] make text safe for a terminal, [`shell`] for a shell and [`spreadsheet`] for CSV files. [`names`]
//! writes and reads lists of names, and [`named_enum!`] declares an enum whose values have names.
//! [`wildcard`] matches names with patterns, [`spelling`] suggests a name for a mistyped one, and [`shorten`] cuts long
//! text. [`local_time`] shows times in that zone, and [`list`] joins and shortens lists.
//! [`causes`] joins the messages of an error, and [`message`] has the levels of those on standard error.
//! [`settings_file`] reads the settings of a server from a properties file,
//! an [`env_file`] or a Compose file, and [`interpolation`] replaces variables in values. Nothing here is specific to Kafka.

pub mod causes;
mod compose;
pub mod count;
pub mod document;
pub mod duration;
pub mod env_file;
pub mod escape;
pub mod file;
pub mod file_url;
pub mod interpolation;
pub mod java_number;
pub mod json;
pub mod list;
pub mod local_time;
pub mod message;
mod named_enum;
pub mod names;
pub mod nesting;
pub mod properties;
pub mod ranges;
pub mod sentence;
pub mod settings_file;
pub mod shell;
pub mod shorten;
pub mod size;
pub mod spelling;
pub mod spreadsheet;
pub mod time;
pub mod whole;
pub mod wildcard;
pub mod yaml;
pub mod zone;
