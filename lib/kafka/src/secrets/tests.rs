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
        (
            "POST https://hooks.slack.com/services/T/B/geheim failed",
            "POST https://hooks.slack.com/(hidden) failed",
        ),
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
        ("camel.kamelet.slack-sink.webhookUrl", "https://chat.example/hooks/geheim"),
        ("transforms.cipher.cipher_data_keys", r#"[{"identifier":"a","material":{"value":"geheim"}}]"#),
        ("s3.sse.customer.key", "geheim"),
        ("field.encryption.key", "geheim"),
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
        ("transforms.cipher.cipher_data_key_identifier", "first"),
        ("metadata.keys", "id,name"),
        ("encryption.key.id", "alias/shop"),
        ("webhook.topic", "events"),
        ("webhook.url", "https://chat.example:8443/"),
        ("webhook.url", "https://hooks.slack.com/services/${file:/run/secrets:path}"),
        ("http.api.url", "https://shop.example/orders"),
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

/// Commands in which `PW` stands for a password.
const COMMANDS: [&str; 12] = [
    "sshpass -p PW ssh -p 2222 -W %h:%p ann@bastion",
    "/usr/bin/sshpass -P code -pPW ssh -W %h:%p bastion",
    "env SSHPASS=PW sshpass -e ssh -W %h:%p bastion",
    "ssh -o ProxyCommand=\"sshpass -p PW ssh outer\" -W %h:%p inner",
    "plink -pw PW -nc %h:%p bastion",
    "ncat --proxy proxy:3128 --proxy-auth PW %h %p",
    "curl -s -u PW https://idp/token | jq -r .access_token",
    "curl -d client_secret=PW https://idp/token",
    "az login -u app -p PW && az account get-access-token",
    "get-token --client-secret PW --scope kafka",
    "get-token --password=PW --scope kafka",
    "tunnel --id $(get-id --token PW) %h %p",
];

#[test]
fn password_in_a_command_is_hidden_but_a_variable_is_not() {
    for command in COMMANDS {
        for password in ["geheim", "topsecret", "ann:geheim", "'ge heim;ä'", "'$geheim'", "ge\\ heim"] {
            assert_eq!(redact_command(&command.replace("PW", password)), command.replace("PW", HIDDEN));
        }
        for variable in ["$PASSWORD", "${PASSWORD}", "$(pass show bastion)"] {
            let command = command.replace("PW", variable);
            assert_eq!(redact_command(&command), command);
        }
    }
}

#[test]
fn logins_and_headers_in_a_command_are_hidden() {
    for (command, shown) in [
        ("curl https://ann:geheim@idp/token", "curl https://(hidden)@idp/token"),
        ("curl -H 'Authorization: Bearer geheim' -s idp", "curl -H 'Authorization: (hidden)' -s idp"),
        (r#"curl -d '{"password": "geheim"}' idp"#, r#"curl -d '{"password": "(hidden)"}' idp"#),
        ("socat - PROXY:proxy:%h:%p,proxyauth=ann:geheim", "socat - PROXY:proxy:%h:%p,proxyauth=(hidden)"),
    ] {
        assert_eq!(redact_command(command), shown);
    }
}

#[test]
fn harmless_commands_stay_visible() {
    for command in [
        "ssh -p 2222 -J ann@outer:22 -W %h:%p ann@inner",
        "sshpass -f ~/.password ssh -p 2222 -W %h:%p bastion",
        "SSH_ASKPASS=ask ssh -o PasswordAuthentication=no -o 'ServerAliveInterval 5' -W %h:%p bastion",
        "kubectl get secret app -o jsonpath='{.data.password}' | base64 -d",
        "aws secretsmanager get-secret-value --secret-id prod/kafka --query SecretString",
        "curl -H \"Authorization: Bearer $TOKEN\" -u \"ann:$PASSWORD\" https://idp/token",
        "get-token --password-file /run/password --password-stdin ann --no-token --scope kafka",
    ] {
        assert_eq!(redact_command(command), command);
    }
}

#[test]
fn argument_is_hidden_after_a_secret_name() {
    for (argument, shown) in [
        ("ssl.key.password:ge=heim", "ssl.key.password:(hidden)"),
        ("1:ssl.key.password geheim", "1:ssl.key.password (hidden)"),
        ("https://ann:geheim@idp", "https://(hidden)@idp"),
    ] {
        assert_eq!(redact_argument(argument), shown);
    }
    for harmless in ["linger.ms:5", "ssl.key.password", "/run/secrets/file", "topic/secrets"] {
        assert_eq!(redact_argument(harmless), harmless);
    }
}

#[test]
fn truncated_command_causes_no_panic() {
    for command in COMMANDS {
        let command = command.replace("PW", "ä\\ä'ä (ä\"");
        for (index, _) in command.char_indices() {
            redact_command(&command[..index]);
            redact_command(&command[index..]);
            redact_argument(&command[index..]);
        }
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
