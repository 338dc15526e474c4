//! Keeps secrets out of the errors of the parser, which quote the argument that they reject.

use clap::error::{ContextKind, ErrorKind};
use kr_kafka::secrets::{HIDDEN, is_secret_name, redact_argument};

use crate::parse::tree;
use crate::syntax::split_line::SplitLine;

/// Commands after whose operand a user may type a password, each with the way to pass one.
const PASSWORD_COMMANDS: [(&str, &str); 2] = [
    ("user set", "leave out the password to be asked for it, or use --password-stdin or --generate"),
    ("dev add-user", "`kr dev add-user` takes only the name, and generates the password"),
];

/// Returns the whole error if the rejected argument is a surplus password of a user.
pub(crate) fn surplus_password(error: &clap::Error, words: &[String]) -> Option<String> {
    let rejected = error.get(ContextKind::InvalidArg)?.to_string();
    if error.kind() != ErrorKind::UnknownArgument || rejected.starts_with('-') {
        return None;
    }

    let command = SplitLine::of(&tree::for_line(words), words).path.join(" ");
    let (_, hint) = PASSWORD_COMMANDS.iter().find(|(known, _)| *known == command)?;
    Some(format!("error: unexpected argument '{HIDDEN}' found\nhint: {hint}\n"))
}

/// Returns the text of an error without the secrets in the argument that it quotes.
pub(crate) fn hide(error: &clap::Error, words: &[String]) -> String {
    let text = error.to_string();
    let kinds = [ContextKind::InvalidValue, ContextKind::InvalidSubcommand, ContextKind::InvalidArg];
    let Some(rejected) = kinds.into_iter().find_map(|kind| error.get(kind)).map(ToString::to_string) else {
        return text;
    };

    let follows_secret_name = words.windows(2).any(|pair| pair[1] == rejected && expects_secret(&pair[0]));
    let is_option = error.kind() != ErrorKind::ValueValidation && rejected.starts_with("--");
    let shown = match (is_option, follows_secret_name) {
        (true, _) => return text,
        (false, true) => HIDDEN.into(),
        (false, false) => redact_argument(&rejected),
    };

    // A short password is also a part of other words.
    ['\'', '`', '"'].into_iter().fold(text, |text, quote| {
        text.replace(&format!("{quote}{rejected}{quote}"), &format!("{quote}{shown}{quote}"))
    })
}

/// Returns true for a word whose successor is probably a secret: `--sasl-password-stdin`, or a key without its value.
fn expects_secret(word: &str) -> bool {
    let name = word.strip_suffix(['=', ':']).unwrap_or(word);
    let is_option_or_key = name.starts_with("--") || name.contains('.');
    is_option_or_key && !name.contains('=') && is_secret_name(name)
}
