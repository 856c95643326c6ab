package config_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/config"
)

func TestFileInUTF16(t *testing.T) {
	file := "\xff\xfe" + strings.Join(strings.Split("log.dirs=/data \r\nnum.partitions=3\r\n", ""), "\x00") + "\x00"
	if c := load(t, nil, nil, file); c.DataDir != filepath.Clean("/data") || c.Topics.Partitions != 3 {
		t.Errorf("data in %q, %d partitions", c.DataDir, c.Topics.Partitions)
	}
}

func TestShellSyntaxInADirectoryIsWarnedOf(t *testing.T) {
	for _, value := range []string{`"/data"`, "~/data", "$DATA", "/data # the large disk"} {
		if c := load(t, nil, nil, "log.dirs="+value); len(c.Warnings) != 1 || !strings.Contains(c.Warnings[0].String(), "part of the path") {
			t.Errorf("%s: warnings %v", value, c.Warnings)
		}
	}
}

func TestFileIsRefused(t *testing.T) {
	var unknown strings.Builder
	for i := range 5000 {
		fmt.Fprintf(&unknown, "key%d=1\n", i)
	}
	for name, test := range map[string]struct{ file, want string }{
		"large":                 {strings.Repeat("#", 1<<20+1), "larger than the limit of 1 MiB"},
		"many entries":          {strings.Repeat("a\n", 10_001), "larger than the limit of 10000 entries"},
		"many problems":         {unknown.String(), ":51: malformed properties: too many problems"},
		"many listeners":        {"listeners=A://:1" + strings.Repeat(",A://:1", 100), "the limit is 100"},
		"long key":              {strings.Repeat("a.", 1000), "the key is longer"},
		"binary":                {"PK\x03\x04\x00", "not a text file"},
		"blank after backslash": {"a=1\nlisteners=A://:1,\\ \nB://:2", ":2: malformed properties: a blank follows the backslash"},
		"escape code":           {"num.partitions=a\\u001b[2J\\nb", `a\x1b[2J\nb`},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "server.properties")
			if err := os.WriteFile(path, []byte(test.file), 0o600); err != nil {
				t.Fatal(err)
			}
			if _, err := config.Load(config.Input{Args: []string{"--config", path}}); err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("got %.300v", err)
			}
		})
	}
}

func TestProviders(t *testing.T) {
	environ := []string{"DATA=/data", "SECRET=hunter2"}
	c := load(t, []string{"--override", "ssl.key.password=${env:SECRET}"}, environ,
		"config.providers=env\nlog.dirs=${env:DATA}\nssl.principal.mapping.rules=RULE:^CN=(?<n>.*)$/${n}/\nnum.io.threads=${UNUSED}")
	if password, _ := c.Values.Lookup("ssl.key.password"); c.DataDir != filepath.Clean("/data") || password.Text() != "hunter2" {
		t.Errorf("data in %q, password %q", c.DataDir, password.Text())
	}
	for _, entry := range c.Values.Describe(nil) {
		if entry.Value != nil && strings.Contains(*entry.Value, "hunter2") {
			t.Errorf("%s describes the secret", entry.Name)
		}
	}
	for file, want := range map[string]string{
		"log.dirs=${env:DATA}":                               "server.properties:1: log.dirs: cannot resolve",
		"config.providers=env\nlog.dirs=${env:NONE}":         "server.properties:2: log.dirs: cannot resolve ${env:NONE}",
		"config.providers=v\nconfig.providers.v.class=Vault": "server.properties:2: config.providers.v.class: Vault is not supported",
		"config.providers=env\nnum.partitions=${env:SECRET}": "Invalid value ${env:SECRET} for configuration num.partitions",
		"config.providers=env\nlisteners=${env:SECRET}":      `got "${env:SECRET}"`,
	} {
		_, err := config.Load(input([]string{"--config=server.properties"}, environ, file))
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: got %v", file, err)
		}
	}
}

func TestStorePasswordCannotChange(t *testing.T) {
	const key = "listener.name.ssl.ssl.keystore.password"
	values := load(t, nil, nil, "ssl.keystore.password=old").Values
	if _, _, err := values.CheckChange(key, "old", true); err != nil {
		t.Errorf("the same password: %v", err)
	}
	if _, _, err := values.CheckChange(key, "new", true); !errors.Is(err, config.ErrNotRunning) {
		t.Errorf("another password: %v", err)
	}
}

func TestTLSListenerWithoutAPasswordGetsNone(t *testing.T) {
	values := load(t, nil, nil, tlsFiles+"listeners=SAFE://127.0.0.1:9093,OPEN://127.0.0.1:9092\nlistener.security.protocol.map=SAFE:SSL,OPEN:PLAINTEXT").Values
	for _, key := range []string{"ssl.key.password", "ssl.keystore.password", "ssl.truststore.password"} {
		if _, _, err := values.CheckChange("listener.name.safe."+key, "new", true); !errors.Is(err, config.ErrNotRunning) {
			t.Errorf("%s with TLS: %v", key, err)
		}
		if _, _, err := values.CheckChange("listener.name.open."+key, "new", true); err != nil {
			t.Errorf("%s without TLS: %v", key, err)
		}
	}
}

func TestValuesThatResembleASecretSetting(t *testing.T) {
	for _, text := range []string{
		"sasl.jaas.config=m required \\\n  ssl.truststore.password=\"a\" oauth.client.secret=\"b\";",
		"ssl.keystore.location=${file:/etc/app.secret:path}",
		"bootstrap.servers=a:9092,\\\n  kafka.secret:9092",
		"sasl.oauthbearer.jwks.endpoint.url=https://id.example/keys?secret=1",
	} {
		if _, err := config.ParseProperties(text); err != nil {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestProblemsQuoteNoSecret(t *testing.T) {
	const begin, body, end = "-----BEGIN PRIVATE KEY-----", "MIGHhunter2\nhunter2+/A==", "-----END PRIVATE KEY-----"
	const plain = "listeners=SASL_PLAINTEXT://127.0.0.1:0\nsasl.enabled.mechanisms=PLAIN\nkaas.sasl.plaintext.mechanisms=PLAIN\n" +
		"listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required "
	const key = begin + "\n" + body + "\n" + end + "\n"
	for name, test := range map[string]struct{ file, want string }{
		"pasted key":                      {"num.partitions=1\nssl.keystore.key=" + key, "1 problem in the configuration:\n  server.properties:2: malformed properties: the PEM block"},
		"key below its name":              {"ssl.keystore.key=\n" + key + "num.partition=1", "properties:6: Unknown broker config name: num.partition"},
		"only one backslash":              {"ssl.keystore.key=\\\n" + key, "properties:1: malformed"},
		"key without an end":              {"ssl.keystore.key=" + begin + "\n" + body, "properties:1: malformed"},
		"first line commented":            {"#ssl.keystore.key=" + key, "properties:2: unknown configuration key"},
		"password on next line":           {"ssl.key.password=\nhunter2\nhunter2", "properties:3: unknown"},
		"passphrase":                      {"ssl.key.password=\nhunter2.horse.staple", "properties:2: unknown"},
		"JAAS on two lines":               {"sasl.jaas.config=m required password=\n\"hunter2\";", "properties:2: unknown"},
		"joined lines":                    {"num.partitions=3\\\nssl.key.password=hunter2", "properties:1: malformed properties: the value has a secret setting"},
		"joined to a directory":           {"log.dirs=/data/\\\nssl.key.password=hunter2", "properties:1: malformed properties: the value has a secret setting"},
		"appended to a path":              {"ssl.keystore.location=/a.p12ssl.keystore.password = my hunter2", "properties:1: malformed"},
		"joined with a colon":             {"ssl.truststore.location=/ca\\\n  ssl.key.password: hunter2", "properties:1: malformed"},
		"joined JAAS entry":               {"log.dirs=/data\\\nsasl.jaas.config=m required user_ada=hunter2;", "properties:1: malformed"},
		"joined to a token file":          {"sasl.oauthbearer.token.endpoint.url=file:/t\\\ndelegation.token.secret.key=hunter2", "properties:1: malformed"},
		"quote in a JAAS password":        {plain + `user_ada="a"hunter2=b user_bob="c";`, `the JAAS option after "user_ada"`},
		"quoted words in a JAAS password": {plain + `username="b" password="a" b2hunter2="c" a2hunter2="d";`, `the JAAS option after "password"`},
		"default of a variable":           {"config.providers=env\nssl.key.password=${env:P:-hunter2}", "${env:P:...}"},
		"URL":                             {"listeners=SSL://ada:hunter2@host", "[hidden]@host"},
	} {
		_, err := config.Load(input([]string{"--config=server.properties"}, nil, test.file))
		if err == nil || !strings.Contains(err.Error(), test.want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: got %v", name, err)
		}
	}
	for _, line := range []string{"--override ssl.key.password hunter2", "--override ssl.key.password:hunter2", "ssl.key.password=hunter2"} {
		if _, err := config.Load(input(strings.Fields(line), nil, "")); err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: got %v", line, err)
		}
	}
}
