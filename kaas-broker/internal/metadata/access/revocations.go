package access

import (
	"strings"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/memo"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// CloseRevoked returns a follower of policies that closes a user's connections when a policy removes
// its last password or one of its DENY ACLs. Removing a user takes both steps, in either order, and a
// connection that outlived them would gain whatever the ACLs for all users allow. A user that still
// has a password reconnects. server returns nil while there are no connections yet.
//
// No connection escapes, because each policy takes effect in this order:
//
//  1. Logins stop accepting the removed passwords (storedUsers), also those that are under way
//     (auth.Login.Revoked).
//  2. This follower closes the connections, and cancels their requests.
//  3. The new ACLs come into force. This follower must therefore come before ACLs.Apply.
func CloseRevoked(server func() *protocol.Server) func(*policy.Policy) {
	former := &policy.Policy{}
	return func(next *policy.Policy) {
		revoked, open := revokedPrincipals(former, next), server()
		former = next
		if len(revoked) == 0 || open == nil {
			return
		}
		for client := range open.Clients() {
			if revoked[client.Principal] || revoked[userPrefix+client.ClaimedUser] {
				client.Disconnect()
			}
		}
	}
}

const userPrefix = "User:"

func revokedPrincipals(former, next *policy.Policy) map[string]bool {
	revoked := map[string]bool{}
	for user := range former.Users {
		if len(next.Users[user]) == 0 {
			revoked[userPrefix+user] = true
		}
	}
	if memo.IdentityOf(former.Rules) == memo.IdentityOf(next.Rules) {
		return revoked
	}
	remaining := map[auth.Rule]bool{}
	for i := range next.Rules {
		if next.Rules[i].Permission == auth.Deny {
			remaining[next.Rules[i]] = true
		}
	}
	for i := range former.Rules {
		rule := &former.Rules[i]
		if rule.Permission != auth.Deny || remaining[*rule] {
			continue
		}
		user, isUser := strings.CutPrefix(rule.Principal, userPrefix)
		if _, hadPassword := former.Users[user]; isUser && hadPassword {
			revoked[rule.Principal] = true
		}
	}
	return revoked
}
