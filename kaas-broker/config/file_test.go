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
		"escape code":           {"a\\u001b[2J\\nb=1", `a\x1b[2J\nb`},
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
