package export

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/users"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/manifest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
)

// Presence says which sides have an object.
type Presence string

// The values of Presence.
const (
	InBoth    Presence = "both"
	InCluster Presence = "cluster"
	InFiles   Presence = "files"
)

// Difference is an object in which the cluster and the files differ.
type Difference struct {
	// Object is a name such as "topic orders", "User:ada" or "all brokers".
	Object string   `json:"object"`
	In     Presence `json:"in"`
	// Manifest is zero if the files lack the object.
	Manifest manifest.Place `json:"manifest,omitzero"`
	Fields   []Field        `json:"fields"`
}

// Field is a value that differs. It is nil on the side that lacks it.
type Field struct {
	// Key is partitions, password, acl, or the name of a setting or a quota.
	Key     string  `json:"key"`
	Cluster *string `json:"cluster"`
	Files   *string `json:"files"`
}

const keyPartitions, keyPassword, keyACL = "partitions", "password", "acl"

// Diff compares the parts that were read with manifests. It ignores what kaas apply leaves to the
// brokers or cannot know: replicas, partitions without a number, and the values of secrets.
func (s *State) Diff(files manifest.Objects) []Difference {
	var all []Difference
	if slices.Contains(s.parts, Topics) {
		all = diffTopics(s.objects.Topics, files.Topics)
	}
	if slices.Contains(s.parts, Users) {
		all = append(all, diffUsers(s.objects.Users, files.Users)...)
	}
	all = append(all, s.diffSettings(files)...)
	return append([]Difference{}, slices.DeleteFunc(all, func(d Difference) bool { return d.In == InBoth && len(d.Fields) == 0 })...)
}

// pair is an object on both sides. A side that lacks it has the zero value.
type pair[T any] struct {
	cluster, files T
	in             Presence
}

// join pairs the objects that have the same key, in the order of the keys.
func join[T any, K comparable](cluster, files []T, key func(T) K, compare func(a, b K) int) (keys []K, pairs map[K]pair[T]) {
	pairs = make(map[K]pair[T], len(cluster))
	for _, object := range cluster {
		pairs[key(object)] = pair[T]{cluster: object, in: InCluster}
	}
	for _, object := range files {
		p, found := pairs[key(object)]
		p.files, p.in = object, InFiles
		if found {
			p.in = InBoth
		}
		pairs[key(object)] = p
	}
	return slices.SortedFunc(maps.Keys(pairs), compare), pairs
}

func diffTopics(cluster, files []manifest.Topic) (all []Difference) {
	names, pairs := join(cluster, files, func(t manifest.Topic) string { return t.Name }, cmp.Compare[string])
	for _, name := range names {
		p := pairs[name]
		d := Difference{Object: "topic " + name, In: p.in, Manifest: p.files.Place, Fields: []Field{}}
		if p.cluster.Partitions != p.files.Partitions && (p.files.Partitions != 0 || p.in == InCluster) {
			d.Fields = append(d.Fields, Field{keyPartitions, count(p.cluster.Partitions), count(p.files.Partitions)})
		}
		for _, f := range diffValues(p.cluster.Config, p.files.Config, admin.TopicResource(name).Definition) {
			if f.Key != topicconfig.CleanupPaused || f.Files != nil { // as YAML leaves it out
				d.Fields = append(d.Fields, f)
			}
		}
		all = append(all, d)
	}
	return all
}

func count(partitions int32) *string {
	if partitions == 0 {
		return nil
	}
	return new(strconv.Itoa(int(partitions)))
}

// diffUsers leaves quotas to diffSettings. A principal exists only through its password and its ACLs,
// so one without either is no difference.
func diffUsers(cluster, files []manifest.User) (all []Difference) {
	names, pairs := join(cluster, files, func(u manifest.User) string { return u.Principal }, cmp.Compare[string])
	for _, name := range names {
		p := pairs[name]
		d := Difference{Object: name, In: p.in, Manifest: p.files.Place}
		if p.cluster.Password && !p.files.Password {
			d.Fields = append(d.Fields, Field{Key: keyPassword, Cluster: new(admin.Hidden)})
		}
		if p.files.Password && !p.cluster.Password {
			d.Fields = append(d.Fields, Field{Key: keyPassword, Files: new(admin.Hidden)})
		}
		for _, rule := range users.Without(p.cluster.Rules, p.files.Rules) {
			d.Fields = append(d.Fields, Field{Key: keyACL, Cluster: new(users.Text(rule))})
		}
		for _, rule := range users.Without(p.files.Rules, p.cluster.Rules) {
			d.Fields = append(d.Fields, Field{Key: keyACL, Files: new(users.Text(rule))})
		}
		if len(d.Fields) > 0 {
			all = append(all, d)
		}
	}
	return all
}

// diffSettings includes the quotas of users, because either kind of manifest can hold those.
func (s *State) diffSettings(files manifest.Objects) (all []Difference) {
	subjects, pairs := join(allSettings(s.objects), allSettings(files), func(m manifest.Settings) manifest.Subject { return m.Subject }, manifest.Subject.Compare)
	for _, subject := range subjects {
		part := Settings
		if subject.IsQuota() {
			part = Users
		}
		if !slices.Contains(s.parts, part) {
			continue
		}
		p := pairs[subject]
		d := Difference{Object: subject.String(), In: p.in, Manifest: p.files.Place}
		for _, f := range diffValues(p.cluster.Values, p.files.Values, subject.Definition) {
			untouched := admin.IsPermanent(subject, f.Key) && f.Files == nil && *f.Cluster == subject.Definition(f.Key).Default
			if untouched || slices.Contains(s.secrets[subject], f.Key) {
				continue
			}
			if f.Files != nil && manifest.IsSecretKey(f.Key) {
				f.Files = new(admin.Hidden)
			}
			d.Fields = append(d.Fields, f)
		}
		if len(d.Fields) > 0 {
			all = append(all, d)
		}
	}
	return all
}

func allSettings(objects manifest.Objects) []manifest.Settings {
	all := slices.Clone(objects.Settings)
	for _, u := range objects.Users {
		if len(u.Quotas) > 0 {
			all = append(all, manifest.Settings{Place: u.Place, Subject: u.QuotaSubject(), Values: manifest.FormatLimits(u.Quotas)})
		}
	}
	return all
}

func diffValues(cluster, files map[string]string, definition func(key string) configdef.Definition) (fields []Field) {
	for _, change := range admin.CompareValues(cluster, files, func(key string) configdef.Type { return definition(key).Type }) {
		fields = append(fields, Field{change.Key, change.From, change.To})
	}
	return fields
}
