//! The `kr` program: passes the arguments, environment and streams of the process to the library.

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::ExitCode;

/// The allocator of musl is slow if several threads use it.
#[cfg(target_env = "musl")]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    kr_os::prepare_process();
    share_kerberos_config();
    let exit = kr::run(arguments(), kr::Environment::of_process(), kr::Io::of_process());
    warn_of_skipped_locks();
    exit.into()
}

/// Returns the command line. The program has no `.exe` in it, so that messages name it alike on all systems.
fn arguments() -> impl Iterator<Item = OsString> {
    let mut words = std::env::args_os();
    let program = words
        .next()
        .map(|name| if cfg!(windows) { PathBuf::from(name).with_extension("").into() } else { name });
    program.into_iter().chain(words)
}

/// Names the paths that the command has used without a lock. This comes last, so that `kr tui` does not draw over it.
fn warn_of_skipped_locks() {
    for (path, error) in kr_os::lock::skipped() {
        let warning = format!("warning: used {} without a lock: {error}", path.display());
        let hint = "hint: on this file system, do not run two commands at once that change the same files";
        kr::Io::of_process().print_stderr(&format!("{}\n{hint}", kr_text::escape::escape(&warning)));
    }
}

/// Passes the `krb5.conf` of Java's tools to the system's Kerberos library, which takes it only from the environment.
#[expect(unsafe_code, reason = "the environment may be changed only before other threads start")]
fn share_kerberos_config() {
    if let Some(file) = kr::config::jvm::krb5_config(&kr::Environment::of_process()) {
        // SAFETY: no other thread is running yet.
        unsafe { std::env::set_var("KRB5_CONFIG", file) };
    }
}
