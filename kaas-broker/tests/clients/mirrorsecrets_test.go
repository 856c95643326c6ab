package clients

import (
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/mirrorcli"
)

// A mirror authenticates over TLS. No command, response, metric, page or log of the target shows
// its password or private key, also when they are wrong or malformed.
func TestMirrorShowsNoCredential(t *testing.T) {
	t.Parallel()
	source := startGuarded(t, map[string]string{"sasl.enabled.mechanisms": "SCRAM-SHA-512,PLAIN"})
	target := harness.Start(t, harness.Options{Overrides: map[string]string{"kaas.log.level": "trace"}})
	const mistaken = "Lovelace: 1816"
	certificate, key := certify(t)
	source.secrets.add("a mistaken password", mistaken)
	source.secrets.addPEM(key)
	keyStore := filepath.Join(t.TempDir(), "client.pem")
	writeFile(t, keyStore, key+certificate)
	config := func(mechanism, jaasPassword string) string {
		module := map[string]string{plainText: "plain.PlainLoginModule", scramSHA512: "scram.ScramLoginModule"}[mechanism]
		return "--source-config=" + mirrorcli.Properties(t, "bootstrap.servers="+source.address, "security.protocol=SASL_SSL", "sasl.mechanism="+mechanism,
			"ssl.truststore.type=PEM", "ssl.truststore.location="+source.trusted, "ssl.keystore.type=PEM", "ssl.keystore.location="+keyStore,
			fmt.Sprintf(`sasl.jaas.config=org.apache.kafka.common.security.%s required username="%s" password=%s;`, module, user, jaasPassword))
	}
	records := numbered(user, 10)
	createTopic(t, source.Bootstrap(), "orders", 1)
	franzProduce(t, source.Bootstrap(), "orders", records)

	mirror := mirrorcli.On(t, target.Bootstrap())
	for _, step := range []struct {
		succeeds bool
		command  harness.Command
	}{
		{false, mirror.Command("create", config(plainText, `"`+mistaken+`"`))},
		{false, mirror.Command("create", config(plainText, `"`+password))},
		{true, mirror.Command("create", config(plainText, `"`+password+`"`), "--dry-run")},
		{true, mirror.Command("create", config(plainText, `"`+password+`"`))},
		{false, mirror.Command("alter", config(scramSHA512, `"`+mistaken+`"`))},
		{true, mirror.Command("alter", config(scramSHA512, `"`+password+`"`))},
		{true, mirror.Command("describe")},
		{true, mirror.Command("describe", "-o", "json")},
		{true, harness.Command{Program: harness.Binary(t), Arguments: []string{"mirror", "list", "-o", "json", "-b", target.Bootstrap()}}},
	} {
		result := step.command.Try(t)
		source.secrets.notIn(t, step.command.String(), result.Output+result.Errors)
		if (result.Status == 0) != step.succeeds {
			t.Fatalf("%s: %+v", step.command, result)
		}
	}
	target.Kill(t)
	target.Resume(t)
	franzProduce(t, source.Bootstrap(), "orders", records)
	mirror.AwaitTopic("orders", "mirroring")
	compare(t, franzConsume(t, target.Bootstrap(), "orders", 2*len(records)), append(records, records...))

	// Each text must tell of the mirror, or it would prove nothing.
	for _, shown := range []struct {
		where, has string
		text       func() string
	}{
		{"DescribeConfigs", "orders", func() string { return describeMirror(t, target.Bootstrap()) }},
		{"/metrics", "kaas_mirror_lag_records", func() string { return target.Metrics(t) }},
		{"the status page", "mirroring", func() string { return httpBody(t, target.HealthURL(t)+"status/mirrors") }},
		{"the log", "mirror", target.Log},
	} {
		harness.Eventually(t, time.Minute, func() error {
			text := shown.text()
			source.secrets.notIn(t, shown.where, text)
			if !strings.Contains(text, shown.has) {
				return fmt.Errorf("%s does not have %q:\n%.2000q", shown.where, shown.has, text)
			}
			return nil
		})
	}
	for _, path := range []string{"healthz", "status/overview"} {
		source.secrets.notIn(t, path, httpBody(t, target.HealthURL(t)+path))
	}
}

// describeMirror returns the encoded response to a request for the status of the mirror.
func describeMirror(t *testing.T, address string) string {
	t.Helper()
	request := adminapi.OpDescribeMirrors.Request(adminapi.MirrorQuery{Name: mirrorcli.Name}, time.Minute)
	response, err := request.RequestWith(t.Context(), newFranz(t, address).SeedBrokers()[0])
	if err != nil {
		t.Fatal(err)
	}
	return string(response.AppendTo(nil))
}

func httpBody(t *testing.T, url string) string {
	t.Helper()
	response, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode == http.StatusNotFound {
		t.Fatalf("%s: %s", url, response.Status)
	}
	body, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(body)
}
