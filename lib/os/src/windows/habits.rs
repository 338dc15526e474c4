//! Programs and places that users of this system know.

use std::path::PathBuf;

/// Editor for users who have not chosen one.
pub const EDITOR: &str = "notepad";
/// Command that lists the addresses of this machine.
pub const LIST_ADDRESSES: &str = "ipconfig";
/// Variable with the directory of temporary files.
pub const TEMP_VARIABLE: &str = "TEMP";
/// Variable with the home directory.
pub const HOME_VARIABLE: &str = "USERPROFILE";

/// Returns the command that ends a process immediately.
pub fn kill_command(pid: u32) -> String {
    // Git Bash would turn `/f` into a path.
    format!("taskkill -f -pid {pid}")
}

/// Returns advice on how to find out why a port is not free.
pub fn used_port_hint(port: u16) -> String {
    format!(
        "`netstat -ano | findstr :{port}` shows which process has port {port}, and \
         `netsh int ipv4 show excludedportrange tcp` which ports Windows has reserved"
    )
}

/// Returns the directory of the configuration for all users. That can name commands, so it is not in `ProgramData`,
/// where every user may create it.
pub fn system_config_dir() -> Option<PathBuf> {
    std::env::var_os("ProgramFiles").map(|dir| PathBuf::from(dir).join("kr"))
}
