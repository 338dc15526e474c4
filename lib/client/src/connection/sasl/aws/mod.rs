//! IAM authentication of Amazon MSK. The client proves its identity with a presigned request for the action
//! `kafka-cluster:Connect`, which is never sent as HTTP.
//!
//! The mechanism `AWS_MSK_IAM` sends the fields of the request as JSON, signed for the host of the broker. OAUTHBEARER
//! sends its URL as the token, signed for the host of the region.

mod credentials;
mod profile;
mod signature;

use jiff::Timestamp;
use tokio::sync::Mutex;

use super::{Authentication, oauth};
use crate::options::aws::{AwsOptions, MECHANISM};
use crate::security_error::SecurityError;
use credentials::Credentials;
use profile::Profile;

/// Signer of logins, shared by all connections of a client.
#[derive(Debug)]
pub struct MskIam {
    options: AwsOptions,
    is_oauth: bool,
    credentials: Mutex<Option<Credentials>>,
}

impl MskIam {
    /// Creates the signer for OAUTHBEARER or for `AWS_MSK_IAM`. Credentials are loaded at the first login.
    pub fn new(options: &AwsOptions, is_oauth: bool) -> Self {
        Self { options: options.clone(), is_oauth, credentials: Mutex::default() }
    }

    /// Returns the name of the mechanism.
    pub fn name(&self) -> &'static str {
        if self.is_oauth { "OAUTHBEARER" } else { MECHANISM }
    }

    /// Starts an authentication with the broker that has this advertised host name.
    pub async fn begin(&self, host: &str) -> Result<Authentication, SecurityError> {
        let region = self.region(host)?;

        // If the credentials are being loaded, the other connections wait for them.
        let mut known = self.credentials.lock().await;
        let credentials = match known.take().filter(|known| known.are_fresh(Timestamp::now())) {
            Some(credentials) => credentials,
            None => credentials::load(&self.options).await?,
        };
        let credentials = &*known.insert(credentials);

        let now = Timestamp::now();
        Ok(if self.is_oauth {
            Authentication::OauthBearer(oauth::Exchange::new(
                &signature::token(credentials, &region, now),
                &[],
            ))
        } else {
            Authentication::Single(Some(signature::payload(credentials, host, &region, now)))
        })
    }

    /// Returns the region in the host name, or else that of the environment or the profile.
    fn region(&self, host: &str) -> Result<String, SecurityError> {
        let variable = |name| self.options.variable(name);
        let known =
            region_in(host).or_else(|| variable("AWS_REGION")).or_else(|| variable("AWS_DEFAULT_REGION"));
        if let Some(region) = known {
            return Ok(region.to_owned());
        }
        let profile = Profile::selected(&self.options).map_err(SecurityError::aws_credentials)?;
        profile.get("region").map(str::to_owned).ok_or(SecurityError::AwsRegion)
    }
}

/// Finds a label such as `eu-west-1` or `us-gov-east-1` in a host name.
fn region_in(host: &str) -> Option<&str> {
    let is_direction =
        |part: &str| ["north", "south", "east", "west", "central"].iter().any(|name| part.starts_with(name));
    let is_region = |label: &&str| match label.split('-').collect::<Vec<_>>()[..] {
        [area, .., direction, number] => {
            (area.len() == 2 || area == "eusc") && is_direction(direction) && number.parse::<u8>().is_ok()
        }
        _ => false,
    };
    host.rsplit('.').find(is_region)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::options::Secret;

    #[test]
    fn region_comes_from_the_host_name_before_the_environment() {
        let mut options = AwsOptions::default();
        assert_eq!(MskIam::new(&options, false).region("kafka-1"), Err(SecurityError::AwsRegion));
        options.variables.insert("AWS_DEFAULT_REGION".to_owned(), Secret::new("other"));
        for (host, region) in [
            ("b-1.us-east-1.abc.c2.kafka.eu-central-2.amazonaws.com", "eu-central-2"),
            ("boot-x.c1.kafka-serverless.ap-southeast-1.amazonaws.com", "ap-southeast-1"),
            ("b-2.x.c3.kafka.us-gov-west-1.amazonaws.com", "us-gov-west-1"),
            ("b-3.x.c4.kafka.cn-north-1.amazonaws.com.cn", "cn-north-1"),
            ("my-kafka-1.example.com", "other"),
        ] {
            assert_eq!(MskIam::new(&options, false).region(host).unwrap(), region);
        }
    }
}
