package config

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// Volume is a place for topics that all brokers of a cluster reach (Kafka's log directory).
type Volume = declare.Volume

// dataVolume is the name of the data directory among the volumes.
const dataVolume = "default"

// volumesVariable stands for two keys: Kafka's log.dirs has the same name in it.
const volumesVariable = "KAAS_LOG_DIRS"

const volumesAdvice = "; more places for topics are volumes, which --log-dirs NAME=PATH,... (" + keyVolumes + ") adds"

var (
	volumeName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,39}$`) })
	// label is what both sides of one may be, as Kubernetes allows it.
	label = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Za-z0-9]([A-Za-z0-9_./-]{0,61}[A-Za-z0-9])?$`) })
)

// namesVolumes tells a list of volumes from the path of a data directory.
func namesVolumes(value string) bool {
	return !strings.HasPrefix(value, "/") && strings.ContainsAny(value, "=:")
}

// AllVolumes are the places for topics, that of the data directory first.
func (c *Config) AllVolumes() []Volume { return append([]Volume{c.DataVolume}, c.Volumes...) }

func (c *Config) paths() []string {
	var all []string
	for _, v := range c.AllVolumes() {
		all = append(all, v.Path)
	}
	return all
}

// volumes reads NAME=PATH[:LABEL=VALUE][:reserved][:cordoned],... and checks it against the other
// directories.
func (b *builder) volumes(c *Config) (data Volume, others []Volume) {
	data = Volume{Name: dataVolume, Path: c.DataDir}
	text := b.text(keyVolumes)
	if text == "" {
		return data, nil
	}
	if c.DataDir == "" {
		b.rejectValue(keyVolumes, text, "Without a data directory everything stays in memory, and there are no volumes; add --data-dir DIR")
		return data, nil
	}
	described := false
	for _, entry := range strings.Split(text, ",") {
		entry = strings.TrimSpace(entry)
		v, reason := parseVolume(entry)
		if reason == "" {
			reason = misplaced(v, append([]Volume{data}, others...), c)
		}
		switch {
		case reason == "" && v.Name == dataVolume && described:
			reason = "The volume default is described twice"
		case reason == "" && v.Name == dataVolume:
			v.Path = c.DataDir
			data, described = v, true
			continue
		case reason == "":
			others = append(others, v)
			continue
		}
		b.rejectValue(keyVolumes, entry, reason)
	}
	return data, others
}

// parseVolume reads one entry; reason says what is wrong with it.
func parseVolume(entry string) (v Volume, reason string) {
	parts := strings.Split(entry, ":")
	name, path, hasPath := strings.Cut(parts[0], "=")
	v = Volume{Name: name, Path: path}
	switch {
	case name == dataVolume && hasPath:
		return v, "The volume default is the data directory: set its path with --data-dir"
	case name == dataVolume:
	case name == "cluster":
		return v, "The name cluster is taken"
	case !volumeName().MatchString(name):
		return v, "Names of volumes have 1 to 40 lower-case letters, digits and '-', no '-' in front; want NAME=PATH"
	case path == "":
		return v, "The volume has no path; want " + name + "=/PATH"
	case !filepath.IsAbs(path):
		return v, "Paths of volumes must begin with /"
	default:
		v.Path = filepath.Clean(path)
	}
	for _, part := range parts[1:] {
		if reason := describeVolume(&v, part); reason != "" {
			return v, reason
		}
	}
	return v, ""
}

// describeVolume adds a label or one of the two words.
func describeVolume(v *Volume, part string) (reason string) {
	key, value, isLabel := strings.Cut(part, "=")
	switch {
	case part == "reserved":
		v.Reserved = true
	case part == "cordoned":
		v.Cordoned = true
	case !isLabel:
		return "Unknown word " + part + "; behind the path may stand :reserved, :cordoned and labels such as :class=premium"
	case !label().MatchString(key) || !label().MatchString(value):
		return "The label " + part + " must be NAME=VALUE, each of letters, digits, '-', '_', '.' and '/'"
	case v.Labels[key] != "":
		return "The label " + key + " is given twice"
	default:
		if v.Labels == nil {
			v.Labels = map[string]string{}
		}
		v.Labels[key] = value
	}
	return ""
}

// misplaced says what a volume has in common with those before it, or with the cluster directory:
// names, or files.
func misplaced(v Volume, before []Volume, c *Config) (reason string) {
	if v.Name == dataVolume {
		return ""
	}
	if slices.ContainsFunc(before, func(o Volume) bool { return o.Name == v.Name }) {
		return "Two volumes have this name"
	}
	for _, o := range before {
		if overlap(v.Path, o.Path) {
			return "It shares files with the volume " + o.Name + " in " + o.Path + "; each needs a directory outside of the others"
		}
	}
	if overlap(v.Path, c.ClusterDir) {
		return "It shares files with the cluster directory " + c.ClusterDir
	}
	return ""
}

// overlap reports whether one of two directories is or contains the other.
func overlap(a, b string) bool { return contains(a, b) || contains(b, a) }

func contains(outer, inner string) bool {
	outer, errOuter := filepath.Abs(outer)
	inner, errInner := filepath.Abs(inner)
	relative, err := filepath.Rel(outer, inner)
	return errOuter == nil && errInner == nil && err == nil && filepath.IsLocal(relative)
}
