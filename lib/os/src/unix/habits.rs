//! Programs and places that users of this system know.

use std::path::PathBuf;

/// Editor for users who have not chosen one.
pub const EDITOR: &str = "vi";
/// Command that lists the addresses of this machine.
pub const LIST_ADDRESSES: &str = if cfg!(target_os = "macos") { "ifconfig" } else { "ip address" };
/// Variable with the directory of temporary files.
pub const TEMP_VARIABLE: &str = "TMPDIR";
/// Variable with the home directory.
pub const HOME_VARIABLE: &str = "HOME";

/// Returns the command that ends a process immediately.
pub fn kill_command(pid: u32) -> String {
    format!("kill -9 {pid}")
}

/// Returns advice on how to find out why a port is not free.
pub fn used_port_hint(port: u16) -> String {
    format!("`sudo lsof -i :{port}` shows which process has port {port}")
}

/// Returns the directory of the configuration for all users.
pub fn system_config_dir() -> Option<PathBuf> {
    Some("/etc/kr".into())
}
