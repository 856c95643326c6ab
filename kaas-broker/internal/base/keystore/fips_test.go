package keystore_test

import (
	"crypto/fips140"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/keystore"
)

func TestRefusalsNameFIPSMode(t *testing.T) {
	if !fips140.Enforced() { // the mode is chosen when a process starts
		again := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestRefusalsNameFIPSMode$")
		again.Env = append(os.Environ(), "GODEBUG=fips140=only")
		if output, err := again.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, output)
		}
		return
	}
	settings := keystore.Settings{KeyStorePassword: "storepass", KeyPassword: "keypass"}
	for _, name := range []string{"keytool.jks", "openssl.p12", "openssl-legacy.p12"} {
		_, err := settings.KeyPair(file(t, name), file(t, name))
		if err == nil || !strings.Contains(err.Error(), "fips140=only") {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
