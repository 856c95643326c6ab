package manifest

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kaas-rs/kaas/kaas-auth"
)

// User is a manifest of kind KafkaUser.
type User struct {
	Place Place
	// Principal is the user's principal, such as User:ada: spec.principal or, without that, one
	// that is derived from the manifest's name.
	Principal string
	// Password reports that the user authenticates with a password. Manifests do not contain it.
	Password bool
	// Mechanism is the SCRAM mechanism of that password, such as SCRAM-SHA-512.
	Mechanism string
	// Rules are all ACLs of the principal.
	Rules []auth.Rule
	// Quotas are all quotas of the user, under Kafka's names.
	Quotas map[string]float64
}

const userPrincipal = "User:"

// QuotaSubject is the entity of the user's quotas. It is the zero value for a principal that is not one user.
func (u User) QuotaSubject() Subject {
	if name, is := strings.CutPrefix(u.Principal, userPrincipal); is && u.Principal != auth.WildcardPrincipal && name != DefaultEntity {
		return Subject{User: name}
	}
	return Subject{}
}

// Authentication types, in spec.authentication.type.
var (
	passwordTypes    = []string{"scram-sha-512", "scram-sha-256"}
	certificateTypes = []string{"tls", "tls-external"}
)

// user reads an object of kind KafkaUser. The result is only of use when no problem was found.
func (r *reader) user(object *yaml.Node, fields map[string]*yaml.Node) User {
	u := User{Place: r.at(object)}
	name := r.objectName(fields)
	if name == "" {
		r.reportf(object, "metadata.name", "the user has no name; write metadata: {name: ada}")
	}
	spec := r.fields("spec", fields["spec"], []string{"principal", "authentication", "authorization", "quotas", "template", "secretNamespaces"})
	authType := r.authentication(spec["authentication"])
	if slices.Contains(passwordTypes, authType) {
		u.Password, u.Mechanism = true, strings.ToUpper(authType)
	}
	u.Principal = r.principal(spec["principal"], name, authType)
	u.Rules = r.rules(u.Principal, spec["authorization"])
	u.Quotas = r.quotas(spec["quotas"])
	if len(u.Quotas) > 0 && !u.QuotaSubject().IsQuota() {
		r.reportf(spec["quotas"], "spec.quotas", "%s has none: quotas are for one user; kaas quotas sets the default quotas", u.Principal)
	}
	return u
}

// authentication reads only the authentication type, because manifests must not contain secrets.
func (r *reader) authentication(node *yaml.Node) (authType string) {
	if node == nil {
		return ""
	}
	fields := r.fields("spec.authentication", node, []string{"type", "password", "scram", "certificateRef", "validityDays", "renewalDays"})
	for _, name := range []string{"password", "scram", "certificateRef"} {
		r.skip("spec.authentication."+name, fields[name])
	}
	return r.choice("spec.authentication.type", node, fields["type"], slices.Concat(passwordTypes, certificateTypes), "")
}

// principal returns spec.principal, or derives one from the manifest's name. The principal of a
// certificate is its whole distinguished name.
func (r *reader) principal(node *yaml.Node, name, authType string) string {
	principal, has := r.text("spec.principal", node)
	kind, of, _ := strings.Cut(principal, ":")
	switch {
	case has && (kind == "" || of == ""):
		r.reportf(node, "spec.principal", "%.200q has no type; write User:NAME or Group:NAME", principal)
		return ""
	case has:
		return principal
	case name == "":
		return ""
	case slices.Contains(certificateTypes, authType):
		return userPrincipal + "CN=" + name
	default:
		return userPrincipal + name
	}
}

// choice reads one of several allowed values. A missing value yields standard, or a problem if
// standard is empty.
func (r *reader) choice(field string, parent, node *yaml.Node, among []string, standard string) string {
	text, has := r.text(field, node)
	switch {
	case has && slices.Contains(among, text):
		return text
	case has:
		r.reportf(node, field, "%.200q is not possible; write %s", text, strings.Join(among, " or "))
	case node == nil && standard == "":
		r.reportf(parent, field, "it is missing; write %s", strings.Join(among, " or "))
	}
	return standard
}
