package apply

import (
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/manifest"
)

// Result is what has become of the manifests. Its JSON is what programs read.
type Result struct {
	DryRun bool `json:"dryRun"`
	// Topics are in the order of their manifests.
	Topics []Change `json:"topics"`
	// Users are in the order of their manifests.
	Users []UserChange `json:"users,omitempty"`
	// Settings are in the order of their manifests.
	Settings []SettingsChange `json:"settings,omitempty"`
	// Problems are those of manifests; with any of them nothing is changed.
	Problems []manifest.Problem `json:"problems,omitempty"`
	// Error is why the cluster could not be asked.
	Error string `json:"error,omitempty"`

	// skipped names the input that has no effect.
	skipped []string
	// begun is set before the first change.
	begun bool
}

// OK reports whether all objects are as their manifests say, or could be.
func (r *Result) OK() bool { return len(r.Problems) == 0 && r.Error == "" && !r.refused() }

// refused reports whether an object cannot be what its manifest says.
func (r *Result) refused() bool {
	return slices.ContainsFunc(r.Topics, func(c Change) bool { return len(c.Errors) > 0 }) ||
		slices.ContainsFunc(r.Users, func(c UserChange) bool { return len(c.Errors) > 0 }) ||
		slices.ContainsFunc(r.Settings, func(c SettingsChange) bool { return len(c.Errors) > 0 })
}

// Action is what a topic needs.
type Action string

// The actions.
const (
	Create Action = "create"
	Alter  Action = "alter"
	None   Action = "none"
)

// Change is what a manifest asks of its topic.
type Change struct {
	Topic  string         `json:"topic"`
	Place  manifest.Place `json:"manifest"`
	Action Action         `json:"action"`
	// Done reports that the action has been applied.
	Done bool `json:"done"`
	// Partitions is nil where their number stays.
	Partitions *Count `json:"partitions,omitempty"`
	// Config holds the keys that change, in alphabetical order.
	Config []Setting `json:"config,omitempty"`
	// Notes tell what of the manifest has no effect.
	Notes []string `json:"notes,omitempty"`
	// Warnings name the records that the change deletes or splits.
	Warnings []string `json:"warnings,omitempty"`
	// Errors are why the topic cannot be what its manifest says.
	Errors []string `json:"errors,omitempty"`

	// replicas is the replication factor of a new topic, 0 for the broker's default.
	replicas int16
}

// Count is a number of partitions. From is 0 for a new topic, To is 0 where the broker's default
// applies.
type Count struct {
	From int32 `json:"from"`
	To   int32 `json:"to"`
}

// Setting is a key that changes. A value is nil where the object has none of its own, so that the
// default applies.
type Setting = admin.Change
