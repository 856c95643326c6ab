package readme

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

func TestStandbyPage(t *testing.T) {
	t.Parallel()
	harness.NeedKaas(t)
	primary, standby := harness.FreeAddress(t), harness.FreeAddress(t)
	r := openPage(t, "operate/standby.md", "127.0.0.1:9092", primary, "127.0.0.1:9192", standby)
	r.run("> acls.properties")
	r.start("--data-dir primary")
	r.start("--data-dir standby")
	both := []string{primary, standby}
	harness.Eventually(t, recipeTimeout, func() error { return equal("listening", listening(both), both) })
	r.run("add billing", "add intern -b "+primary, "one two", "--from-beginning", "> primary.properties", "create primary")
	r.repeat("acls list")
	r.run("add intern -b "+standby, "remove intern -b "+primary)
	r.repeat("mirror check")
	r.run("remove intern -b " + standby)
	r.repeat("--groups")
	r.run("rehearse primary -b "+standby+"\n", "orders trial", "--max-messages 2", "--remove")
}
