//! Presigns the request `kafka-cluster:Connect` with AWS Signature Version 4. Does no I/O.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use jiff::Timestamp;
use ring::{digest, hmac};
use serde_json::{Map, Value};

use super::credentials::Credentials;

const ALGORITHM: &str = "AWS4-HMAC-SHA256";
const SERVICE: &str = "kafka-cluster";
const PAYLOAD_VERSION: &str = "2020_10_22";
const USER_AGENT: &str = concat!("kr/", env!("CARGO_PKG_VERSION"));

/// Lifetime of a signature in seconds, as in AWS's libraries.
const LIFETIME_S: &str = "900";

type Parameters = Vec<(&'static str, String)>;

/// Returns the message of the mechanism `AWS_MSK_IAM`.
pub(super) fn payload(credentials: &Credentials, host: &str, region: &str, now: Timestamp) -> Vec<u8> {
    let mut fields = presign(credentials, host, region, now);
    fields.extend(
        [("version", PAYLOAD_VERSION), ("host", host), ("user-agent", USER_AGENT)]
            .map(|(name, value)| (name, value.to_owned())),
    );
    let fields: Map<String, Value> =
        fields.into_iter().map(|(name, value)| (name.to_ascii_lowercase(), value.into())).collect();
    Value::Object(fields).to_string().into_bytes()
}

/// Returns the token for OAUTHBEARER.
pub(super) fn token(credentials: &Credentials, region: &str, now: Timestamp) -> String {
    let host = format!("kafka.{region}.amazonaws.com");
    let mut parameters = presign(credentials, &host, region, now);
    parameters.push(("User-Agent", USER_AGENT.to_owned()));
    URL_SAFE_NO_PAD.encode(format!("https://{host}/?{}", query(&parameters)))
}

/// Returns the query parameters of the request, with the signature at the end.
fn presign(credentials: &Credentials, host: &str, region: &str, now: Timestamp) -> Parameters {
    let day = now.strftime("%Y%m%d").to_string();
    let time = now.strftime("%Y%m%dT%H%M%SZ").to_string();
    let scope = [day.as_str(), region, SERVICE, "aws4_request"];

    // The signature requires them in alphabetical order.
    let mut parameters = vec![
        ("Action", format!("{SERVICE}:Connect")),
        ("X-Amz-Algorithm", ALGORITHM.to_owned()),
        ("X-Amz-Credential", format!("{}/{}", credentials.key_id, scope.join("/"))),
        ("X-Amz-Date", time.clone()),
        ("X-Amz-Expires", LIFETIME_S.to_owned()),
    ];
    parameters
        .extend(credentials.token.as_ref().map(|token| ("X-Amz-Security-Token", token.expose().to_owned())));
    parameters.push(("X-Amz-SignedHeaders", "host".to_owned()));

    let request = format!("GET\n/\n{}\nhost:{host}\n\nhost\n{}", query(&parameters), sha256(""));
    let to_sign = format!("{ALGORITHM}\n{time}\n{}\n{}", scope.join("/"), sha256(&request));
    let secret = format!("AWS4{}", credentials.secret.expose()).into_bytes();
    let key = scope.into_iter().fold(secret, |key, part| sign(&key, part));
    parameters.push(("X-Amz-Signature", hex::encode(sign(&key, &to_sign))));
    parameters
}

fn query(parameters: &[(&str, String)]) -> String {
    let encode = |byte: u8| match byte.is_ascii_alphanumeric() || b"-._~".contains(&byte) {
        true => char::from(byte).to_string(),
        false => format!("%{byte:02X}"),
    };
    let pair =
        |(name, value): &(&str, String)| format!("{name}={}", value.bytes().map(encode).collect::<String>());
    parameters.iter().map(pair).collect::<Vec<_>>().join("&")
}

fn sign(key: &[u8], text: &str) -> Vec<u8> {
    hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, key), text.as_bytes()).as_ref().to_vec()
}

fn sha256(text: &str) -> String {
    hex::encode(digest::digest(&digest::SHA256, text.as_bytes()).as_ref())
}

#[cfg(test)]
mod tests {
    use super::*;

    const TOKEN: &str = "made/up+token==";

    fn credentials(token: Option<&str>) -> Credentials {
        Credentials::of(Some("AKIDMADEUP"), Some("made/up+secret"), token).unwrap()
    }

    /// The signatures are those of aws-msk-iam-sasl-signer-python 1.0.2 for the same keys and time.
    #[test]
    fn token_is_signed_as_by_the_python_library_of_aws() {
        for (session, parameter, signature) in [
            (None, "", "ba8690c82029739b5d57cfbe4f7acfda696c80be244d5d7158176c14a933607c"),
            (
                Some(TOKEN),
                "&X-Amz-Security-Token=made%2Fup%2Btoken%3D%3D",
                "dae6426eb7d59bf2472913efdd04b1231f06b48cf44ec868e8f2c9fe7aa9508d",
            ),
        ] {
            let token = token(&credentials(session), "eu-west-1", "2026-03-04T05:06:07Z".parse().unwrap());
            let url = format!(
                "https://kafka.eu-west-1.amazonaws.com/?Action=kafka-cluster%3AConnect&X-Amz-Algorithm=AWS4-HMAC-SHA256\
                &X-Amz-Credential=AKIDMADEUP%2F20260304%2Feu-west-1%2Fkafka-cluster%2Faws4_request\
                &X-Amz-Date=20260304T050607Z&X-Amz-Expires=900{parameter}&X-Amz-SignedHeaders=host\
                &X-Amz-Signature={signature}&User-Agent=kr%2F{}",
                env!("CARGO_PKG_VERSION")
            );
            assert_eq!(String::from_utf8(URL_SAFE_NO_PAD.decode(token).unwrap()).unwrap(), url);
        }
    }

    /// The payload is that of aws-msk-iam-auth 2.4.0 for the same keys and time.
    #[test]
    fn payload_is_signed_as_by_the_java_library_of_aws() {
        let host = "b-1.demo.kafka.eu-west-1.invalid";
        let payload =
            payload(&credentials(Some(TOKEN)), host, "eu-west-1", "2026-12-26T08:19:43Z".parse().unwrap());
        let wanted = serde_json::json!({
            "version": "2020_10_22",
            "host": host,
            "user-agent": USER_AGENT,
            "action": "kafka-cluster:Connect",
            "x-amz-algorithm": "AWS4-HMAC-SHA256",
            "x-amz-credential": "AKIDMADEUP/20261226/eu-west-1/kafka-cluster/aws4_request",
            "x-amz-date": "20261226T081943Z",
            "x-amz-expires": "900",
            "x-amz-security-token": TOKEN,
            "x-amz-signedheaders": "host",
            "x-amz-signature": "427badc2786d19074f143ecaffbb487507da4cdbaec0f8a5053585281ba3885a",
        });
        assert_eq!(serde_json::from_slice::<Value>(&payload).unwrap(), wanted);
    }
}
