//! Secrets of each kind, and the harmless values that resemble them.

use super::*;

/// Texts in which `PW` stands for a password.
const PLACES: [&str; 14] = [
    "jdbc:sqlserver://db:1433;user=sa;password=PW;encrypt=true",
    "jdbc:sqlserver://db;user=sa@corp;password=PW;",
    "jdbc:postgresql://db/shop?user=a&password=PW&ssl=true",
    "jdbc:db2://db:50000/shop:password=PW;user=a;",
    "jdbc:teradata://db/USER=a,PASSWORD=PW,TMODE=ANSI",
    "jdbc:oracle:thin:ann/PW@db:1521/shop",
    "https://blob/c?sv=1&sig=PW",
    "https://function:443?code=PW&a=b",
    "Server=db; Pwd = PW; Database=shop",
    "grant_type=password&client_secret=PW",
    r#"{"username":"app@corp","password":"PW"}"#,
    r#"{"body": "{\"api_key\": \"PW\"}"}"#,
    "Accept: */*|X-Auth-Token: PW",
    "Login required password=\"PW\" username=\"a\";",
];

#[test]
fn password_with_any_separator_is_hidden_completely() {
    for separator in ["", "@", "&", ";", ",", " ", "/", "?", "=", ":", "#", "}", "'", "ä", "${env:A}"] {
        let password = format!("ge{separator}heim");
        for place in PLACES {
            let value = place.replace("PW", &password);
            assert_eq!(redact(&value), place.replace("PW", HIDDEN), "{value}");
            assert!(secrets_of_setting("url", &value, false).contains(&password.as_str()), "{value}");
        }
        if separator != " " {
            assert_eq!(redact(&format!("db://ann:{password}@db:1/x")), "db://(hidden)@db:1/x");
        }
    }
}

#[test]
fn reference_is_no_secret_in_any_place() {
    let settings = [
        ("database.password", "PW"),
        ("basic.auth.user.info", "PW:PW"),
        ("basic.auth.user.info", "ann:PW"),
        ("connection.uri", "mongodb://ann:PW@db"),
        ("mongodb.connection.string", "mongodb://PW:PW@db/?ssl=true"),
        ("http.headers", "Accept:*|Authorization: Bearer PW"),
        ("producer.override.sasl.jaas.config", "a.PlainLoginModule required username=\"a\" password=\"PW\";"),
    ];
    for (key, place) in settings.into_iter().chain(PLACES.map(|place| ("url", place))) {
        let value = place.replace("PW", "${file:/run/secrets:password}");
        assert_eq!(masked_setting(key, &value, false), value);

        for literal in ["geheim", "${env:A}geheim", "${A:-geheim}"] {
            assert!(!masked_setting(key, &place.replace("PW", literal), false).contains("geheim"), "{place}");
        }
    }
}

#[test]
fn secrets_inside_values_are_hidden() {
    for (value, shown) in [
        ("https://a:geheim@x/y,http://b:ge/he@im@z", "https://(hidden)@x/y,http://(hidden)@z"),
        ("a:geheim@broker:9092", "(hidden)@broker:9092"),
        ("db://ann:topsecret=1@db", "db://(hidden)"),
        ("db://db;password={a;b=}};c=d};e=f", "db://db;password=(hidden);e=f"),
        (r#"{"password": "a\"b", "pwd": 4711}"#, r#"{"password": "(hidden)", "pwd": (hidden)}"#),
        ("db://db?password=(hidden) is unreachable", "db://db?password=(hidden) is unreachable"),
        ("-----BEGIN PRIVATE KEY-----", "(hidden)"),
    ] {
        assert_eq!(redact(value), shown);
    }
}

#[test]
fn secret_settings_are_hidden_as_a_whole() {
    for (key, value) in [
        ("azblob.account.key", "geheim"),
        ("function.key", "geheim"),
        ("azure.datalake.gen2.client.key", "geheim"),
        ("s3.credentials.provider.key", "geheim"),
        ("schema.registry.basic.auth.user.info", "a:geheim"),
        ("bearer.auth.token", "geheim"),
        ("schema.registry.ssl.keystore.key", "geheim"),
        ("consumer.ssl.key.pem", "geheim"),
        ("awsSecretAccessKey", "geheim"),
        ("SASL_PASSWORD", "geheim"),
        ("webhook.secret", "https://${env:HOST}/geheim"),
        ("connection.string", "Endpoint=sb://hub/;SharedAccessKey=geheim"),
        ("http.headers", "Accept:*|Authorization:Basic geheim"),
        ("headers", "Private-Token:geheim"),
        ("sasl.jaas.config", "Login required pin=\"geheim\";"),
        ("sasl.jaas.config", "Login required user_id=\"geheim\";"),
        ("sasl.jaas.config", "Login required /* geheim */;"),
        ("sasl.jaas.config", "Login required; Other required pin=geheim;"),
    ] {
        assert_eq!(masked_setting(key, value, false), HIDDEN, "{key}={value}");
    }
    assert_eq!(masked_setting("pin", "4711", true), HIDDEN);
}

#[test]
fn harmless_settings_stay_visible() {
    for (key, value) in [
        ("sasl.jaas.config", "software.amazon.msk.auth.iam.IAMLoginModule required;"),
        (
            "sasl.jaas.config",
            "IAMLoginModule required awsRoleArn=\"arn:aws:iam::1:role/a\" awsDebugCreds=true;",
        ),
        ("mongodb.connection.string", "mongodb://a:27017,b:27017/?replicaSet=rs0"),
        ("s3.credentials.provider.sts.role.arn", "arn:aws:iam::1:role/a"),
        ("basic.auth.credentials.source", "USER_INFO"),
        ("bearer.auth.client.id", "app"),
        ("use.default.credentials", "true"),
        ("key.serializer", "a.StringSerializer"),
        ("tokenauth", "yes"),
        ("http.headers", "Accept:*|Content-Type:text/plain"),
        ("renames", "password:pwd,token:id"),
        ("query", "select * from a where code=1 and token = b"),
        ("servers", "secrets:9092,x-token:9092"),
        ("url", "jdbc:oracle:thin:@//db:1521/shop"),
        ("url", "https://idp:8443/u@x"),
        ("url", "file:///a@b/c"),
        ("file", "/x@y/ca.pem"),
        ("mail", "me@example.com"),
    ] {
        assert_eq!(masked_setting(key, value, false), value);
    }
}

#[test]
fn broker_config_is_secret_unless_known_to_be_harmless() {
    for (key, value) in [
        ("rsm.config.gcs.credentials.json", "geheim"),
        ("vendor.pin", "geheim"),
        ("listener.name.x.ssl.key.password", "geheim"),
        ("listener.name.x.plain.sasl.jaas.config", "geheim"),
        ("delegation.token.master.key", "geheim"),
        ("password.encoder.secret", "geheim"),
        ("sasl.oauthbearer.jwks.endpoint.url", "https://a:geheim@idp"),
    ] {
        assert!(is_secret_config(key, value), "{key}");
    }
    for (key, value) in [
        ("password.encoder.iterations", "4096"),
        ("listener.name.x.ssl.keystore.location", "/a"),
        ("leader.replication.throttled.rate", "1"),
        ("super.users", "User:ann@EXAMPLE.COM"),
        ("listeners", "SECRET://:9092,B://[::1]:9093"),
        ("ssl.key.password", "${file:/a:b}"),
    ] {
        assert!(!is_secret_config(key, value), "{key}");
    }
}

#[test]
fn truncated_text_causes_no_panic() {
    for place in PLACES {
        let value = place.replace("PW", "ä\\ä${ä:ä}");
        for (index, _) in value.char_indices() {
            masked_setting("headers", &value[..index], false);
            masked_setting("sasl.jaas.config", &value[index..], false);
        }
    }
}
