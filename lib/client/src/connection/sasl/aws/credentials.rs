//! Finds AWS credentials: in the environment, in a profile, or with the AWS command line.
//!
//! This module sends no requests. Everything that needs one (single sign-on, roles, web identities, the roles of
//! containers and instances) is left to the program `aws`.

use std::io::ErrorKind;
use std::process::Stdio;
use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use kr_os::process::{shell, user_command};
use kr_text::duration::show_duration;
use serde_json::Value;
use tokio::process::Command;
use tokio::time::timeout;

use super::profile::Profile;
use crate::options::Secret;
use crate::options::aws::AwsOptions;
use crate::security_error::SecurityError;

/// Time before their expiry from which on credentials are no longer used.
const EXPIRY_MARGIN: SignedDuration = SignedDuration::from_mins(1);

/// Lifetime of credentials without an expiry time. Another program may have renewed them in their file by then.
const DEFAULT_LIFETIME: SignedDuration = SignedDuration::from_mins(5);

/// Maximum time for a program that provides credentials. It may ask for a one-time password.
const PROGRAM_LIMIT: Duration = Duration::from_secs(60);

/// Settings of a profile whose credentials only `aws` can get. They take precedence over its keys.
const NEEDS_REQUESTS: [&str; 3] = ["role_arn", "sso_session", "sso_start_url"];

/// Variables with credentials, and the options of the login module that replace them for assuming a role.
const KEYS: [(&str, &str); 3] = [
    ("AWS_ACCESS_KEY_ID", "awsRoleAccessKeyId"),
    ("AWS_SECRET_ACCESS_KEY", "awsRoleSecretAccessKey"),
    ("AWS_SESSION_TOKEN", "awsRoleSessionToken"),
];

/// Access key with its secret.
#[derive(Debug)]
pub(super) struct Credentials {
    pub(super) key_id: String,
    pub(super) secret: Secret,
    /// Session token of temporary credentials.
    pub(super) token: Option<Secret>,
    expires: Timestamp,
}

impl Credentials {
    /// Creates credentials if there are both an id and a secret.
    pub(super) fn of(key_id: Option<&str>, secret: Option<&str>, token: Option<&str>) -> Option<Self> {
        Some(Self {
            key_id: key_id?.to_owned(),
            secret: Secret::new(secret?),
            token: token.filter(|token| !token.is_empty()).map(Secret::new),
            expires: Timestamp::now() + DEFAULT_LIFETIME,
        })
    }

    /// Returns true if they need not be loaded again.
    pub(super) fn are_fresh(&self, now: Timestamp) -> bool {
        now + EXPIRY_MARGIN < self.expires
    }

    /// Parses the output of a `credential_process` or of `aws sts assume-role`.
    fn of_json(text: &str) -> Option<Self> {
        let document: Value = serde_json::from_str(text).ok()?;
        let text = |name: &str| document.get("Credentials").unwrap_or(&document).get(name)?.as_str();
        let credentials = Self::of(text("AccessKeyId"), text("SecretAccessKey"), text("SessionToken"))?;
        let expires = text("Expiration").and_then(|time| time.parse().ok());
        Some(Self { expires: expires.unwrap_or(credentials.expires), ..credentials })
    }
}

/// Loads the credentials. As in Java, the role of the login module is used only if its profile is unset or fails. Unlike
/// there, neither is replaced by an identity that the login module does not name.
pub(super) async fn load(options: &AwsOptions) -> Result<Credentials, SecurityError> {
    let loaded = match (options.option("awsProfileName"), options.option("awsRoleArn")) {
        (_, None) => own_credentials(options).await,
        (None, Some(role)) => assume_role(role, options).await,
        (Some(_), Some(role)) => match own_credentials(options).await {
            Ok(credentials) => Ok(credentials),
            Err(first) => assume_role(role, options).await.map_err(|second| format!("{first}; {second}")),
        },
    };
    loaded.map_err(SecurityError::aws_credentials)
}

async fn own_credentials(options: &AwsOptions) -> Result<Credentials, String> {
    let configured_profile = options.option("awsProfileName");
    let [key_id, secret, token] = KEYS.map(|(name, _)| options.variable(name));
    if configured_profile.is_none() && (key_id.is_some() || secret.is_some()) {
        let partial = || "only one of $AWS_ACCESS_KEY_ID and $AWS_SECRET_ACCESS_KEY is set".to_owned();
        return Credentials::of(key_id, secret, token).ok_or_else(partial);
    }
    let profile = Profile::selected(options)?;
    if profile.is_empty() && Profile::named(options).is_some_and(|name| name != "default") {
        return Err(format!("there is no AWS profile \"{}\"", profile.name));
    }
    let has_web_identity =
        configured_profile.is_none() && options.variable("AWS_WEB_IDENTITY_TOKEN_FILE").is_some();
    if !has_web_identity && NEEDS_REQUESTS.iter().all(|key| profile.get(key).is_none()) {
        let [key_id, secret, token] = KEYS.map(|(name, _)| profile.get(&name.to_ascii_lowercase()));
        if let Some(credentials) = Credentials::of(key_id, secret, token) {
            return Ok(credentials);
        }
        if let Some(line) = profile.get("credential_process") {
            let what = format!("the credential_process of profile \"{}\"", profile.name);
            return run(&mut program(shell(line), options), &what).await;
        }
    }
    let mut aws = program(user_command("aws"), options);
    aws.args(["configure", "export-credentials", "--format=process"]);
    aws.args(configured_profile.map(|name| format!("--profile={name}")));
    let found = run(&mut aws, "`aws configure export-credentials`").await;
    found.map_err(|why| format!("no keys in the environment or in profile \"{}\", and {why}", profile.name))
}

async fn assume_role(role: &str, options: &AwsOptions) -> Result<Credentials, String> {
    let mut aws = program(user_command("aws"), options);
    let session = options.option("awsRoleSessionName").unwrap_or("aws-msk-iam-auth");
    aws.args(["sts", "assume-role", "--output=json"]);
    aws.args([format!("--role-arn={role}"), format!("--role-session-name={session}")]);
    if options.option("awsRoleAccessKeyId").is_some() {
        for (variable, option) in KEYS {
            aws.env_remove(variable).envs(options.option(option).map(|value| (variable, value)));
        }
    }
    for (flag, value) in
        [("--external-id", options.option("awsRoleExternalId")), ("--region", options.option("awsStsRegion"))]
    {
        aws.args(value.map(|value| format!("{flag}={value}")));
    }
    run(&mut aws, "`aws sts assume-role`").await
}

fn program(command: std::process::Command, options: &AwsOptions) -> Command {
    let mut program = Command::from(command);
    // Without a PATH, the directories of the system would be searched.
    program.env_clear().env("PATH", "/nonexistent");
    program.envs(options.variables.iter().map(|(name, value)| (name, value.expose())));
    program.stdin(Stdio::null()).kill_on_drop(true);
    program
}

/// Runs a program that prints credentials. `what` names it in errors, which never contain its standard output.
async fn run(program: &mut Command, what: &str) -> Result<Credentials, String> {
    let output = match timeout(PROGRAM_LIMIT, program.output()).await {
        Ok(Ok(output)) => output,
        Ok(Err(error)) if error.kind() == ErrorKind::NotFound => {
            return Err(format!("{what} cannot run: the AWS command line is not installed"));
        }
        Ok(Err(error)) => return Err(format!("{what} cannot run: {error}")),
        Err(_) => return Err(format!("{what} did not finish within {}", show_duration(PROGRAM_LIMIT))),
    };
    if !output.status.success() {
        let stderr = String::from_utf8_lossy(&output.stderr);
        let message: String =
            stderr.split_whitespace().collect::<Vec<_>>().join(" ").chars().take(400).collect();
        let message = if message.is_empty() { output.status.to_string() } else { message };
        return Err(format!("{what} failed: {message}"));
    }
    let text = kr_text::file::decode(output.stdout).unwrap_or_default();
    Credentials::of_json(&text).ok_or_else(|| format!("{what} printed no credentials"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Options;

    const CONFIG: &str = "[default]\nregion = eu-west-1\n[profile sso]\nsso_session = x\n\
        [profile role]\nrole_arn = x\nsource_profile = role\n\
        [profile process]\ncredential_process = echo '{\"AccessKeyId\":\"of-process\",\"SecretAccessKey\":\"s\"}'\n\
        [profile broken]\ncredential_process = echo locked >&2; exit 1\n\
        [profile nested]\naws_access_key_id = outer\naws_secret_access_key = s\ns3 =\n  aws_access_key_id = inner\n";
    const CREDENTIALS: &str = "\u{feff}[default]\r\n# aws_access_key_id = old\r\nAWS_ACCESS_KEY_ID=of-default\r\n\
        aws_secret_access_key = s\r\n[ops] ; note\r\n  aws_access_key_id = of-ops\r\n  aws_secret_access_key = s\r\n\
        [role]\r\naws_access_key_id = of-source\r\naws_secret_access_key = s\r\n";

    /// Script in place of `aws`. The id of its key consists of the id in its environment and its arguments.
    const FAKE_AWS: &str = r#"#!/bin/sh
keys="{\"AccessKeyId\":\"$AWS_ACCESS_KEY_ID:$*\",\"SecretAccessKey\":\"s\",\"SessionToken\":\"t\"}"
if [ "$1" = sts ]; then echo "{\"Credentials\":$keys}"; else echo "$keys"; fi"#;

    /// Returns the id of the key that is found, or the error.
    async fn key_id(login: &str, variables: &[(&str, &str)]) -> String {
        let home = tempfile::tempdir().unwrap();
        let dir = home.path().join(".aws");
        std::fs::create_dir(&dir).unwrap();
        std::fs::write(dir.join("config"), CONFIG).unwrap();
        std::fs::write(dir.join("credentials"), CREDENTIALS).unwrap();
        kr_test_support::files::write_script(&home.path().join("aws"), FAKE_AWS);
        let mut options = Options::default();
        options.set_property("sasl.jaas.config", &format!("IAMLoginModule required {login};")).unwrap();
        let mut aws = options.security.sasl().aws.clone();
        let home = home.path().to_str().unwrap();
        for (name, value) in [("HOME", home), ("PATH", home)].iter().chain(variables) {
            aws.variables.insert((*name).to_owned(), Secret::new(*value));
        }
        load(&aws).await.map_or_else(|error| error.to_string(), |credentials| credentials.key_id)
    }

    const ENVIRONMENT: [(&str, &str); 2] = [("AWS_ACCESS_KEY_ID", "of-env"), ("AWS_SECRET_ACCESS_KEY", "s")];

    #[tokio::test]
    async fn profile_of_the_login_module_precedes_environment_and_default_profile() {
        assert_eq!(key_id("awsProfileName=ops", &ENVIRONMENT).await, "of-ops");
        assert_eq!(key_id("", &ENVIRONMENT).await, "of-env");
        assert_eq!(key_id("", &[("AWS_PROFILE", "ops")]).await, "of-ops");
        assert_eq!(key_id("", &[]).await, "of-default");
        assert_eq!(key_id("awsProfileName=nested", &[]).await, "outer");
        assert_eq!(key_id("awsProfileName=process", &[]).await, "of-process");
    }

    #[tokio::test]
    async fn roles_and_single_sign_on_use_the_aws_command_line() {
        let export = ":configure export-credentials --format=process";
        assert_eq!(key_id("awsProfileName=sso", &[]).await, format!("{export} --profile=sso"));
        assert_eq!(key_id("", &[("AWS_PROFILE", "role")]).await, export);
        assert_eq!(key_id("", &[("AWS_WEB_IDENTITY_TOKEN_FILE", "x")]).await, export);
        let login = "awsRoleArn=\"arn:x\" awsStsRegion=r awsRoleAccessKeyId=own awsRoleSecretAccessKey=s";
        assert_eq!(
            key_id(login, &ENVIRONMENT).await,
            "own:sts assume-role --output=json --role-arn=arn:x --role-session-name=aws-msk-iam-auth --region=r"
        );
    }

    #[tokio::test]
    async fn role_is_assumed_only_if_the_profile_of_the_login_module_fails() {
        assert_eq!(key_id("awsProfileName=ops awsRoleArn=x", &ENVIRONMENT).await, "of-ops");
        assert_eq!(
            key_id("awsProfileName=broken awsRoleArn=x awsRoleSessionName=s", &ENVIRONMENT).await,
            "of-env:sts assume-role --output=json --role-arn=x --role-session-name=s"
        );
    }

    #[tokio::test]
    async fn unusable_identity_is_an_error_and_not_replaced_by_another() {
        for (login, variables, reason) in [
            ("awsProfileName=opps", &ENVIRONMENT[..], "there is no AWS profile \"opps\""),
            ("", &ENVIRONMENT[..1], "only one of $AWS_ACCESS_KEY_ID and $AWS_SECRET_ACCESS_KEY is set"),
            ("awsProfileName=broken", &[][..], "the credential_process of profile \"broken\" failed: locked"),
            ("awsRoleArn=x", &[("PATH", "/nonexistent")][..], "the AWS command line is not installed"),
        ] {
            let error = key_id(login, variables).await;
            assert!(error.ends_with(reason), "{error}");
        }
    }

    #[test]
    fn credentials_are_loaded_again_shortly_before_they_expire() {
        let json = r#"{"AccessKeyId":"a","SecretAccessKey":"s","Expiration":"2026-03-04T12:00:00+00:00"}"#;
        let are_fresh = |now: &str| Credentials::of_json(json).unwrap().are_fresh(now.parse().unwrap());
        assert!(are_fresh("2026-03-04T11:58:00Z"));
        assert!(!are_fresh("2026-03-04T11:59:30Z"));
    }
}
