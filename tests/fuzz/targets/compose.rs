//! YAML, Compose files and their editor. The final file of a migration is valid, and changes no other service in silence.
//!
//! The parts of an input are a Compose file, and the content of the env files beside it.

#![no_main]

use std::fs;
use std::path::Path;

use kr_kafka::properties::Properties;
use kr_migrate::checks::Facts;
use kr_migrate::compose::{ComposeProject, EditedFile};
use kr_migrate::config::{self, ConfigOptions, Stage};
use kr_migrate::convert::Settings;
use kr_migrate::model::Model;
use kr_migrate::runbook::Route;
use kr_migrate::secrets::Mask;
use kr_migrate::tree::Tree;
use kr_text::env_file::Variables;
use kr_text::settings_file::{Service, SettingsFile};
use kr_text::yaml::{self, Layout, tree};

libfuzzer_sys::fuzz_target!(|input: &[u8]| kr_fuzz::check_within(128 << 20, input, check));

fn check(input: &[u8]) {
    let [text, variables] = kr_fuzz::first_parts(input);
    let Ok(documents) = tree::parse(&String::from_utf8_lossy(text)) else { return };
    for value in documents.iter().map(|root| root.to_value()).filter(|value| value.is_object()) {
        let written = yaml::to_string(&value, Layout::Editable);
        assert_eq!(tree::parse(&written).map(|roots| roots[0].to_value()), Ok(value), "{written}");
    }

    let directory = tempfile::tempdir().expect("the disk has room");
    let path = directory.path().join("compose.yml");
    write(&path, text);
    write(&path.with_file_name("kafka.env"), variables);
    let Ok(file) = SettingsFile::read_with_services(&path, &Variables::new()) else { return };
    let services = file.services.clone().unwrap_or_default();
    let Ok(nodes) = Properties::nodes_in(file) else { return };

    // The route edits the file for an upgrade.
    Route::of(&Facts { properties: &nodes, ..Facts::new(&Settings::default(), 0) });
    let folder = directory.path().join("migration");
    if let Some(project) = prepare(&nodes, &folder) {
        check_project(&project, &services, &folder);
    }
}

fn prepare(nodes: &[Properties], folder: &Path) -> Option<ComposeProject> {
    let mut model = Model::read(&Tree::default());
    model.cluster_id = Some(Ok("id".to_owned()));
    let options =
        ConfigOptions { version: "3.9".to_owned(), model: Some(&model), ..ConfigOptions::default() };
    let files = config::files(nodes, &options, &Mask::default()).ok()?;
    for file in &files.files {
        write(&folder.join(file.path()).with_extension("env"), file.properties.env_file()?.as_bytes());
    }

    let project = ComposeProject::new(nodes, &files, None)?;
    for (name, content) in project.secret_files(folder).ok()? {
        write(&folder.join(name), content.as_bytes());
    }
    Some(project)
}

fn check_project(project: &ComposeProject, services: &[Service], folder: &Path) {
    if let Ok(EditedFile { text, .. }) = project.phase_file(Stage::Kraft, folder) {
        tree::parse(&text).unwrap_or_else(|error| panic!("{error} in {text}"));
    }

    let file = project.final_file(folder).expect("its inputs were read before");
    let edited = project
        .document
        .services_with_text(&file.text)
        .unwrap_or_else(|error| panic!("{error:?} in {}", file.text));
    if !file.manual_edits.is_empty() {
        return;
    }

    for node in &project.nodes {
        assert!(edited.iter().any(|service| service.name == node.service), "{}", file.text);
    }
    for new in edited.iter().filter(|service| project.nodes.iter().all(|node| node.service != service.name)) {
        let old = services.iter().find(|old| old.name == new.name).expect("only nodes are added");
        assert_eq!((&new.image, &new.variables), (&old.image, &old.variables), "{}", file.text);
    }
}

fn write(path: &Path, content: &[u8]) {
    fs::create_dir_all(path.with_file_name(""))
        .and_then(|()| fs::write(path, content))
        .expect("the disk has room");
}
