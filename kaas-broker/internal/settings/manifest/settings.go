package manifest

import (
	"cmp"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/units"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/groupconfig"
)

// Settings have no custom resource. They are ConfigMaps, so that kubectl accepts a file that has them.
const (
	kindSettings    = "ConfigMap"
	settingsVersion = "v1"
	// settingsLabel lets kubectl select these ConfigMaps. Read does not require it.
	settingsLabel    = "kaas.rs/settings"
	annotationPrefix = "kaas.rs/"
)

// Names in a Subject that stand for more than one.
const (
	// AllBrokers is the Broker of the cluster-wide defaults.
	AllBrokers = "all"
	// DefaultEntity is the User, ClientID or IP of a default quota.
	DefaultEntity = "<default>"
)

// Settings is a manifest of kind ConfigMap.
type Settings struct {
	Place   Place
	Subject Subject
	// Values are all dynamic settings, or all quotas, of the subject, under Kafka's names.
	Values map[string]string
}

// Subject is what Settings belong to. One field is set, or both User and ClientID.
type Subject struct {
	Broker, Group, ClientMetrics string
	// These name the entity of a quota.
	User, ClientID, IP string
}

// subjectField is a field of a Subject, under the name that follows annotationPrefix.
type subjectField struct {
	name  string
	value *string
}

func (s *Subject) fields() []subjectField {
	return []subjectField{
		{"broker", &s.Broker},
		{"group", &s.Group},
		{"client-metrics", &s.ClientMetrics},
		{"user", &s.User},
		{"client-id", &s.ClientID},
		{"ip", &s.IP},
	}
}

// named returns the fields that are set.
func (s Subject) named() []subjectField {
	return slices.DeleteFunc(s.fields(), func(f subjectField) bool { return *f.value == "" })
}

// IsQuota reports whether the subject is the entity of a quota.
func (s Subject) IsQuota() bool { return s.User+s.ClientID+s.IP != "" }

// String is the subject as people read it: "group billing", or "quota of user ada, client-id web".
func (s Subject) String() string {
	if s.Broker == AllBrokers {
		return "all brokers"
	}
	var parts []string
	for _, f := range s.named() {
		parts = append(parts, f.name+" "+*f.value)
	}
	if s.IsQuota() {
		return "quota of " + strings.Join(parts, ", ")
	}
	return strings.Join(parts, ", ")
}

// Compare orders brokers before groups, client metrics and quotas, and each of them by name.
func (s Subject) Compare(other Subject) int {
	rank := func(s Subject) int {
		return slices.IndexFunc(s.fields(), func(f subjectField) bool { return *f.value != "" })
	}
	return cmp.Or(cmp.Compare(rank(s), rank(other)), cmp.Compare(s.String(), other.String()), cmp.Compare(s.User, other.User))
}

// Definition returns what this release knows of a key of the subject, or the zero value.
func (s Subject) Definition(name string) configdef.Definition {
	switch {
	case s.IsQuota():
		return configdef.Definition{Name: name, Type: configdef.TypeDouble}
	case s.Group != "":
		key, _ := groupconfig.Lookup(name)
		return key.Definition
	case s.Broker != "":
		key, _ := config.FindRunning(name)
		return key.Definition
	default:
		return configdef.Definition{}
	}
}

// secretKey matches the keys of Kafka's type PASSWORD, also those that this release does not know.
var secretKey = regexp.MustCompile(`password|secret|jaas\.config|\.key$|certificate`)

// IsSecretKey reports whether the value of a setting must not be printed.
func IsSecretKey(name string) bool {
	if secretKey.MatchString(name) {
		return true
	}
	key, _ := config.FindRunning(name)
	return key.Type == configdef.TypePassword
}

// FormatLimits writes quotas as Settings hold them.
func FormatLimits(limits map[string]float64) map[string]string {
	values := make(map[string]string, len(limits))
	for key, limit := range limits {
		values[key] = formatLimit(limit)
	}
	return values
}

func formatLimit(limit float64) string { return strconv.FormatFloat(limit, 'f', -1, 64) }

// settings reads an object of kind ConfigMap. The result is only of use when no problem was found.
func (r *reader) settings(object *yaml.Node) Settings {
	fields := r.fields("", object, []string{"apiVersion", "kind", "metadata", "data", "immutable"})
	annotations := r.fields("metadata", fields["metadata"], objectFields)["annotations"]
	s := Settings{Place: r.at(object), Subject: r.subject(object, annotations), Values: map[string]string{}}
	if s.Subject == (Subject{}) {
		return s
	}
	if data := fields["data"]; data != nil && data.Kind == yaml.ScalarNode { // such as KEY=SECRET, which pairs would quote
		r.reportf(data, "data", "want fields and not a text; write them below it, each as NAME: VALUE")
		return s
	}
	if hasCutSecret(fields["data"]) {
		r.reportf(fields["data"], "data", "it has a secret, and a name without a value; write NAME: VALUE with a blank after the colon, and put each value in quotes")
		return s
	}
	seen := map[string]bool{}
	for key, value := range r.pairs("data", fields["data"]) {
		field := "data." + key.Value
		switch {
		case seen[key.Value]:
			r.reportf(key, field, "it stands here twice; keep one of them")
		case value.Kind != yaml.ScalarNode:
			r.reportf(value, field, "want one value and not %s; write a text in quotes", kindOf(value))
		case value.ShortTag() == "!!null":
			r.reportf(key, field, "it has no value; write one in quotes, or remove the line")
		case IsSecretKey(key.Value): // it is no number, whatever it looks like
			s.Values[key.Value] = value.Value
		case !r.ambiguous(field, value):
			s.Values[key.Value] = r.setting(field, s.Subject, key.Value, value)
		}
		seen[key.Value] = true
	}
	return s
}

// hasCutSecret finds the mistakes between braces whose usual problem would quote a secret.
func hasCutSecret(data *yaml.Node) bool {
	if data == nil || data.Kind != yaml.MappingNode {
		return false
	}
	var secret, cut bool
	for i := 0; i+1 < len(data.Content); i += 2 {
		name, _, _ := strings.Cut(strings.ReplaceAll(data.Content[i].Value, "=", ":"), ":")
		secret = secret || IsSecretKey(name)
		cut = cut || bare(data, i)
	}
	return secret && cut
}

// setting reads a value, and expands its unit.
func (r *reader) setting(field string, subject Subject, key string, node *yaml.Node) string {
	value, err := units.Expand(subject.Definition(key), configText(node))
	if err != nil {
		r.reportf(node, field, "%.400v", err)
		return ""
	}
	if !subject.IsQuota() {
		return value
	}
	limit, err := strconv.ParseFloat(value, 64)
	if err != nil || limit <= 0 || math.IsNaN(limit) || math.IsInf(limit, 0) {
		r.reportf(node, field, "%s is not possible; write a number above 0", kindOf(node))
	}
	return formatLimit(limit)
}

// subject reads the annotations of a ConfigMap. It refuses an unknown or empty one of kaas, because
// the rest would name a wider subject. After a problem it returns the zero value.
func (r *reader) subject(object, annotations *yaml.Node) Subject {
	var s Subject
	fields, before := s.fields(), len(r.problems)
	known := make([]string, len(fields))
	for i, f := range fields {
		known[i] = annotationPrefix + f.name
	}
	for key, value := range r.pairs("metadata.annotations", annotations) {
		field, i := "metadata.annotations."+key.Value, slices.Index(known, key.Value)
		switch {
		case !strings.HasPrefix(strings.ToLower(key.Value), annotationPrefix):
		case i < 0:
			r.reportf(key, field, "there is no such annotation; %s", instead(key.Value, known))
		case *fields[i].value != "":
			r.reportf(key, field, "it stands here twice; keep one of them")
		case value.Kind == yaml.ScalarNode && value.Value == "":
			r.reportf(key, field, "it is empty; write a name")
		default:
			*fields[i].value, _ = r.text(field, value)
		}
	}
	switch named := len(s.named()); {
	case len(r.problems) > before:
	case named == 0:
		r.reportf(object, "metadata.annotations", "whose settings are these? Write one of %s, or leave the document out", strings.Join(known, ", "))
	case named > 1 && s != Subject{User: s.User, ClientID: s.ClientID}:
		r.reportf(annotations, "metadata.annotations", "they name several subjects; only a user and a client-id go together")
	case s.Broker != "" && s.Broker != AllBrokers && !isBrokerID(s.Broker):
		r.reportf(annotations, "metadata.annotations."+known[0], "%.200q is not possible; write a broker's id, or %s", s.Broker, AllBrokers)
	default:
		return s
	}
	return Subject{}
}

// isBrokerID accepts one spelling of each id, so that no broker has two manifests.
func isBrokerID(text string) bool {
	return isNumber(text) && (text == "0" || !strings.HasPrefix(text, "0"))
}
