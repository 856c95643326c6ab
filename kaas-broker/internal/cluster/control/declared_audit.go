package control

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/audit"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// audited runs a change of an existing topic, and logs it unless it had no effect: a platform
// repeats its calls at each reconciliation.
func (t DeclaredTopics) audited(operation string, id uuid.UUID, change func() error) error {
	before, existed := t.term.Assignment().Topic(id)
	err := classify(change())
	if after, _ := t.term.Assignment().Topic(id); existed {
		t.logChange(objectOf(before), operation, before.Name, topicChanges(before, after), err)
	}
	return err
}

func (t DeclaredTopics) logChange(object, operation, topic, details string, err error) {
	if details != "" || err != nil {
		t.audit.Declared("KafkaTopic/"+object, operation, audit.Topic(topic), details, err)
	}
}

// objectOf names the object that declares a topic.
func objectOf(t *assignment.Topic) string {
	if t.Declared == nil {
		return t.Name
	}
	return t.Declared.Name
}

// topicChanges lists the differences between two rows of a topic, either of which may be nil.
func topicChanges(before, after *assignment.Topic) string {
	old, now := topicFacts(before), topicFacts(after)
	var changes []string
	for key, value := range now {
		if former, had := old[key]; !had || former != value {
			changes = append(changes, key+"="+value)
		}
	}
	for key := range old {
		if _, stays := now[key]; !stays {
			changes = append(changes, "delete "+key)
		}
	}
	slices.Sort(changes)
	return strings.Join(changes, "; ")
}

func topicFacts(t *assignment.Topic) map[string]string {
	if t == nil {
		return nil
	}
	facts := map[string]string{"partitions": strconv.Itoa(len(t.Partitions)), "state": string(t.State)}
	if t.State == assignment.SoftDeleted {
		facts["state"] = "soft-deleted"
	}
	if t.ReplicationFactor != 0 {
		facts["replicas"] = strconv.Itoa(int(t.ReplicationFactor))
	}
	for name, set := range map[string]bool{"locked": t.Guard.Locked, "protected": t.Guard.Protected} {
		if set {
			facts[name] = "true"
		}
	}
	if t.Guard.Readers != "" {
		facts["readers"] = t.Guard.Readers
	}
	maps.Copy(facts, t.Config)
	return facts
}

// userChanges describes a declaration. Its spec names a password's Secret, never the password.
func userChanges(d declare.DeclaredUser) string {
	switch spec := "spec=" + string(d.Spec); {
	case d.RevokePassword:
		return "delete password; " + spec
	case d.Password != nil:
		return "set password; " + spec
	default:
		return spec
	}
}

func (u *DeclaredUsers) logChange(object, operation, principal, details string, err error) {
	u.audit.Declared("KafkaUser/"+object, operation, audit.User(strings.TrimPrefix(principal, "User:")), details, err)
}
