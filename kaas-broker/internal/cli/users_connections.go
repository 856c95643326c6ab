package cli

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/users"
)

// countTimeout is short, because the command has yet to print a generated password.
const countTimeout = 6 * time.Second

// countConnections notes the connections that outlive a user's password. It asks for the dry run of
// closing them, which needs the same ACL as the change of the user.
func (r *usersResult) countConnections(ctx context.Context, client *admin.Client) {
	ctx, cancel := context.WithTimeout(ctx, countTimeout)
	defer cancel()
	user := &r.Users[0]
	open, err := client.Clients(ctx, adminapi.ClientsQuery{
		ClientFilter: adminapi.ClientFilter{User: userPrincipal + user.Name}, Close: true, DryRun: true, CountOnly: true,
	})
	advice := "; to end them, run kaas clients close --user " + users.ShellWord(user.Name)
	count := counted(open.Count, "open connection")
	switch {
	case errors.Is(err, admin.ErrNoClientList):
	case err != nil:
		r.notice = user.Name + " may still have open connections" + advice
	case len(open.Failed) > 0:
		r.notice = fmt.Sprintf("%s still has %s, and maybe more on broker %d%s", user.Name, count, open.Failed[0].Broker, advice)
	case open.Count > 0:
		user.Connections, r.notice = &open.Count, user.Name+" still has "+count+advice
	default:
		user.Connections, r.notice = &open.Count, user.Name+" has no open connections"
	}
}
