#!/bin/sh
# Plants a marked secret in each place that can hold one. All addresses are those of the test's own servers.
mkdir private
worker=${KR_CONNECT_URL#http://}

# A cluster with static secrets, and the objects that the rows of the contract name.
kr dev up -d -n 3 --port 0 --schema-registry --topic orders:3 --topic payments --topic small:1:1 \
    --set delegation.token.secret.key=env:PASSWORD --set ssl.key.password=PLANTED-static \
    --set "sasl.oauthbearer.token.endpoint.url=http://ann:PLANTED-static-url@$worker"
servers=$(kr dev env | sed -n 's/^export KR_BOOTSTRAP=//p')
IFS=, read -r broker second third <<END
$servers
END
echo a | kr produce orders
kr group create billing -t orders --to earliest
echo PLANTED-scram | kr user set audit --password-stdin -vvv
echo '{"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[1,2]}]}' >'{plan}'
echo orders,0,0 >'{offsets}'
echo '"string"' >order.avsc
printf 'users:\n  - name: shop\n    password: env:PASSWORD\n' >users.yaml

# Client files.
cat >private/client.properties <<END
bootstrap.servers=$broker
security.protocol=SASL_PLAINTEXT
sasl.mechanism=PLAIN
sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="PLANTED-client";
schema.registry.url=http://ann:PLANTED-registry-url@$worker
basic.auth.user.info=ann:PLANTED-registry
END

# A connector whose task fails, and quotes its password.
cat >private/sink.properties <<END
name=sink
connector.class=FileStreamSink
topics=orders
file=/missing/out
password=PLANTED-name
pin=PLANTED-declared
sqlserver.url=jdbc:sqlserver://db:1433;user=sa;password={P@a&b;PLANTED-braces};encrypt=true
oracle.url=jdbc:oracle:thin:ann/PLANTED-oracle@db:1521/shop
connection.uri=mongodb://ann:PLANTED-login@db
blob.url=https://blob/c?sig=PLANTED-signature&code=PLANTED-code
http.body={"password":"PLANTED-json"}
http.headers=X-Auth-Token: PLANTED-header
slack.webhookUrl=https://chat.invalid/services/PLANTED-webhook
transforms.cipher.cipher_data_keys=[{"identifier":"a","material":{"value":"PLANTED-cipher"}}]
consumer.override.sasl.jaas.config=PlainLoginModule required password="PLANTED-jaas";
END
sed s/PLANTED/PLANTED-rotated/g private/sink.properties >private/rotated.properties
kr connect apply private/sink.properties --no-wait --yes -vvv

# The inputs of a migration.
for file in broker-1.properties broker-2.properties broker-3.properties zookeeper.json; do
    sed -e "s/kafka-1.invalid:9092/$broker/g; s/kafka-2.invalid:9092/$second/g; s/kafka-3.invalid:9092/$third/g" \
        -e "s/zk-.\.invalid:2181/$worker/g" -e 's/"example"/"PLANTED-file"/g' \
        -e 's/\\"message.max.bytes/\\"vendor.code\\":\\"PLANTED-zookeeper\\",&/' "$SAMPLE/$file" >"private/$file"
done
printf 'vendor.pin=PLANTED-plugin-file\n#ssl.key.password=PLANTED-comment\n' >>private/broker-1.properties
echo "3001@$worker" >voters

# Dynamic configs come last, so that their events are on the first page of the screen.
kr broker config set 1 listener.name.other.ssl.key.password=PLANTED-listener --yes -vvv
kr broker config set --default rsm.config.gcs.credentials.json=PLANTED-storage \
    kafka.rest.basic.auth.user.info=PLANTED-rest vendor.pin=PLANTED-plugin --yes -vvv
