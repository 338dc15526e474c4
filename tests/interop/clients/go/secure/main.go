// Writes a record to a topic and prints it as a group reads it: franz-go with the variables of `kr dev env`.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"net/http"
	"net/url"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"kr.invalid/interop/steps"
)

func variable(name string) string { return os.Getenv("KAFKA_" + name) }

func main() {
	topic, ctx := os.Args[1], context.Background()
	options := []kgo.Opt{
		kgo.SeedBrokers(strings.Split(variable("BOOTSTRAP_SERVERS"), ",")...),
		kgo.DialTLSConfig(tlsConfig()),
		kgo.ConsumerGroup(topic),
		kgo.ConsumeTopics(topic),
	}
	user, password := variable("SASL_USERNAME"), variable("SASL_PASSWORD")
	switch variable("SASL_MECHANISM") {
	case "PLAIN":
		options = append(options, kgo.SASL(plain.Auth{User: user, Pass: password}.AsMechanism()))
	case "SCRAM-SHA-512":
		options = append(options, kgo.SASL(scram.Auth{User: user, Pass: password}.AsSha512Mechanism()))
	case "OAUTHBEARER":
		options = append(options, kgo.SASL(oauth.Oauth(token)))
	}
	client := steps.Must(kgo.NewClient(options...))
	defer client.Close()
	if err := client.Ping(ctx); err != nil {
		log.Fatal(err)
	}
	steps.Must(client.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: []byte("hello")}).First())
	fmt.Println(string(client.PollFetches(ctx).Records()[0].Value))
}

func tlsConfig() *tls.Config {
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(steps.Must(os.ReadFile(variable("SSL_CA_LOCATION"))))
	if certificate := variable("SSL_CERTIFICATE_LOCATION"); certificate != "" {
		config.Certificates = []tls.Certificate{steps.Must(tls.LoadX509KeyPair(certificate, variable("SSL_KEY_LOCATION")))}
	}
	return config
}

func token(context.Context) (oauth.Auth, error) {
	response, err := http.PostForm(variable("SASL_OAUTHBEARER_TOKEN_ENDPOINT_URL"), url.Values{
		"grant_type":    {"client_credentials"},
		"client_id":     {variable("SASL_OAUTHBEARER_CLIENT_ID")},
		"client_secret": {variable("SASL_OAUTHBEARER_CLIENT_SECRET")},
	})
	if err != nil {
		return oauth.Auth{}, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return oauth.Auth{}, errors.New(response.Status)
	}
	var body struct {
		Token string `json:"access_token"`
	}
	err = json.NewDecoder(response.Body).Decode(&body)
	return oauth.Auth{Token: body.Token}, err
}
