package teams

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

const (
	// maxValidityDays bounds a team's certificates, which cannot be revoked.
	maxValidityDays = 365
	// maxNamed bounds the forbidden parts that a message names.
	maxNamed = 5
)

// Verdict says what is forbidden in a resource. The zero value: nothing.
type Verdict struct {
	// Reason is v1alpha1.ReasonForbidden or v1alpha1.ReasonOwnedByTeam, and Message is for the author.
	Reason, Message string
	// Refused means that nothing of the resource may be applied. Otherwise the rest must be applied,
	// because a refusal would keep the former ACLs in force.
	Refused bool
}

// ConfineTopic returns what may be applied of a KafkaTopic, which it does not change. The result
// shares memory with it, and is nil after a refusal. The brokers limit partitions and volumes by the
// topic's name, because clients can ask for them too.
func (t *Teams) ConfineTopic(o *v1alpha1.KafkaTopic) (*v1alpha1.KafkaTopic, Verdict) {
	for _, name := range []string{cmp.Or(o.Status.TopicName, o.TopicName()), o.TopicName()} {
		if !t.Owns(o.Namespace, name) {
			return nil, t.foreign(o.Namespace, name, t.Owner(name))
		}
	}
	if t.in(o.Namespace) == nil {
		return o, Verdict{}
	}
	config, _ := o.Spec.Overrides() // an invalid configuration is refused later
	for _, key := range slices.Sorted(maps.Keys(config)) {
		if !allowsSetting(key) {
			return nil, refusal("a team may not set %.100q in spec.config", key)
		}
	}
	confined, s := *o, &o.Spec
	confined.Spec = v1alpha1.KafkaTopicSpec{
		TopicName: s.TopicName, Partitions: s.Partitions, Replicas: s.Replicas, Config: s.Config, Storage: s.Storage, Readers: s.Readers,
	}
	parts := confineAnnotations(&confined.ObjectMeta, v1alpha1.AnnotationTopicID, v1alpha1.AnnotationStartEmpty,
		v1alpha1.AnnotationDeletionProtection, v1alpha1.AnnotationManaged, v1alpha1.AnnotationPause)
	return &confined, leftOut(append(parts, droppedFields("spec", o.Spec, confined.Spec)...))
}

// allowsSetting allows Kafka's topic settings, which concern only the topic, and these of kaas.
func allowsSetting(key string) bool {
	return !strings.HasPrefix(key, "kaas.") || slices.Contains([]string{
		v1alpha1.ConfigVolumes, v1alpha1.ConfigVolumeSelector, "kaas.cleanup.paused", "kaas.record.validation",
	}, key)
}

// ConfineUser is ConfineTopic for a KafkaUser. A team's user gets the team's quotas. shared are the
// topics whose owners have named the user's namespace in spec.readers.
func (t *Teams) ConfineUser(o *v1alpha1.KafkaUser, shared map[string]bool) (*v1alpha1.KafkaUser, Verdict) {
	team, s := t.in(o.Namespace), &o.Spec
	switch owner := t.PrincipalOwner(s.Principal); {
	case !t.Owns(o.Namespace, o.Name):
		return nil, t.foreign(o.Namespace, o.Name, t.Owner(o.Name))
	case team == nil && owner != nil:
		return nil, t.foreign(o.Namespace, s.Principal, owner)
	case team == nil:
		return o, Verdict{}
	case s.Principal != "":
		return nil, refusal("a team may not set spec.principal")
	}
	confined := *o
	confined.Spec = v1alpha1.KafkaUserSpec{}
	confined.Spec.Template.Secret.Metadata = s.Template.Secret.Metadata
	parts := confineAnnotations(&confined.ObjectMeta,
		v1alpha1.AnnotationRotate, v1alpha1.AnnotationListener, v1alpha1.AnnotationManaged, v1alpha1.AnnotationPause)
	if a := s.Authentication; a != nil {
		if verdict := t.checkAuthentication(a); verdict.Refused {
			return nil, verdict
		}
		confined.Spec.Authentication = &v1alpha1.UserAuthentication{
			Type: a.Type, Password: a.Password, Scram: a.Scram, CertificateRef: a.CertificateRef,
			ValidityDays: a.ValidityDays, RenewalDays: a.RenewalDays,
		}
		parts = append(parts, droppedFields("spec.authentication", *a, *confined.Spec.Authentication)...)
	}
	if a := s.Authorization; a != nil {
		acls, dropped := team.confineACLs(a.ACLs, shared)
		confined.Spec.Authorization, parts = &v1alpha1.UserAuthorization{Type: a.Type, ACLs: acls}, append(parts, dropped...)
	}
	parts = append(parts, droppedFields("spec", o.Spec, confined.Spec)...)
	confined.Spec.Quotas = team.Quotas
	return &confined, leftOut(parts)
}

func (t *Teams) checkAuthentication(a *v1alpha1.UserAuthentication) Verdict {
	switch {
	case a.HasPassword(), a.Type == v1alpha1.AuthenticationTLSExternal:
	case a.Type != v1alpha1.AuthenticationTLS:
		return refusal("a team may not use the authentication type %.40q", a.Type)
	case a.CertificateRef != nil: // the operator issues nothing
	case t.mappingRules:
		return refusal("a team gets no certificates, because the brokers have principal mapping rules: use a password")
	case a.ValidityDays > maxValidityDays:
		return refusal("a team may not set spec.authentication.validityDays above %d", maxValidityDays)
	}
	return Verdict{}
}

func (team *Team) confineACLs(acls []v1alpha1.ACLRule, shared map[string]bool) (allowed []v1alpha1.ACLRule, dropped []string) {
	for i, acl := range acls {
		on, asked := acl.Resource, acl.AllOperations()
		var operations []string
		why := "only topics, groups and transactional ids that begin with " + team.Prefix
		switch {
		case acl.Type == "deny", // binds only this user
			slices.Contains([]string{"topic", "group", "transactionalId"}, on.Type) && strings.HasPrefix(on.Name, team.Prefix):
			operations = asked
		case on.Type != "topic" || cmp.Or(on.PatternType, "literal") != "literal":
		case shared[on.Name]:
			operations = slices.DeleteFunc(slices.Clone(asked), func(name string) bool { return name != "Read" && name != "Describe" })
			why = "a reader may only Read and Describe"
		default:
			why = fmt.Sprintf("the topic %.250q does not begin with %s, and does not have %s in spec.readers", on.Name, team.Prefix, team.Namespace)
		}
		if len(operations) < len(asked) {
			dropped = append(dropped, fmt.Sprintf("spec.authorization.acls[%d] (%s)", i, why))
		}
		if len(operations) > 0 {
			allowed = append(allowed, v1alpha1.ACLRule{Resource: on, Operations: operations, Type: acl.Type, Host: acl.Host})
		}
	}
	return allowed, dropped
}

// confineAnnotations removes the annotations of kaas that are not allowed, and names them.
func confineAnnotations(o *metav1.ObjectMeta, allowed ...string) (dropped []string) {
	o.Annotations = maps.Clone(o.Annotations)
	for _, key := range slices.Sorted(maps.Keys(o.Annotations)) {
		if strings.HasPrefix(key, v1alpha1.Group+"/") && !slices.Contains(allowed, key) {
			delete(o.Annotations, key)
			dropped = append(dropped, "the annotation "+key)
		}
	}
	return dropped
}

// droppedFields names the fields that are set in the struct asked, and not in its confined copy.
func droppedFields[T any](path string, asked, confined T) (dropped []string) {
	for field, value := range reflect.ValueOf(asked).Fields() {
		empty := value.IsZero() || value.Kind() == reflect.Slice && value.Len() == 0
		if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); !empty && reflect.ValueOf(confined).FieldByIndex(field.Index).IsZero() {
			dropped = append(dropped, path+"."+name)
		}
	}
	return dropped
}

// foreign refuses a name that the namespace does not own. A team does not learn who does.
func (t *Teams) foreign(namespace, name string, owner *Team) Verdict {
	switch team := t.in(namespace); {
	case team != nil:
		return refusal("%.260q does not begin with %s, the prefix of this namespace", name, team.Prefix)
	case namespace != t.home:
		return refusal("the namespace %s is no team", namespace)
	}
	return Verdict{Reason: v1alpha1.ReasonOwnedByTeam, Refused: true, Message: fmt.Sprintf(
		"%.260q belongs to the team %s, so this resource has no effect: declare it in that namespace, and delete this one", name, owner.Namespace)}
}

func refusal(format string, arguments ...any) Verdict {
	return Verdict{Reason: v1alpha1.ReasonForbidden, Refused: true, Message: fmt.Sprintf(format, arguments...) + "; this resource is not applied"}
}

func leftOut(parts []string) Verdict {
	if len(parts) == 0 {
		return Verdict{}
	}
	if more := len(parts) - maxNamed; more > 0 {
		parts = append(parts[:maxNamed], fmt.Sprintf("%d more", more))
	}
	return Verdict{Reason: v1alpha1.ReasonForbidden, Message: "a team may not set " + strings.Join(parts, ", ") + "; the rest is applied"}
}
