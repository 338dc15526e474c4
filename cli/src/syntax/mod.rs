//! Words of the command line: their spellings, their help, and the scripts that complete them. This needs no command, so commands
//! such as `kr man` can use it.

pub mod completion_scripts;
pub mod help;
pub(crate) mod split_line;
pub mod vocabulary;
