package cli_test

import (
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

func TestMirrorFollowACLs(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	authorizer := brokertest.Config("authorizer.class.name", config.StandardAuthorizer)
	source := brokertest.Start(t, authorizer, brokertest.Config("super.users", "User:ANONYMOUS"))
	target := brokertest.Start(t, authorizer, brokertest.Config("super.users", "User:ANONYMOUS"))
	old, sh := clitest.NewShell(t, source.Addr()), clitest.NewShell(t, target.Addr())
	old.Expect("acls create shop --allow 'write topic orders'", 0)
	sh.Expect("users add gone --allow 'read topic orders'", 0)

	sh.Expect("mirror create old"+sourceConfig(t, source.Addr()), 0, "(User:gone ALLOW READ TOPIC LITERAL orders)", "after a failover (gone)")
	sh.Expect("mirror describe old", 0, "!ACLs, quotas")
	sh.Expect("mirror alter old --follow-acls", 0, "follow.acls: false -> true")
	sh.Await("mirror describe old", 0, "--follow-acls", "ACLs, quotas: followed")
	sh.Expect("acls", 0, "shop", "gone")
	sh.Expect("mirror alter old --follow-acls=false", 0, "true -> false")
	sh.Expect("acls", 0, "shop")
}

func TestMirrorRehearseRefusals(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	source := brokertest.Start(t)
	source.CreateTopic("orders", 1, nil)
	sh := clitest.NewShell(t, brokertest.Start(t).Addr())
	sh.Expect("mirror create old"+sourceConfig(t, source.Addr()), 0)

	sh.Expect("mirror rehearse", 2, "mirror")
	sh.Expect("mirror rehearse old --prefix ''", 2, "--prefix")
	sh.Expect("mirror rehearse old --prefix 'a b'", 2, "--prefix")
	sh.Expect("mirror rehearse old orders --remove", 2)
	sh.Expect("mirror rehearse other", 1, "no mirror")
	sh.Expect("mirror rehearse old ordres", 1, "did you mean orders?")
	sh.Expect("mirror rehearse old --prefix "+strings.Repeat("x", 245), 1, "shorter --prefix")
}
