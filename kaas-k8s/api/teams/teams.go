package teams

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

const (
	defaultMaxPartitions = 1000
	// mostBytes is exact as a float, which is how Helm reads numbers.
	mostBytes = 1 << 52
)

// validSize is also in the chart. It excludes m, which means a thousandth in a Kubernetes quantity.
var validSize = regexp.MustCompile(`^[0-9]{1,20}([.][0-9]{1,20})?([eE][+]?[0-9]{1,2}| ?([kMGTP]|[KMGTP]i)?B?)$`)

// validPrefix excludes Kafka's internal topics, and the underscore, which collides with a dot.
var validPrefix = regexp.MustCompile(`^[a-z0-9]([a-z0-9.-]{0,98})[.-]$`)

// Team is a namespace that owns a prefix.
type Team struct {
	Namespace string `json:"namespace"`
	// Prefix begins the names of the team's topics, users, groups and transactional ids. The default
	// is the namespace and a dot.
	Prefix string `json:"prefix"`
	// MaxPartitions limits the partitions of all of its topics together. The default is 1000.
	MaxPartitions int `json:"maxPartitions"`
	// MaxBytes limits the local bytes of its live and soft-deleted topics. 0: no limit. In the file it
	// is a positive number, or a Kubernetes quantity with an optional B, such as 10Gi or 10GB.
	MaxBytes int64 `json:"maxBytes,omitempty"`
	// Quotas apply to all of its users together, on each broker. nil: none.
	Quotas *v1alpha1.UserQuotas `json:"quotas"`
}

// Teams are those of one cluster. They never change, and callers must not modify a Team. A nil
// *Teams has none, and forbids nothing.
type Teams struct {
	home         string
	all          []*Team // by prefix
	mappingRules bool
}

// Parse reads the JSON that the chart writes: {"teams": [...], "principalMappingRules": false}.
// home is the brokers' namespace. The result is nil if there is no team.
func Parse(data []byte, home string) (*Teams, error) {
	var file struct {
		Teams []struct {
			Team
			MaxBytes json.RawMessage `json:"maxBytes"`
		} `json:"teams"`
		MappingRules bool `json:"principalMappingRules"`
	}
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&file); err != nil {
		return nil, fmt.Errorf("read the teams: %w", err)
	}
	if file.Teams == nil || decoder.More() {
		return nil, errors.New("read the teams: want one JSON object with the list teams")
	}
	var t *Teams
	if len(file.Teams) > 0 {
		t = &Teams{home: home, mappingRules: file.MappingRules}
	}
	for _, written := range file.Teams {
		team := written.Team
		team.Prefix = cmp.Or(team.Prefix, team.Namespace+".")
		team.MaxPartitions = cmp.Or(team.MaxPartitions, defaultMaxPartitions)
		var err error
		team.MaxBytes, err = parseMaxBytes(written.MaxBytes)
		if err = cmp.Or(t.check(&team), err); err != nil {
			return nil, fmt.Errorf("the team %.70q: %w", team.Namespace, err)
		}
		at, _ := t.search(team.Prefix)
		t.all = slices.Insert(t.all, at, &team)
	}
	return t, nil
}

func (t *Teams) check(team *Team) error {
	switch {
	case len(validation.IsDNS1123Label(team.Namespace)) > 0:
		return errors.New("that is not a valid namespace name")
	case team.Namespace == t.home || t.in(team.Namespace) != nil:
		return errors.New("that namespace belongs to the brokers, or to another team")
	case !validPrefix.MatchString(team.Prefix) || len(validation.IsDNS1123Subdomain(team.Prefix+"x")) > 0:
		return fmt.Errorf("the prefix %.110q must begin a Kubernetes name, end in '.' or '-', and have at most 100 characters", team.Prefix)
	case team.MaxPartitions < 0:
		return errors.New("maxPartitions must be positive")
	case !arePositive(team.Quotas):
		return errors.New("each quota must be positive")
	}
	for _, other := range t.all {
		if strings.HasPrefix(team.Prefix, other.Prefix) || strings.HasPrefix(other.Prefix, team.Prefix) {
			return fmt.Errorf("the prefix %s overlaps %s of the team %s", team.Prefix, other.Prefix, other.Namespace)
		}
	}
	return nil
}

func parseMaxBytes(written json.RawMessage) (int64, error) {
	if written == nil || string(written) == "null" {
		return 0, nil
	}
	if text := strings.Trim(string(written), `"`); validSize.MatchString(text) {
		size, err := resource.ParseQuantity(strings.TrimSuffix(strings.ReplaceAll(text, " ", ""), "B"))
		if err == nil && size.CmpInt64(1) >= 0 && size.CmpInt64(mostBytes) <= 0 {
			return size.Value(), nil
		}
	}
	return 0, fmt.Errorf("maxBytes must be a size from 1 byte to 4Pi, such as 10Gi or 500G, not %.40s", written)
}

func arePositive(q *v1alpha1.UserQuotas) bool {
	return q == nil || isPositive(q.ProducerRate()) && isPositive(q.ConsumerRate()) &&
		isPositive(q.RequestPercentage) && isPositive(q.ControllerMutationRate)
}

func isPositive[N int32 | int64 | float64](limit *N) bool { return limit == nil || *limit > 0 }

// All returns the teams in the order of their prefixes.
func (t *Teams) All() []*Team {
	if t == nil {
		return nil
	}
	return t.all
}

// HasMappingRules reports whether the brokers map the subjects of certificates to other names.
func (t *Teams) HasMappingRules() bool { return t != nil && t.mappingRules }

// Owner returns the team whose prefix begins the name of a topic or a user. It is nil for the names
// of the brokers' namespace.
func (t *Teams) Owner(name string) *Team {
	at, exact := t.search(name)
	if !exact {
		at--
	}
	if at < 0 || !strings.HasPrefix(name, t.all[at].Prefix) {
		return nil
	}
	return t.all[at]
}

// PrincipalOwner is Owner for a principal, such as User:shop.checkout or User:CN=shop.checkout.
func (t *Teams) PrincipalOwner(principal string) *Team {
	name, isUser := strings.CutPrefix(principal, "User:")
	if !isUser {
		return nil
	}
	return t.Owner(strings.TrimPrefix(name, "CN="))
}

// Owns reports whether the resources of a namespace declare the topic or the user of this name.
func (t *Teams) Owns(namespace, name string) bool {
	if team := t.Owner(name); team != nil {
		return team.Namespace == namespace
	}
	return t == nil || namespace == t.home
}

func (t *Teams) search(prefix string) (at int, found bool) {
	return slices.BinarySearchFunc(t.All(), prefix, func(team *Team, prefix string) int { return strings.Compare(team.Prefix, prefix) })
}

// in returns the team of a namespace, or nil.
func (t *Teams) in(namespace string) *Team {
	if at := slices.IndexFunc(t.All(), func(team *Team) bool { return team.Namespace == namespace }); at >= 0 {
		return t.all[at]
	}
	return nil
}
