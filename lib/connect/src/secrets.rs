//! Rules that find the secrets in the config of a connector.

use kr_client::options::secret::{HIDDEN, is_secret_name, redact};

/// Parts of the names of secrets that only connectors have, in lower case and without separators.
const SECRET_PARTS: [&str; 4] = ["accountkey", "sharedkey", "saskey", "connectionstring"];

/// Starts of a login in the value of an HTTP header, in lower case.
const HEADER_LOGINS: [&str; 4] = ["authorization", "bearer ", "api-key:", "apikey:"];

/// Returns a value without its secrets. `is_password` is true if the plugin declares the key as a password.
pub(crate) fn masked(key: &str, value: &str, is_password: bool) -> String {
    if value.is_empty() || is_reference(value) || ["true", "false"].contains(&value) {
        return value.to_owned();
    }

    let name = key.replace(|c: char| !c.is_ascii_alphanumeric(), "").to_ascii_lowercase();
    let has_secret_name = is_secret_name(key) || SECRET_PARTS.iter().any(|part| name.contains(part));
    let lower_case = value.to_ascii_lowercase();
    let has_login = name.contains("header") && HEADER_LOGINS.iter().any(|login| lower_case.contains(login));
    if is_password || has_secret_name || has_login {
        return HIDDEN.to_owned();
    }
    without_oracle_login(value).unwrap_or_else(|| redact(value).into_owned())
}

/// Returns true for a value that a config provider of the worker replaces, such as `${file:/secrets:password}`.
fn is_reference(value: &str) -> bool {
    let inner = value.strip_prefix("${").and_then(|rest| rest.strip_suffix('}'));
    inner.is_some_and(|inner| inner.contains(':') && !inner.contains('}'))
}

/// Hides the password in `jdbc:oracle:thin:USER/PASSWORD@HOST`. Returns `None` for other values.
fn without_oracle_login(value: &str) -> Option<String> {
    let (login, host) = value.rsplit_once('@').filter(|(login, _)| login.starts_with("jdbc:oracle:"))?;
    let login = match login.split_once('/') {
        Some((user, _password)) => format!("{user}/{HIDDEN}"),
        None => login.to_owned(),
    };
    Some(format!("{login}@{}", redact(host)))
}

/// Returns true if a value stands for one that was not shown, by `kr` or by another tool.
pub(crate) fn is_mask(value: &str) -> bool {
    const STARS_MIN: usize = 4;
    let is_stars = value.len() >= STARS_MIN && value.bytes().all(|byte| byte == b'*');
    value.contains(HIDDEN) || value == "[hidden]" || is_stars
}

/// Returns the parts of a value that its masked form hides, and the passwords inside them.
pub(crate) fn hidden_parts<'a>(value: &'a str, masked: &str) -> Vec<&'a str> {
    let mut visible = masked.split(HIDDEN);
    let Some(mut rest) = visible.next().and_then(|start| value.strip_prefix(start)) else {
        return Vec::new();
    };

    let mut parts = Vec::new();
    for next in visible {
        let (part, after) =
            if next.is_empty() { (rest, "") } else { rest.split_once(next).unwrap_or((rest, "")) };
        parts.push(part);
        // The password of `USER:PASSWORD`, and that of a JAAS config.
        parts.extend(part.split_once(':').map(|(_, password)| password));
        parts.extend(part.split("password=\"").skip(1).filter_map(|quoted| quoted.split('"').next()));
        rest = after;
    }
    parts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_are_masked_and_other_values_are_not() {
        for (key, value, shown) in [
            ("database.password", "geheim", "(hidden)"),
            ("azblob.account.key", "geheim", "(hidden)"),
            ("http.headers", "Accept:*|Authorization:Basic abc", "(hidden)"),
            (
                "connection.url",
                "jdbc:postgresql://db/shop?user=a&password=geheim&ssl=true",
                "jdbc:postgresql://db/shop?user=a&password=(hidden)&ssl=true",
            ),
            ("connection.uri", "mongodb://ann:geheim@db:27017", "mongodb://(hidden)@db:27017"),
            (
                "connection.url",
                "jdbc:oracle:thin:ann/geheim@db:1521/shop",
                "jdbc:oracle:thin:ann/(hidden)@db:1521/shop",
            ),
            ("connection.url", "jdbc:oracle:thin:@//db:1521/shop", "jdbc:oracle:thin:@//db:1521/shop"),
            ("database.password", "${file:/secrets:db}", "${file:/secrets:db}"),
            (
                "key.converter",
                "org.apache.kafka.connect.storage.StringConverter",
                "org.apache.kafka.connect.storage.StringConverter",
            ),
            ("use.default.credentials", "true", "true"),
        ] {
            let masked = masked(key, value, false);
            assert_eq!(masked, shown);
            assert_eq!(hidden_parts(value, &masked).contains(&"geheim"), value.contains("geheim"), "{value}");
        }
    }
}
