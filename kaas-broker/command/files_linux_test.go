package command

import (
	"crypto/tls"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"unicode"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
)

// keyStores holds what keytool and openssl made.
const keyStores = "../internal/base/keystore/testdata/"

func storeContent(t *testing.T, name string) string {
	t.Helper()
	data, err := os.ReadFile(keyStores + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func tempFile(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	write(t, path, content)
	return path
}

// Both sides present a certificate, and each format is used by a broker and by a client.
func TestKeyStores(t *testing.T) {
	t.Parallel()
	oneLine := func(name string) string { return strings.ReplaceAll(storeContent(t, name), "\n", " ") }
	for name, settings := range map[string][]string{
		"JKS": {
			"ssl.keystore.location=" + keyStores + "keytool.jks", "ssl.keystore.password=storepass", "ssl.key.password=keypass",
			"ssl.truststore.location=" + keyStores + "trust.jks",
		},
		"PKCS#12 under the default type, passwords from a provider": {
			"config.providers=dir", "ssl.keystore.location=" + keyStores + "keytool.p12",
			"ssl.keystore.password=${dir:" + filepath.Dir(tempFile(t, "\ufeffstorepass\r\n")) + ":file}",
			"ssl.truststore.location=" + keyStores + "trust.p12", "ssl.truststore.password=trustpass ",
		},
		"inline PEM with an encrypted key": {
			"ssl.keystore.type=PEM", "ssl.keystore.certificate.chain=" + oneLine("chain.pem"), "ssl.keystore.key=" + oneLine("key-pbe.pem"),
			"ssl.key.password=keypass", "ssl.truststore.type=PEM", "ssl.truststore.certificates=" + oneLine("ca.pem"),
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p, address := startEncrypted(t, append(settings, "ssl.client.auth=required")...)
			client := tempFile(t, "\ufeffsecurity.protocol=SSL \r\n"+strings.Join(settings, "\r\n"))
			call(t, address, exitOK, "", "produce", "--topic", "a", "--command-config", client, "x")
			p.stop(t)
		})
	}
}

func TestReplacedKeyStore(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	store := tempFile(t, storeContent(t, "openssl.p12"))
	p, address := startEncrypted(t, "listener.name.ssl.ssl.keystore.location="+store, "listener.name.ssl.ssl.keystore.password=storepass")
	write(t, store, storeContent(t, "renewed.p12"))
	testwait.Until(t, waitTimeout, "the new certificate", func() bool {
		connection, err := tls.Dial("tcp", address, &tls.Config{InsecureSkipVerify: true})
		if err != nil {
			t.Fatal(err)
		}
		defer connection.Close()
		return connection.ConnectionState().PeerCertificates[0].Subject.CommonName == "renewed"
	})
	p.stop(t)
}

func TestHostnameCheckOffStillChecksTheCA(t *testing.T) {
	t.Parallel()
	certificate, key, _ := selfSigned(t) // for 127.0.0.1 alone
	_, address := startEncrypted(t, "kaas.ssl.certificate.file="+tempFile(t, "\ufeff"+certificate), "kaas.ssl.key.file="+tempFile(t, "\ufeff"+key))
	address = strings.Replace(address, "127.0.0.1", "localhost", 1)
	for trusted, code := range map[string]int{tempFile(t, certificate): exitOK, keyStores + "other.pem": exitFailed} {
		client := tempFile(t, "security.protocol=SSL\nssl.endpoint.identification.algorithm=\nssl.truststore.location="+trusted)
		call(t, address, code, "", "users", "list", "--command-config", client)
	}
}

func TestSignalEndsTheReadOfAPipe(t *testing.T) {
	t.Parallel()
	for _, arguments := range []string{"apply -f", "users list --command-config", "produce --topic a x --command-config"} {
		pipe := filepath.Join(t.TempDir(), "pipe")
		if err := syscall.Mkfifo(pipe, 0o600); err != nil {
			t.Fatal(err)
		}
		p := launch(t, append(strings.Fields(arguments), pipe, "--bootstrap-server", lowAddress(t))...)
		writer, err := os.OpenFile(pipe, os.O_WRONLY, 0) // returns when the command reads
		if err != nil {
			t.Fatal(err)
		}
		p.signal(t, syscall.SIGTERM)
		p.exits(t, exitFailed, "signal")
		writer.Close()
	}
}

func TestNamesAreEscaped(t *testing.T) {
	const name, shown = "eve\nroot\x1b[2J\u202e", `eve\nroot\x1b[2J\u202e`
	const manifest = "apiVersion: kaas.rs/v1alpha1\nkind: KafkaUser\nmetadata: {name: a}\nspec: {principal: \"User:" + shown + "\", "
	server := brokertest.Start(t, brokertest.Config("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
		brokertest.Config("super.users", "User:ANONYMOUS")).Addr()
	for _, step := range []struct {
		code      int
		input     string
		arguments []string
	}{
		{exitOK, "", []string{"users", "add", name, "--allow", "read group \x1b[2J"}},
		{exitFailed, "", []string{"users", "add", name}},
		{exitOK, "", []string{"users", "password", name, "-o", "properties"}},
		{exitOK, "", []string{"users", "list"}},
		{exitOK, "", []string{"users", "list", "-o", "json"}},
		{exitOK, manifest + "}", []string{"apply", "-f", "-", "--dry-run"}},
		{exitOK, manifest + "}", []string{"apply", "-f", "-", "--dry-run", "-o", "json"}},
		{exitFailed, manifest + `"` + shown + `": 1}`, []string{"apply", "-f", "-"}},
		{exitOK, "", []string{"users", "remove", name}},
		{exitUsage, "", []string{"consume", "--" + name}},
		{exitUsage, "", []string{"produce", "--" + name}},
		{exitUsage, "", []string{"volumes", "--" + name}},
		{exitUsage, "", []string{"move-cluster-dir", "--" + name}},
		{exitUsage, "", []string{"check-storage", "--" + name}},
		{exitUsage, "", []string{"--override", name + "=1"}},
	} {
		stdout, stderr := call(t, server, step.code, step.input, step.arguments...)
		said := stdout + stderr
		if !strings.Contains(said, `nroot`) || strings.Contains(said, "\nroot") ||
			strings.ContainsFunc(said, func(char rune) bool { return char != '\n' && !unicode.IsGraphic(char) }) {
			t.Errorf("kaas %q printed %q", step.arguments, said)
		}
	}
}
