//! Services of a Compose file, each with its environment: `environment` as a list or a map, `env_file`, `extends`, and the
//! `.env` file beside it. Override files and `include` are not merged; `docker compose config` prints the merged file.

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;

use serde_json::{Map, Value};

use crate::env_file::{References, Variables, line_number, parse_raw, parse_with};
use crate::file::ReadError;
use crate::yaml::tree::{self, Node};

/// Maximum length of a chain of `extends`.
const MAX_EXTENDS: usize = 16;
/// Names of the files that Compose reads without `-f`. Each goes with the override file of either.
const DEFAULT_STEMS: [&str; 2] = ["compose", "docker-compose"];

/// Returns true if a file is YAML or JSON by its name, or has services.
pub(crate) fn is_compose_file(path: &Path, text: &str) -> bool {
    let extension = path.extension().and_then(|extension| extension.to_str());
    matches!(extension, Some("yml" | "yaml" | "json"))
        || text.lines().any(|line| line.trim_end() == "services:")
}

/// Compose file as a whole.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct ComposeDocument {
    /// Path of the file.
    pub path: PathBuf,
    /// Content of the file.
    pub text: String,
    /// Services by name, with their `${NAME}` references replaced. All scalars are strings.
    pub services: Value,
    /// Variables of the shell and of `.env`. They fill references, and names without a value.
    pub outer: Variables,
    /// Variables that references need, but that are not set.
    pub unset: BTreeSet<String>,
}

impl ComposeDocument {
    /// Returns the services that the file would have with another text.
    ///
    /// # Errors
    /// The text is malformed, or a file that it refers to cannot be read.
    pub fn services_with_text(&self, text: &str) -> Result<Vec<Service>, ReadError> {
        Ok(self.parse_text(text)?.1)
    }

    /// Like [`Self::services_with_text`], but also returns the tree of the text.
    pub fn parse_text(&self, text: &str) -> Result<(Rc<Node>, Vec<Service>), ReadError> {
        let reader = ProjectReader { outer: self.outer.clone(), references: References::default() };
        let file = ComposeFile::parse(&self.path, text.to_owned())?;
        let services = reader.services(&file)?;
        Ok((file.root, services))
    }

    /// Returns true if Compose finds the file without `-f`.
    pub fn has_default_name(&self) -> bool {
        self.path.file_stem().is_some_and(|own| DEFAULT_STEMS.iter().any(|stem| own == *stem))
    }

    /// Returns another text for the file with its line ends. Reading it has replaced those of Windows.
    pub fn with_own_line_ends(&self, text: &str) -> String {
        let is_of_windows = crate::file::read_bytes(&self.path).is_ok_and(|bytes| bytes.contains(&b'\r'));
        if is_of_windows { text.replace('\n', "\r\n") } else { text.to_owned() }
    }

    /// Returns the first variable that a value refers to, and that is not set.
    pub fn unset_variable_in(&self, value: &str) -> Option<&str> {
        self.unset.iter().map(String::as_str).find(|name| value.contains(&format!("${{{name}}}")))
    }
}

/// Service of a Compose file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Service {
    /// Name in the file.
    pub name: String,
    /// Image with its tag, unless it is built.
    pub image: Option<String>,
    /// Variables of the container.
    pub variables: Variables,
    /// Entries of `environment` as they are written, including inherited ones. A name without a value has null.
    pub environment: Map<String, Value>,
    /// Entries of `env_file`, including inherited ones. Later ones take precedence.
    pub env_files: Vec<ServiceEnvFile>,
    /// Fields as they are written, including inherited ones.
    pub written: Value,
    /// The same fields, with their `${NAME}` references replaced. All scalars are strings.
    pub fields: Value,
    /// File that was not fully read: another file of the project, or one in another directory that the service extends.
    pub unmerged_file: Option<PathBuf>,
    /// File that contains the service.
    pub document: Arc<ComposeDocument>,
}

/// Entry of `env_file`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ServiceEnvFile {
    /// Entry as it is written: a path, or a map with one.
    pub written: Value,
    /// Variables in the file.
    pub variables: Variables,
}

/// Returns the services of a file.
pub(crate) fn read(path: &Path, shell: &Variables) -> Result<Vec<Service>, ReadError> {
    let file = ComposeFile::open(path)?;
    let references = References::default();
    let dot_env = file.beside(".env");
    let mut outer = Variables::new();
    if dot_env.is_file() {
        outer = parse_with(&text_of(&dot_env)?, shell, &references).map_err(malformed(&dot_env))?;
    }
    outer.extend(shell.clone());
    ProjectReader { outer, references }.services(&file)
}

fn text_of(path: &Path) -> Result<String, ReadError> {
    crate::file::read(path).map_err(ReadError::at(path))
}

fn malformed(path: &Path) -> impl Fn(String) -> ReadError {
    move |why| ReadError::at(path)(io::Error::other(why))
}

struct ComposeFile {
    path: PathBuf,
    text: String,
    root: Rc<Node>,
}

impl ComposeFile {
    fn open(path: &Path) -> Result<Self, ReadError> {
        Self::parse(path, text_of(path)?)
    }

    fn parse(path: &Path, text: String) -> Result<Self, ReadError> {
        let documents = tree::parse(&text).map_err(malformed(path))?;
        if !documents.iter().any(|root| root.get("services").is_some_and(Node::is_mapping)) {
            return Err(malformed(path)("it is not a Compose file: it has no services".to_owned()));
        }

        let file = Self { path: path.to_owned(), text, root: Rc::clone(&documents[0]) };
        match documents.get(1) {
            Some(second) => Err(file.unsupported(second, "a second YAML document")),
            None => Ok(file),
        }
    }

    /// Returns the error for a part of the file that only Compose can merge.
    fn unsupported(&self, node: &Node, part: &str) -> ReadError {
        let line = line_number(&self.text, node.range.start);
        malformed(&self.path)(format!(
            "line {line}: {part} is not supported; use the output of `docker compose config`"
        ))
    }

    fn service(&self, name: &str) -> Option<&Node> {
        self.root.get("services")?.get(name)
    }

    /// Returns another file that Compose merges into the project of this one.
    fn merged_with(&self, outer: &Variables) -> Option<PathBuf> {
        let included = self.root.get("include").map(Node::to_value).unwrap_or_default();
        let spellings = [&included[0], &included[0]["path"], &included[0]["path"][0]];
        if let Some(name) = spellings.into_iter().find_map(Value::as_str) {
            return Some(self.beside(name));
        }

        // This list replaces the default files.
        let listed: Vec<PathBuf> = match (outer.get("COMPOSE_FILE"), outer.get("COMPOSE_PATH_SEPARATOR")) {
            (Some(list), Some(separator)) => list.split(separator).map(PathBuf::from).collect(),
            (list, _) => list.into_iter().flat_map(std::env::split_paths).collect(),
        };
        if let Some(own) = listed.iter().find(|path| path.file_name() == self.path.file_name()) {
            return listed.iter().find(|path| *path != own).map(|path| self.beside("").join(path));
        }

        let own = [self.path.file_stem()?.to_str()?];
        let stems = if DEFAULT_STEMS.contains(&own[0]) { &DEFAULT_STEMS[..] } else { &own };
        let names =
            stems.iter().flat_map(|stem| ["yml", "yaml"].map(|ending| format!("{stem}.override.{ending}")));
        names.map(|name| self.beside(&name)).find(|path| path.is_file())
    }

    fn beside(&self, name: &str) -> PathBuf {
        self.path.parent().unwrap_or(Path::new("")).join(name)
    }
}

/// Service with the fields that it inherits.
#[derive(Default)]
struct ExtendedService {
    fields: Map<String, Value>,
    environment: Map<String, Value>,
    /// Entries of `env_file`, each with the directory to which it is relative.
    env_files: Vec<(Value, PathBuf)>,
    /// Extended file in another directory, to which inherited paths are relative.
    distant_base: Option<PathBuf>,
}

struct ProjectReader {
    outer: Variables,
    references: References,
}

impl ProjectReader {
    fn services(self, file: &ComposeFile) -> Result<Vec<Service>, ReadError> {
        let other_file = file.merged_with(&self.outer);
        let mut services = Vec::new();
        let written = file.root.get("services").map(Node::to_value).unwrap_or_default();
        for name in written.as_object().into_iter().flat_map(Map::keys) {
            let mut service = self.service(file, name)?;
            service.unmerged_file = other_file.clone().or(service.unmerged_file);
            services.push(service);
        }

        let document = Arc::new(ComposeDocument {
            path: file.path.clone(),
            text: file.text.clone(),
            services: services
                .iter()
                .map(|service| (service.name.as_str(), service.fields.clone()))
                .collect(),
            outer: self.outer,
            unset: self.references.unset.into_inner(),
        });
        Ok(services
            .into_iter()
            .map(|service| Service { document: Arc::clone(&document), ..service })
            .collect())
    }

    fn service(&self, file: &ComposeFile, name: &str) -> Result<Service, ReadError> {
        let extended = self.extended(file, name, &mut Vec::new())?;
        let in_service = |why: String| malformed(&file.path)(format!("service {name}: {why}"));
        let written = Value::from(extended.fields);
        let fields = self.resolved(&written).map_err(in_service)?;

        let mut own = Variables::new();
        for (name, value) in &extended.environment {
            // A name without a value is passed on from outside.
            let value = self.text(value).map_err(in_service)?.or_else(|| self.outer.get(name).cloned());
            own.extend(value.map(|value| (name.clone(), value)));
        }

        let mut env_files = Vec::new();
        let mut variables = Variables::new();
        for (entry, directory) in extended.env_files {
            let mut known = variables.clone();
            known.extend(own.clone().into_iter().chain(self.outer.clone()));
            let of_file = self.env_file(&self.resolved(&entry).map_err(in_service)?, &directory, &known)?;
            variables.extend(of_file.clone());
            env_files.push(ServiceEnvFile { written: entry, variables: of_file });
        }
        variables.retain(|name, _| !extended.environment.contains_key(name));
        variables.extend(own);

        Ok(Service {
            name: name.to_owned(),
            image: fields["image"].as_str().map(str::to_owned),
            variables,
            environment: extended.environment,
            env_files,
            written,
            fields,
            unmerged_file: extended.distant_base,
            document: Arc::default(),
        })
    }

    /// Returns a service on top of the one that it extends. `chain` has the services that extend it.
    fn extended(
        &self,
        file: &ComposeFile,
        name: &str,
        chain: &mut Vec<(PathBuf, String)>,
    ) -> Result<ExtendedService, ReadError> {
        let malformed = malformed(&file.path);
        let node = file.service(name).ok_or_else(|| malformed(format!("there is no service {name}")))?;
        let link = (file.path.clone(), name.to_owned());
        if chain.contains(&link) {
            return Err(malformed(format!("service {name} extends itself")));
        }
        if chain.len() > MAX_EXTENDS {
            return Err(malformed(format!("service {name}: extends is limited to {MAX_EXTENDS} levels")));
        }
        chain.push(link);

        let own = node.to_value();
        let mut service = ExtendedService::default();
        // `extends` is the name of a service, or a map with that name and a file.
        let extends = self.resolved(&own["extends"]).map_err(&malformed)?;
        if let Some(base) = extends.as_str().or(extends["service"].as_str()) {
            service = match extends["file"].as_str() {
                Some(other) => self.extended(&ComposeFile::open(&file.beside(other))?, base, chain)?,
                None => self.extended(file, base, chain)?,
            };
            let distant =
                extends["file"].as_str().filter(|other| other.trim_start_matches("./").contains('/'));
            service.distant_base = distant.map(|other| file.beside(other)).or(service.distant_base);
            service.drop_replaced_fields(file, node)?;
        }

        merge(&mut service.fields, &own);
        service.environment.extend(self.environment(&own["environment"]).map_err(&malformed)?);
        let env_files =
            own["env_file"].as_array().map_or(std::slice::from_ref(&own["env_file"]), Vec::as_slice);
        for entry in env_files.iter().filter(|entry| !entry.is_null()) {
            // A repeated entry keeps its first place.
            let env_file = (entry.clone(), file.beside(""));
            if !service.env_files.contains(&env_file) {
                service.env_files.push(env_file);
            }
        }
        Ok(service)
    }

    /// Returns the entries of `environment`, which is a list of `NAME=VALUE` or a map. Values keep their references.
    fn environment(&self, written: &Value) -> Result<Map<String, Value>, String> {
        let mut entries = written.as_object().cloned().unwrap_or_default();
        for item in written.as_array().into_iter().flatten().filter_map(Value::as_str) {
            let has_literal_name = !item.split('=').next().unwrap_or(item).contains('$');
            let item =
                if has_literal_name { item.to_owned() } else { self.replace(item)?.replace('$', "$$") };
            match item.split_once('=') {
                Some((name, value)) => entries.insert(name.to_owned(), value.into()),
                None => entries.insert(item, Value::Null),
            };
        }
        Ok(entries)
    }

    /// Returns the variables of an entry of `env_file`. `known` has the values for its references.
    fn env_file(&self, entry: &Value, directory: &Path, known: &Variables) -> Result<Variables, ReadError> {
        let path = directory.join(entry.as_str().or(entry["path"].as_str()).unwrap_or_default());
        if entry["required"] == "false" && !path.exists() {
            return Ok(Variables::new());
        }
        let text = text_of(&path)?;
        if entry["format"] == "raw" {
            return Ok(parse_raw(&text, known));
        }
        parse_with(&text, known, &self.references).map_err(malformed(&path))
    }

    /// Returns a value with all its scalars as strings, and their references replaced.
    fn resolved(&self, value: &Value) -> Result<Value, String> {
        match value {
            Value::Array(items) => items.iter().map(|item| self.resolved(item)).collect(),
            Value::Object(fields) => {
                fields.iter().map(|(name, field)| Ok((name.as_str(), self.resolved(field)?))).collect()
            }
            _ => Ok(self.text(value)?.into()),
        }
    }

    /// Returns the text that a container gets for a scalar, or `None` for other values.
    fn text(&self, value: &Value) -> Result<Option<String>, String> {
        Ok(match value {
            Value::String(text) => Some(self.replace(text)?),
            Value::Number(number) if number.is_f64() => number.as_f64().map(|number| number.to_string()),
            Value::Number(_) | Value::Bool(_) => Some(value.to_string()),
            _ => None,
        })
    }

    fn replace(&self, text: &str) -> Result<String, String> {
        self.references.replace(text, &|name| self.outer.get(name).cloned())
    }
}

impl ExtendedService {
    /// Drops the inherited fields that a service tags with `!reset` or `!override`.
    fn drop_replaced_fields(&mut self, file: &ComposeFile, service: &Node) -> Result<(), ReadError> {
        for (_, field) in service.merged_entries() {
            // The effect of such a tag depends on the syntax of both services, and on the release of Compose.
            if let Some(node) = tagged_part(&field.value) {
                return Err(file.unsupported(node, "a tag inside a field of a service with extends"));
            }
            let Some(name) = field.name().filter(|_| field.value.replaces_inherited()) else { continue };
            self.fields.shift_remove(name);
            match name {
                "environment" => self.environment.clear(),
                "env_file" => self.env_files.clear(),
                _ => {}
            }
        }
        Ok(())
    }
}

/// Returns the first part of a value that has the tag `!reset` or `!override`.
fn tagged_part(node: &Node) -> Option<&Node> {
    let mut parts = node.merged_entries().into_iter().map(|(_, entry)| &*entry.value);
    parts.find_map(|part| if part.replaces_inherited() { Some(part) } else { tagged_part(part) })
}

/// Adds the fields of a service to those that it inherits. Lists are joined, except for command lines.
fn merge(inherited: &mut Map<String, Value>, own: &Value) {
    for (name, value) in own.as_object().into_iter().flatten().filter(|(name, _)| *name != "extends") {
        let field = inherited.entry(name).or_insert(Value::Null);
        let mut value = value.clone();
        if field.is_object() || value.is_object() {
            names_to_map(name, field);
            names_to_map(name, &mut value);
        }

        let is_command = ["command", "entrypoint", "test"].contains(&name.as_str());
        match (field, &value) {
            (Value::Object(fields), Value::Object(_)) => merge(fields, &value),
            (Value::Array(items), Value::Array(more)) if !is_command => {
                let is_replaced = |item: &Value, new: &Value| {
                    item == new || name == "volumes" && mount_target(item) == mount_target(new)
                };
                items.retain(|item| !more.iter().any(|new| is_replaced(item, new)));
                items.extend(more.iter().cloned());
            }
            (field, _) => *field = value,
        }
    }
}

/// Turns the short syntax of `depends_on` and `networks` into the long one.
fn names_to_map(field: &str, value: &mut Value) {
    let options = match field {
        "depends_on" => serde_json::json!({"condition": "service_started"}),
        "networks" => Value::Null,
        _ => return,
    };
    if let Some(names) = value.as_array() {
        *value = names.iter().filter_map(Value::as_str).map(|name| (name, options.clone())).collect();
    }
}

/// Returns the directory in the container of an entry of `volumes`.
fn mount_target(entry: &Value) -> Option<&str> {
    let Some(text) = entry.as_str() else { return entry["target"].as_str() };
    text[text.rfind(":/").map_or(0, |colon| colon + 1)..].split(':').next()
}
