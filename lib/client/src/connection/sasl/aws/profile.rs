//! Reads a profile from the shared files of AWS's tools, `~/.aws/config` and `~/.aws/credentials`.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use crate::options::aws::AwsOptions;

/// Settings of a profile. It has none if it does not exist.
pub(super) struct Profile {
    pub(super) name: String,
    settings: BTreeMap<String, String>,
}

impl Profile {
    /// Returns the name of the profile if the user has selected one.
    pub(super) fn named(options: &AwsOptions) -> Option<&str> {
        options.option("awsProfileName").or_else(|| options.variable("AWS_PROFILE"))
    }

    /// Reads the selected profile, or the default one.
    pub(super) fn selected(options: &AwsOptions) -> Result<Self, String> {
        let name = Self::named(options).unwrap_or("default");
        let mut settings = BTreeMap::new();
        // The second file takes precedence.
        for (variable, file) in
            [("AWS_CONFIG_FILE", "config"), ("AWS_SHARED_CREDENTIALS_FILE", "credentials")]
        {
            let Some(path) = locate(options, variable, file) else { continue };
            let text = match kr_text::file::read_settings(&path) {
                Ok(text) => text,
                Err(error) if error.kind() == ErrorKind::NotFound => continue,
                Err(error) => return Err(format!("cannot read {}: {error}", path.display())),
            };
            let is_wanted = |section: &str| match section.strip_prefix("profile ") {
                Some(profile) => file == "config" && profile.trim().trim_matches('"') == name,
                None => section == name && (file != "config" || name == "default"),
            };
            settings.extend(parse(&text, is_wanted));
        }
        Ok(Self { name: name.to_owned(), settings })
    }

    /// Returns a setting.
    pub(super) fn get(&self, key: &str) -> Option<&str> {
        self.settings.get(key).map(String::as_str).filter(|value| !value.is_empty())
    }

    /// Returns true if neither file has settings for the profile.
    pub(super) fn is_empty(&self) -> bool {
        self.settings.is_empty()
    }
}

fn locate(options: &AwsOptions, variable: &str, file: &str) -> Option<PathBuf> {
    let path = options.variable(variable).map_or_else(|| format!("~/.aws/{file}"), str::to_owned);
    match path.strip_prefix("~/") {
        Some(below_home) => Some(Path::new(options.variable(kr_os::habits::HOME_VARIABLE)?).join(below_home)),
        None => Some(path.into()),
    }
}

/// Returns the settings in the wanted sections of an INI file, without those that are nested in another setting.
fn parse(text: &str, is_wanted: impl Fn(&str) -> bool) -> Vec<(String, String)> {
    let mut settings = Vec::new();
    let mut is_inside = false;
    let mut outer_indent = usize::MAX;
    for line in text.lines() {
        let indent = line.len() - line.trim_start().len();
        let line = line.trim();
        if let Some((section, _)) = line.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
            is_inside = is_wanted(section.trim());
            outer_indent = usize::MAX;
        } else if let Some((key, value)) = line.split_once('=')
            && is_inside
            && indent <= outer_indent
            && !line.starts_with(['#', ';'])
        {
            outer_indent = indent;
            settings.push((key.trim().to_ascii_lowercase(), value.trim().to_owned()));
        }
    }
    settings
}
