//go:build unix

package command

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
)

func TestUsersUsage(t *testing.T) {
	for name, test := range map[string]struct {
		arguments      string
		code           int
		stdout, stderr []string
	}{
		"help":                 {"--help", exitOK, []string{"kaas users add ada --data-dir", "--password-file", "Exit codes"}, nil},
		"nothing":              {"", exitUsage, nil, []string{"add NAME, password NAME, list or remove NAME"}},
		"unknown word":         {"delete ada", exitUsage, nil, []string{`"delete" is unknown: want add`}},
		"nobody":               {"add", exitUsage, nil, []string{"kaas users add NAME"}},
		"password as argument": {"add ada secret", exitUsage, nil, []string{"a password is never an argument"}},
		"principal":            {"add User:ada", exitUsage, nil, []string{"write the name alone, ada"}},
		"unclear right":        {"add ada --allow topic", exitUsage, nil, []string{`--allow "topic": want OPERATIONS TYPE NAME`}},
		"right of who exists":  {"remove ada --allow all", exitUsage, nil, []string{"--allow is for add"}},
		"list of one":          {"list ada", exitUsage, nil, []string{"list shows all users"}},
		"format":               {"list -o properties", exitUsage, nil, []string{"is for add and password"}},
		"no data":              {"list --data-dir /dev", exitFailed, nil, []string{"/dev has no file users.*.json"}},
	} {
		t.Run(name, func(t *testing.T) {
			stdout, stderr := call(t, "127.0.0.1:1", test.code, "", append([]string{"users"}, strings.Fields(test.arguments)...)...)
			mention(t, "standard output", stdout, test.stdout)
			mention(t, "standard error", stderr, test.stderr)
		})
	}
}

func TestUsers(t *testing.T) {
	server := brokertest.Start(t, brokertest.Config("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
		brokertest.Config("super.users", "User:ANONYMOUS")).Addr()
	said, _ := call(t, server, exitOK, "lovelace\n", "users", "add", "ada", "--password-file", "-", "--allow", "read,write topic orders-*", "--allow", "read group g")
	if want := "ada can now authenticate\n  allow read group g\n  allow read topic orders-*\n  allow write topic orders-*\n"; said != want {
		t.Errorf("said %q, want %q", said, want)
	}
	_, said = call(t, server, exitFailed, "x", "users", "add", "ada", "--password-file", "-")
	mention(t, "standard error", said, []string{"there is a user ada", "kaas users password ada", "kaas acls"})
	_, said = call(t, server, exitFailed, "x", "users", "password", "eve", "--password-file", "-")
	mention(t, "standard error", said, []string{"there is no user eve", "kaas users add eve"})

	said, _ = call(t, server, exitOK, "", "users", "add", "shop", "-o", "json")
	var made struct{ Users []struct{ Password string } }
	if err := json.Unmarshal([]byte(said), &made); err != nil || len(made.Users) != 1 || len(made.Users[0].Password) < 20 {
		t.Errorf("made %s: %v", said, err)
	}
	said, _ = call(t, server, exitOK, "", "users", "list")
	mention(t, "list", said, []string{"ada  SCRAM-SHA-256, SCRAM-SHA-512", "  allow read group g", "shop  SCRAM-SHA-256, SCRAM-SHA-512"})

	said, _ = call(t, server, exitOK, "", "users", "remove", "ada")
	mention(t, "removal", said, []string{"ada is removed, and so are its ACLs:", "  allow read group g"})
	_, said = call(t, server, exitFailed, "", "users", "remove", "ada")
	mention(t, "standard error", said, []string{"there is no user ada"})
	if said, _ = call(t, server, exitOK, "", "users", "list", "-o", "json"); strings.Contains(said, "ada") {
		t.Errorf("left is %s", said)
	}
}

// Authentication is required, and there is no user yet: the data lets its owner make one, who can
// then do what the ACLs allow.
func TestFirstUser(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	p := start(t, "--data-dir", dir, "--listeners", "SASL_PLAINTEXT://127.0.0.1:0,PLAINTEXT://127.0.0.1:0",
		"--override", "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer")
	var started struct{ Listeners map[string]string }
	if err := json.Unmarshal([]byte(p.await(t, "kaas started")), &started); err != nil {
		t.Fatal(err)
	}
	server := started.Listeners["SASL_PLAINTEXT"]
	_, said := call(t, server, exitFailed, "", "users", "list", "--timeout", "5s")
	mention(t, "without a login", said, []string{"cannot ask the Kafka at " + server, "--data-dir"})

	_, said = call(t, started.Listeners["PLAINTEXT"], exitFailed, "", "users", "list", "--data-dir", dir)
	mention(t, "where nobody logs in", said, []string{"does not use SASL", "leave out --data-dir"})

	clientProperties, _ := call(t, server, exitOK, "", "users", "add", "ada", "--data-dir", dir, "-o", "properties", "--allow", "write,create topic orders")
	file := filepath.Join(t.TempDir(), "ada.properties")
	if err := os.WriteFile(file, []byte(clientProperties), 0o600); err != nil {
		t.Fatal(err)
	}
	_, said = call(t, server, exitOK, "", "produce", "--topic", "orders", "--command-config", file, "hello")
	mention(t, "standard error", said, []string{"1 record written"})
	_, said = call(t, server, exitFailed, "", "produce", "--topic", "payments", "--command-config", file, "hello")
	mention(t, "another topic", said, []string{"may not write to topic payments", "kaas acls"})
	_, said = call(t, server, exitFailed, "", "users", "list", "--command-config", file)
	mention(t, "without the right", said, []string{"only administrators may do this", "--data-dir", "CLUSTER_AUTHORIZATION_FAILED"})
}

func TestUsersWarnsOfAStarWithinAName(t *testing.T) {
	server := brokertest.Start(t, brokertest.Config("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
		brokertest.Config("super.users", "User:ANONYMOUS")).Addr()
	_, stderr := call(t, server, exitOK, "", "users", "add", "ada", "--allow", "read,write topic *-orders")
	mention(t, "standard error", stderr, []string{`warning: the literal name "*-orders" matches no topic`})
	stdout, _ := call(t, server, exitOK, "", "users", "list")
	mention(t, "standard output", stdout, []string{`allow read topic "*-orders" (literal)`})
}
