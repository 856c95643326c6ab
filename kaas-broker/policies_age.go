package broker

import (
	"fmt"
	"time"
)

// staleAfter is the age of the policy from which /healthz reports a problem. It is longer than an
// election of the controller, and well within the minute in which changes name a fenced broker.
const staleAfter = 10 * time.Second

// policyAge is how long ago this broker last knew that its ACLs and users were current, from the
// controller or from the cluster directory. A single broker always knows.
func (b *Broker) policyAge() time.Duration {
	if b.member == nil {
		return 0
	}
	refreshed, _ := b.member.session.Heard()
	// A controller that is cut off from the directory may have been replaced without knowing it. Only
	// the directory shows that the session is with the right one.
	if read := b.member.election.LastRead(); read.Before(refreshed) {
		refreshed = read
	}
	if read := b.policies.readAt.Load(); read != nil && read.After(refreshed) {
		refreshed = *read
	}
	if refreshed.IsZero() {
		refreshed = b.started
	}
	return time.Since(refreshed)
}

// policyProblems is for /healthz.
func policyProblems(age time.Duration) []string {
	if age < staleAfter {
		return nil
	}
	return []string{fmt.Sprintf("ACLs and users have not been refreshed for %v, and may be out of date: "+
		"this broker cannot read the cluster directory", age.Round(time.Second))}
}
