package mirror

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/access"
)

const (
	authorizerClass = "authorizer.class.name"
	allowEveryone   = "allow.everyone.if.no.acl.found"
	superUsers      = "super.users"
)

// checkAuthorizer relies on Kafka to list the authorizer's settings if they are set. It hides their
// values.
func (c *checker) checkAuthorizer(theirs brokerSettings) {
	enforcedThere, enforcedHere, openHere := theirs.text(authorizerClass) != "", c.setting(authorizerClass) != "", c.setting(allowEveryone) == "true"
	value, set := theirs[allowEveryone]
	switch {
	case enforcedThere && !enforcedHere:
		c.warn(adminapi.Authorization, "the source has an authorizer and this cluster has none, so every client may do everything here",
			"set "+authorizerClass+" and "+superUsers+", and run kaas mirror copy-acls")
	case enforcedHere && !enforcedThere:
		c.warn(adminapi.Authorization, "this cluster has an authorizer and the source reports none", "create ACLs for the clients that move")
	}
	const advice = "create ACLs for the clients that rely on it, or give these brokers the same setting"
	switch openThere := strings.EqualFold(theirs.text(allowEveryone), "true"); {
	case set && value == nil:
		c.warn(adminapi.Authorization, fmt.Sprintf("the source sets %s and hides its value, which is %t here", allowEveryone, openHere),
			"if it is true there, "+advice)
	case openThere && !openHere:
		c.warn(adminapi.Authorization, allowEveryone+" is true on the source, and false here", advice)
	case openHere && !openThere && enforcedThere:
		c.warn(adminapi.Authorization, allowEveryone+" is true only here, so resources without ACLs are open to every client", "set it to false")
	}
	if _, set := theirs[superUsers]; set {
		c.warn(adminapi.Authorization, "the source has "+superUsers+", which are not copied", "give those that move ACLs, or add them to "+superUsers+" here")
	}
}

// removalAdvice is for what a failover would bring back, if the source has removed it.
func removalAdvice(command string) string {
	return "if they were removed on the source, run " + command + " here"
}

func (c *checker) checkACLs(ctx context.Context) error {
	ours := c.Policy().Rules
	theirs, err := c.remote.acls(ctx)
	if errors.Is(err, errNoAuthorizer) && len(ours) == 0 {
		return nil
	}
	if err != nil {
		return err
	}
	var missing, invalid []string
	for _, rule := range lacking(ours, theirs) {
		if access.CheckCopyable(rule) != nil {
			invalid = append(invalid, rule.Principal)
		} else {
			missing = append(missing, rule.Principal)
		}
	}
	c.warnOfAny(adminapi.ACLsMissing, "principals have ACLs on the source that are missing here", "run kaas mirror copy-acls", missing)
	c.warnOfAny(adminapi.ACLsMissing, "principals have ACLs on the source that kaas refuses, such as those for a host name",
		"kaas mirror copy-acls --dry-run lists them; replace them on the source", invalid)
	onlyHere := map[auth.Permission][]string{}
	for _, rule := range lacking(theirs, ours) {
		onlyHere[rule.Permission] = append(onlyHere[rule.Permission], aclText(rule))
	}
	c.warnOfAny(adminapi.ACLsOnlyHere, "ACLs exist only here, and would give access after a failover", removalAdvice("kaas acls delete"), onlyHere[auth.Allow])
	c.warnOfAny(adminapi.ACLsOnlyHere, "ACLs exist only here, and would deny access after a failover",
		"if their principals should have that access, run kaas acls delete here", onlyHere[auth.Deny])
	return nil
}

func (c *checker) checkUsers(ctx context.Context) error {
	theirs, err := c.remote.users(ctx)
	if err != nil {
		return err
	}
	users := c.Policy().Users
	ours := filter(slices.Sorted(maps.Keys(users)), func(name string) bool { return len(users[name]) > 0 })
	c.warnOfAny(adminapi.UsersMissing, "SCRAM users have no password here, and the source does not reveal theirs",
		"create them with kaas users add", without(theirs, ours))
	c.warnOfAny(adminapi.UsersOnlyHere, "SCRAM users exist only here, and could log in after a failover", removalAdvice("kaas users remove"), without(ours, theirs))
	return nil
}

func (c *checker) checkQuotas(ctx context.Context) error {
	theirs, refused, err := c.remote.limits(ctx)
	if err != nil {
		return err
	}
	ours := limitsOf(c.Policy().Quotas)
	setHere, setThere := map[limitName]bool{}, map[limitName]bool{}
	for _, l := range ours {
		setHere[l.limitName] = true
	}
	var missing, different, onlyHere []string
	for _, l := range lacking(ours, theirs) {
		setThere[l.limitName] = true
		if setHere[l.limitName] {
			different = append(different, l.String())
		} else {
			missing = append(missing, entityText(l.entity))
		}
	}
	for _, l := range lacking(theirs, ours) {
		if !setThere[l.limitName] {
			onlyHere = append(onlyHere, l.String())
		}
	}
	c.warnOfAny(adminapi.QuotasMissing, "quotas of the source are missing here", "run kaas mirror copy-acls", missing)
	c.warnOfAny(adminapi.QuotasMissing, "quotas of the source have another value here", "run kaas quotas set", different)
	c.warnOfAny(adminapi.QuotasMissing, "the source has quotas that kaas refuses", "replace them on the source", refused)
	c.warnOfAny(adminapi.QuotasOnlyHere, "quotas exist only here", removalAdvice("kaas quotas delete"), onlyHere)
	return nil
}

func (c *checker) warnOfAny(kind adminapi.FindingKind, message, advice string, names []string) {
	if len(names) > 0 {
		c.warn(kind, message, advice, setOf(names)...)
	}
}
