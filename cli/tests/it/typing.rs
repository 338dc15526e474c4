//! Input for the questions of `kr` at a pseudoterminal. The tests in `dev` use it as well.

use std::path::Path;

use crate::pty::Terminal;

/// Keys that are typed at a question, and do not confirm. The last ones are Ctrl-D.
pub const OTHER_ANSWERS: [&str; 9] = [
    "history\r",
    "yy\r",
    "yes please\r",
    "n\r",
    "ye\r",
    "kr topic describe payments\ry\r",
    "y\x7fn\r",
    "y\x04\x04",
    "\x04",
];

/// Line that tells the user about discarded input.
pub const IGNORED: &str = "ignored the input that was typed before";

/// Returns input that follows a command line before its question appears. `orders` is a name that some questions ask for.
pub fn earlier_inputs() -> [String; 8] {
    // A terminal holds about 4 KiB, and receives the rest of a paste only when that is read.
    let long_paste = "y\r\ryes\rorders\r".repeat(1000);
    let long_line = format!("{}\ry\r", "y".repeat(5000));
    [
        "kr topic describe payments\r".to_owned(),
        "\rkr topic describe payments\r".to_owned(),
        "y".to_owned(),
        "y\r".to_owned(),
        "yes\rorders\r".to_owned(),
        "\x1b[200~y\r\x1b[201~".to_owned(),
        long_paste,
        long_line,
    ]
}

/// Starts `kr` in a home directory. `earlier_input` arrives together with the Enter that starts it, as in a paste.
pub fn start(home: &Path, args: &[impl AsRef<str>], earlier_input: &str) -> Terminal {
    let script = r#"cd && read -r _ && exec "$0" "$@""#;
    let start = ["-c", script, env!("CARGO_BIN_EXE_kr")];
    let words: Vec<&str> = start.into_iter().chain(args.iter().map(AsRef::as_ref)).collect();
    let environment = [("HOME", home.to_str().unwrap()), ("NO_COLOR", "1"), ("KR_TEST_EMPTY_DISK", "1")];

    let terminal = Terminal::start("sh", &words, &environment);
    terminal.write(&format!("\r{earlier_input}"));
    terminal
}

/// Returns everything that the terminal has shown.
pub fn shown(terminal: &Terminal) -> String {
    String::from_utf8_lossy(&terminal.output.0.lock().unwrap().bytes).into_owned()
}

/// Waits for a question. Returns the name that it asks for, if any.
pub fn wait_for_question(terminal: &Terminal) -> Option<String> {
    let ends = ["[y/N]: ", " to continue: "];
    terminal.wait("a question", |output| ends.iter().any(|end| output.bytes.ends_with(end.as_bytes())));
    let text = shown(terminal);
    Some(text.strip_suffix(" to continue: ")?.rsplit_once("type ")?.1.to_owned())
}

/// Types keys at the question, and returns the exit code. `NAME` stands for the name that the question asks for.
pub fn answer(terminal: &mut Terminal, keys: &str) -> i32 {
    let name = wait_for_question(terminal);
    terminal.write(&keys.replace("NAME", &name.unwrap_or_default()));

    let code = terminal.end().code().unwrap();
    terminal.assert_restored();
    code
}
