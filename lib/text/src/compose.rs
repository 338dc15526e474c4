//! Services of a Compose file, each with its environment: `environment` as a list or a map, `env_file`, `extends`, and the
//! `.env` file beside it. Override files and `include` are not merged; `docker compose config` prints the merged file.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use serde_json::{Map, Value};

use crate::env_file::{Variables, interpolate, parse_for_compose};
use crate::file::ReadError;

/// Maximum length of a chain of `extends`.
const MAX_EXTENDS: usize = 16;

/// Returns true if a file is YAML or JSON by its name, or has services.
pub(crate) fn is_compose_file(path: &Path, text: &str) -> bool {
    let extension = path.extension().and_then(|extension| extension.to_str());
    matches!(extension, Some("yml" | "yaml" | "json"))
        || text.lines().any(|line| line.trim_end() == "services:")
}

/// Compose file as a whole. All scalars in it are strings.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct ComposeDocument {
    /// Path of the file.
    pub path: PathBuf,
    /// Content as it is written, with its anchors expanded.
    pub written: Value,
    /// Services by name, with their `${NAME}` references replaced.
    pub services: Value,
}

/// Service of a Compose file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Service {
    /// Name in the file.
    pub name: String,
    /// Image with its tag, unless it is built.
    pub image: Option<String>,
    /// Environment.
    pub variables: Variables,
    /// Fields as they are written, including inherited ones.
    pub written: Value,
    /// The same fields, with their `${NAME}` references replaced.
    pub fields: Value,
    /// File that `fields` do not fully reflect: an override file, or one in another directory that the service extends.
    pub unmerged_file: Option<PathBuf>,
    /// File that contains the service.
    pub document: Arc<ComposeDocument>,
}

/// Returns the services of a file.
pub(crate) fn read(path: &Path, shell: &Variables) -> Result<Vec<Service>, ReadError> {
    let file = ComposeFile::open(path)?;
    let dot_env = file.beside(".env");
    let mut outer =
        if dot_env.is_file() { parse_for_compose(&text_of(&dot_env)?, shell) } else { Variables::new() };
    outer.extend(shell.clone());

    let mut flattened = Vec::new();
    for name in file.services.keys() {
        flattened.push((name, file.service(name, &outer, MAX_EXTENDS)?));
    }
    let services = flattened
        .iter()
        .map(|(name, service)| (name.as_str(), resolved(&service.fields.clone().into(), &outer)));
    let document = Arc::new(ComposeDocument {
        path: path.to_owned(),
        written: file.document.clone(),
        services: services.collect(),
    });

    let override_file = file.override_file();
    let services = flattened.into_iter().map(|(name, service)| {
        let overriding = override_file.as_ref().filter(|other| other.services.contains_key(name));
        Service {
            name: name.clone(),
            image: service.image,
            variables: service.of_files.into_iter().chain(service.own).collect(),
            written: service.fields.into(),
            fields: document.services[name].clone(),
            unmerged_file: overriding.map(|other| other.path.clone()).or(service.distant_base),
            document: Arc::clone(&document),
        }
    });
    Ok(services.collect())
}

/// Returns a value with the `${NAME}` references in all its strings replaced.
fn resolved(value: &Value, outer: &Variables) -> Value {
    match value {
        Value::Array(items) => items.iter().map(|item| resolved(item, outer)).collect(),
        Value::Object(fields) => {
            fields.iter().map(|(name, field)| (name.as_str(), resolved(field, outer))).collect()
        }
        _ => interpolated(value, outer).into(),
    }
}

/// Adds the fields of a service to those that it inherits. Lists are joined, except for command lines.
fn merge(inherited: &mut Map<String, Value>, own: &Value) {
    for (name, value) in own.as_object().into_iter().flatten().filter(|(name, _)| *name != "extends") {
        let is_command = ["command", "entrypoint", "test"].contains(&name.as_str());
        match (inherited.entry(name).or_insert(Value::Null), value) {
            (Value::Object(fields), Value::Object(_)) => merge(fields, value),
            (Value::Array(items), Value::Array(more)) if !is_command => {
                items.retain(|item| !more.contains(item));
                items.extend(more.iter().cloned());
            }
            (field, _) => *field = value.clone(),
        }
    }
}

fn text_of(path: &Path) -> Result<String, ReadError> {
    crate::file::read_or_latin1(path).map_err(ReadError::at(path))
}

/// Variables of a service. Its own take precedence, including inherited ones.
#[derive(Default)]
struct ServiceVariables {
    of_files: Variables,
    own: Variables,
    image: Option<String>,
    fields: Map<String, Value>,
    /// Extended file in another directory, to which inherited paths are relative.
    distant_base: Option<PathBuf>,
}

struct ComposeFile {
    path: PathBuf,
    document: Value,
    services: Map<String, Value>,
}

impl ComposeFile {
    fn open(path: &Path) -> Result<Self, ReadError> {
        let malformed = |why: String| ReadError::at(path)(io::Error::other(why));
        let documents = crate::document::yaml_values(&text_of(path)?);
        let documents = documents.map_err(|error| malformed(error.to_string()))?;
        let document =
            documents.into_iter().find(|document| document["services"].is_object()).unwrap_or_default();
        let services = document["services"].as_object().cloned();
        let services =
            services.ok_or_else(|| malformed("it is not a Compose file: it has no services".to_owned()))?;
        Ok(Self { path: path.to_owned(), document, services })
    }

    /// Returns the file that Compose merges into this one by default.
    fn override_file(&self) -> Option<Self> {
        ["override.yml", "override.yaml"]
            .iter()
            .find_map(|ending| Self::open(&self.path.with_extension(ending)).ok())
    }

    fn beside(&self, name: &str) -> PathBuf {
        self.path.parent().unwrap_or(Path::new("")).join(name)
    }

    /// Returns the image and variables of a service, on top of those of the service that it extends. `outer` has the values
    /// for `${NAME}` references. `levels` is the number of further `extends` that may be followed.
    fn service(&self, name: &str, outer: &Variables, levels: usize) -> Result<ServiceVariables, ReadError> {
        let malformed = |why: String| ReadError::at(&self.path)(io::Error::other(why));
        let service =
            self.services.get(name).ok_or_else(|| malformed(format!("there is no service {name}")))?;

        let mut variables = ServiceVariables::default();
        // `extends` is the name of a service, or a map with that name and a file.
        let extends = &service["extends"];
        if let Some(base) = interpolated(extends, outer).or_else(|| interpolated(&extends["service"], outer))
        {
            if levels == 0 {
                return Err(malformed(format!("service {name} extends itself")));
            }
            variables = match interpolated(&extends["file"], outer) {
                Some(file) => Self::open(&self.beside(&file))?.service(&base, outer, levels - 1)?,
                None => self.service(&base, outer, levels - 1)?,
            };
            let file = interpolated(&extends["file"], outer)
                .filter(|file| file.trim_start_matches("./").contains('/'));
            variables.distant_base = file.map(|file| self.beside(&file)).or(variables.distant_base);
        }

        merge(&mut variables.fields, service);
        variables.image = interpolated(&service["image"], outer).or(variables.image);
        variables.of_files.extend(self.read_env_files(&service["env_file"], outer)?);
        variables.own.extend(environment_variables(&service["environment"], outer));
        Ok(variables)
    }

    /// Returns the variables in the files of `env_file`, which is one entry or a list. An entry is a path, or a map with one.
    fn read_env_files(&self, env_file: &Value, outer: &Variables) -> Result<Variables, ReadError> {
        let entries = env_file.as_array().map_or(std::slice::from_ref(env_file), Vec::as_slice);
        let mut variables = Variables::new();
        for entry in entries {
            let Some(file) = interpolated(entry, outer).or_else(|| interpolated(&entry["path"], outer))
            else {
                continue;
            };
            let path = self.beside(&file);
            let is_required = entry["required"] != "false";
            if is_required || path.exists() {
                variables.extend(parse_for_compose(&text_of(&path)?, outer));
            }
        }
        Ok(variables)
    }
}

/// Returns the variables of `environment`, which is a list of `NAME=VALUE` or a map.
fn environment_variables(environment: &Value, outer: &Variables) -> Variables {
    // A name without a value is passed on from the shell that starts the containers.
    let passed_on = |name: &str| outer.get(name).cloned().unwrap_or_else(|| format!("${{{name}}}"));

    let mut variables = Variables::new();
    match environment {
        Value::Array(entries) => {
            for entry in entries.iter().filter_map(|entry| interpolated(entry, outer)) {
                let (name, value) = match entry.split_once('=') {
                    Some((name, value)) => (name, value.to_owned()),
                    None => (entry.as_str(), passed_on(&entry)),
                };
                variables.insert(name.to_owned(), value);
            }
        }
        Value::Object(entries) => {
            for (name, value) in entries {
                variables.insert(name.clone(), interpolated(value, outer).unwrap_or_else(|| passed_on(name)));
            }
        }
        _ => {}
    }
    variables
}

/// Returns a string with its `${NAME}` references replaced, or `None` if the value is not a string.
fn interpolated(value: &Value, outer: &Variables) -> Option<String> {
    Some(interpolate(value.as_str()?, &|name| outer.get(name).cloned()))
}
