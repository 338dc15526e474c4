//! Parses `sasl.jaas.config`: a login module, a flag and options.
//!
//! ```text
//! org.apache.kafka.common.security.scram.ScramLoginModule required username="x" password="y";
//! ```
//! Values may be in single or double quotes with Java's escapes, or without quotes. Java's comments are skipped. Only
//! the first entry is read.

/// Entry with the class of the login module and its options in order.
#[derive(Clone, PartialEq, Eq)]
pub struct JaasEntry {
    /// Class name without its package.
    pub module: String,
    /// Names and values of the options. Some are secret.
    pub options: Vec<(String, String)>,
}

impl JaasEntry {
    /// Returns the value of an option. As in Java, the last one with this name applies.
    pub fn option(&self, name: &str) -> Option<&str> {
        self.options.iter().rfind(|(key, _)| key == name).map(|(_, value)| value.as_str())
    }
}

/// Parses an entry. The error describes the problem without quoting the text, which may contain secrets.
pub fn parse(text: &str) -> Result<JaasEntry, &'static str> {
    let mut words = Words { rest: text };
    let class = words.next()?.filter(|word| *word != Word::End).ok_or("the value is empty")?;
    let Word::Text(class) = class else { return Err("it must start with the class of a login module") };
    let module = class.rsplit('.').next().unwrap_or(&class).to_owned();
    match words.next()? {
        Some(Word::Text(flag)) if is_flag(&flag) => {}
        _ => return Err("`required` is missing after the login module"),
    }
    let mut options = Vec::new();
    loop {
        match words.next()? {
            Some(Word::End) => return Ok(JaasEntry { module, options }),
            // Java requires the semicolon, but users often forget it.
            None => return Ok(JaasEntry { module, options }),
            Some(Word::Equals) => return Err("an option without a name"),
            Some(Word::Text(name)) => match (words.next()?, words.next()?) {
                (Some(Word::Equals), Some(Word::Text(value))) => options.push((name, value)),
                _ => return Err("an option without a value"),
            },
        }
    }
}

/// Returns the entries of a section in a JAAS file, for [`parse`]: the text in braces after its name.
///
/// ```text
/// Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="x" password="y"; };
/// ```
/// Java comments of all kinds are ignored.
pub fn section(file: &str, name: &str) -> Option<String> {
    let text = without_comments(file);
    let mut words = Words { rest: &text };
    let mut before = None;
    loop {
        match words.next().ok()?? {
            Word::Text(word) => match word.strip_suffix('{') {
                Some("") if before.as_deref() == Some(name) => break,
                Some(found) if found == name => break,
                _ => before = Some(word),
            },
            Word::Equals | Word::End => before = None,
        }
    }
    let rest = words.rest;
    let mut inner = Words { rest };
    loop {
        let at = rest.len() - inner.rest.trim_start().len();
        match inner.next().ok()?? {
            Word::Text(word) if word.starts_with('}') => return Some(rest[..at].trim().to_owned()),
            _ => {}
        }
    }
}

/// Removes comments. Quoted text stays unchanged.
fn without_comments(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(first) = rest.chars().next() {
        let end = if rest.starts_with("//") || first == '#' {
            rest.find('\n').unwrap_or(rest.len())
        } else if rest.starts_with("/*") {
            rest.find("*/").map_or(rest.len(), |end| end + 2)
        } else if first == '"' {
            let mut is_escaped = false;
            let closes = |c: char| {
                let closes = c == '"' && !is_escaped;
                is_escaped = c == '\\' && !is_escaped;
                closes
            };
            let end = rest[1..].find(closes).map_or(rest.len(), |end| end + 2);
            out.push_str(&rest[..end]);
            end
        } else {
            // Braces are separate words even without spaces around them.
            let space = if matches!(first, '{' | '}') { " " } else { "" };
            out.extend([space, &rest[..first.len_utf8()], space]);
            first.len_utf8()
        };
        rest = &rest[end..];
    }
    out
}

fn is_flag(word: &str) -> bool {
    ["required", "requisite", "sufficient", "optional"].iter().any(|flag| word.eq_ignore_ascii_case(flag))
}

#[derive(PartialEq, Eq)]
enum Word {
    Text(String),
    Equals,
    End,
}

struct Words<'a> {
    rest: &'a str,
}

impl Words<'_> {
    fn next(&mut self) -> Result<Option<Word>, &'static str> {
        self.skip_blanks_and_comments();
        let Some(first) = self.rest.chars().next() else { return Ok(None) };
        match first {
            ';' => self.skip(Word::End),
            '=' => self.skip(Word::Equals),
            '"' | '\'' => self.quoted(first),
            _ => {
                let ends = |c: char| c.is_whitespace() || matches!(c, ';' | '=' | '"' | '\'');
                let mut end = self.rest.find(ends).unwrap_or(self.rest.len());
                // In the last line, `//` is part of the word, because a comment would hide the semicolon.
                let is_comment = |(at, _): &(usize, &str)| match self.rest.as_bytes().get(at + 1) {
                    Some(b'*') => self.rest[at + 2..].contains("*/"),
                    Some(b'/') => {
                        !self.rest[..*at].ends_with(':') && self.rest[*at..].trim_end().contains('\n')
                    }
                    _ => false,
                };
                end = self.rest[..end].match_indices('/').find(is_comment).map_or(end, |(at, _)| at);
                let (word, rest) = self.rest.split_at(end);
                self.rest = rest;
                Ok(Some(Word::Text(word.to_owned())))
            }
        }
    }

    fn skip_blanks_and_comments(&mut self) {
        loop {
            self.rest = self.rest.trim_start();
            let (comment, end) = match (self.rest.strip_prefix("//"), self.rest.strip_prefix("/*")) {
                (Some(comment), _) => (comment, "\n"),
                (_, Some(comment)) => (comment, "*/"),
                (None, None) => return,
            };
            self.rest = comment.split_once(end).map_or("", |(_, rest)| rest);
        }
    }

    fn skip(&mut self, word: Word) -> Result<Option<Word>, &'static str> {
        self.rest = &self.rest[1..];
        Ok(Some(word))
    }

    fn quoted(&mut self, quote: char) -> Result<Option<Word>, &'static str> {
        let mut text = String::new();
        let mut chars = self.rest[1..].chars();
        while let Some(c) = chars.next() {
            match c {
                '\\' => text.extend(escape(&mut chars)),
                c if c == quote => {
                    self.rest = chars.as_str();
                    return Ok(Some(Word::Text(text)));
                }
                c => text.push(c),
            }
        }
        Err("closing quote is missing")
    }
}

/// Reads the characters after a backslash as Java's `StreamTokenizer` does.
fn escape(chars: &mut std::str::Chars<'_>) -> Option<char> {
    let rest = chars.as_str();
    let octal = rest.bytes().take(3).take_while(|byte| (b'0'..=b'7').contains(byte)).count();
    // The longest number that fits into a byte.
    let number = |digits: usize| Some((u8::from_str_radix(&rest[..digits], 8).ok()?, digits));
    if let Some((byte, digits)) = (1..=octal).rev().find_map(number) {
        *chars = rest[digits..].chars();
        return Some(char::from(byte));
    }
    Some(match chars.next()? {
        'a' => '\x07',
        'b' => '\x08',
        'f' => '\x0c',
        'n' => '\n',
        'r' => '\r',
        't' => '\t',
        'v' => '\x0b',
        other => other,
    })
}

/// Formats an entry in Java's syntax.
pub fn write(class: &str, options: &[(impl AsRef<str>, impl AsRef<str>)]) -> String {
    let mut line = format!("{class} required");
    for (name, value) in options {
        let name = name.as_ref();
        let value = value.as_ref();
        let value =
            value.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n").replace('\r', "\\r");
        line.push_str(&format!(" {name}=\"{value}\""));
    }
    line.push(';');
    line
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> (String, Vec<(String, String)>) {
        let Ok(entry) = parse(text) else { panic!("{text}") };
        (entry.module, entry.options)
    }

    #[test]
    fn entries_are_parsed_like_in_java() {
        let pairs = |pairs: &[(&str, &str)]| -> Vec<(String, String)> {
            pairs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect()
        };
        for (text, module, options) in [
            (
                r#"org.apache.kafka.common.security.scram.ScramLoginModule required username="x" password="y";"#,
                "ScramLoginModule",
                pairs(&[("username", "x"), ("password", "y")]),
            ),
            (
                "PlainLoginModule REQUIRED\n  username='a b'\tpassword = \"p\\\"w;=\\\\\" ;",
                "PlainLoginModule",
                pairs(&[("username", "a b"), ("password", "p\"w;=\\")]),
            ),
            (
                "X required debug=true tokenauth=\"true\"",
                "X",
                pairs(&[("debug", "true"), ("tokenauth", "true")]),
            ),
            ("X sufficient ;Y required a=b;", "X", pairs(&[])),
            ("X required empty=\"\";", "X", pairs(&[("empty", "")])),
        ] {
            assert_eq!(read(text), (module.to_owned(), options), "{text}");
        }
    }

    #[test]
    fn a_section_of_a_file_is_found_by_its_name() {
        let file = r#"
            // Client { X required a=b; };
            KafkaServer {
               org.x.PlainLoginModule required password="a } Client {" /* Client { */;
            };
            Client { # ZooKeeper
               org.x.DigestLoginModule required
               username="kafka" password="p//w#\"}";
            };"#;
        let entry = section(file, "Client").expect("the section exists");
        let options = [("username", "kafka"), ("password", "p//w#\"}")];
        let options = options.map(|(key, value)| (key.to_owned(), value.to_owned())).to_vec();
        assert_eq!(read(&entry), ("DigestLoginModule".to_owned(), options));
        assert_eq!(section(file, "KafkaClient"), None);
        assert_eq!(section("Client{ X required a=b;", "Client"), None);
        assert!(section("Client{X required a=b;};", "Client").is_some());
    }

    #[test]
    fn errors_do_not_contain_the_invalid_text() {
        for text in [
            "",
            ";",
            "X",
            "X username=\"a\";",
            "X required password;",
            "X required password=;",
            "X required =\"geheim\";",
            "X required password=\"geheim;",
        ] {
            let Err(why) = parse(text) else { panic!("{text}") };
            assert!(!why.contains("geheim"), "{text}");
        }
    }

    #[test]
    fn written_entries_can_be_parsed_again() {
        let options = [("username", "a\"b"), ("password", "c\\t ;\n")];
        let (module, read) = read(&write("org.x.Y", &options));
        assert_eq!(module, "Y");
        assert_eq!(read, options.map(|(key, value)| (key.to_owned(), value.to_owned())));
    }

    #[test]
    fn escapes_and_comments_are_read_like_in_java() {
        for (text, password) in [
            (r#"X required password="a\tb\101\477\q";"#, "a\tbA'7q"),
            ("/* first */ X required // user's\n password=/* \" */'/* a */ //b'; // end", "/* a */ //b"),
            ("X required/* c */password=a// c\n;", "a"),
            ("X required password=a//b;", "a//b"),
            ("X required password=old password=new;", "new"),
        ] {
            let Ok(entry) = parse(text) else { panic!("{text}") };
            assert_eq!(entry.option("password"), Some(password), "{text}");
        }
    }
}
