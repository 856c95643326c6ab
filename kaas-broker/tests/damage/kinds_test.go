package damage

import (
	"path"
	"regexp"
	"strings"
	"testing"
)

// kind is one kind of file or directory.
type kind struct {
	name    string
	pattern string // of its path
	// blame is what an error must say, if the name of the file or of its partition is not enough.
	blame string
	// transient kinds exist only for a moment or after a fault, so the workload need not leave one.
	transient bool
}

const (
	volume    = `[a-z]+/`
	cluster   = `data/__cluster/`
	epoch     = `[0-9a-f]{8}`
	topicID   = volume + `([a-z]+)/[0-9a-f-]{36}`
	partition = topicID + `/0(?:\.` + epoch + `)?`
	slot      = cluster + `__coordinator/(\d+)`
	segment   = `/\d{20}\.` + epoch
	journals  = `(?:` + volume + `|` + cluster + `)__cluster\.journal`
	journal   = journals + `/[0-9-]+\.[A-Z2-7]+`
	counter   = `/[0-9a-f]+`
)

// Kinds that the list of undetectable losses names.
const (
	sealedSegment    = "segment"
	compactedSegment = "compacted segment"
	lastSegment      = "last segment"
	journalFile      = "journal file"
	coordinator      = "coordinator " // precedes the kinds in a coordinator partition
)

var kinds = append(append([]kind{
	{name: "volume stamp", pattern: volume + `\.kaas-volume\.json`, blame: `identity file`},
	{name: "clock file", pattern: volume + `\.kaas-clock`},
	{name: "assignment version", pattern: volume + `\.kaas-assignment`},
	{name: "reserve", pattern: volume + `\.kaas-reserve`},
	{name: "latency probe", pattern: `(?:` + volume + `|` + cluster + `)\.kaas-latency\.\d+`, transient: true},
	{name: "directory lock", pattern: `(?:` + volume + `|` + cluster + `)\.kaas-locks(?:/.*)?`, transient: true},
	{name: "storage trials", pattern: `(?:` + volume + `|` + cluster + `)\.kaas-trials(?:/.*)?`, transient: true},
	{name: "test for free space", pattern: `.*/\.kaas-(?:space\..*|reserve\.trial)`, transient: true},
	{name: "deletion request", pattern: cluster + `delete\.[0-9a-f-]{36}`, transient: true},
	{name: "saved bytes", pattern: `.*\.saved`, transient: true},
	{name: "temporary file", pattern: `.*/\.[^/]+\.tmp(?:/.*)?`, transient: true},

	{name: "cluster directory", pattern: `data/__cluster`, blame: `cluster directory`},
	{name: "cluster id", pattern: cluster + `cluster\.json`},
	{name: "controller claim", pattern: cluster + `leader\.` + epoch},
	{name: "assignment", pattern: cluster + `assignment\.` + epoch + `\.json`, blame: `assignment\.(\*|` + epoch + `)\.json`},
	{name: "users and ACLs", pattern: cluster + `users\.` + epoch + `\.json`, blame: `users\.(\*|` + epoch + `)\.json`},
	{name: "peer key", pattern: cluster + `peer\.` + epoch + `\.key`},
	{name: "epoch floor", pattern: cluster + `epoch_floor`},
	{name: "epoch floor number", pattern: cluster + `epoch_floor` + counter},
	{name: "producer ids", pattern: cluster + `producer_ids`},
	{name: "producer id block", pattern: cluster + `producer_ids` + counter},
	{name: "incarnations", pattern: cluster + `incarnations`},
	{name: "incarnation", pattern: cluster + `incarnations` + counter},
	{name: "counter marker", pattern: cluster + `\w+(?:` + counter + `\.used|/intact)`},
	{name: "heartbeats", pattern: cluster + `signs`},
	{name: "heartbeat", pattern: cluster + `signs/[^/]+`},
	{name: "log ends", pattern: cluster + `log_ends`},
	{name: "log ends of a broker", pattern: cluster + `log_ends/v1\.\d+\.[A-Z2-7]+`},
	{name: "known volumes", pattern: cluster + `volumes`},
	{name: "known volume", pattern: cluster + `volumes/\w+`},
	{name: "coordinator directory", pattern: cluster + `__coordinator`},
	{name: "coordinator layout", pattern: cluster + `__coordinator/coordinator\.json`},

	{name: "journals", pattern: journals, blame: `journal`},
	{name: "journal origin", pattern: journals + `/origin\.\w+`},
	{name: "journal witness", pattern: journals + `/[0-9-]+\.22222222[A-Z2-7]+`},
	{name: "journal", pattern: journal},
	{name: "journal lengths", pattern: journal + `\.lengths`},
	{name: "journal claim", pattern: journal + `/open`},
	{name: journalFile, pattern: journal + `/\d{20}\.journal`, blame: `journal`},

	{name: "topic name", pattern: volume + `[a-z]+`},
	{name: "topic", pattern: topicID},
	{name: "topic settings", pattern: topicID + `/\.config\.json`},
	{name: "move pointer", pattern: partition + `/moved\.` + epoch + `\.\w+`, transient: true}, // see move_test.go
	{name: compactedSegment, pattern: partition + segment + `\.[0-9a-f]+\.log`},
	{name: "index of a compacted segment", pattern: partition + segment + `\.[0-9a-f]+\.\w*index`},
	{name: "transaction index", pattern: partition + segment + `\.txnindex`},
}, logKinds("", partition)...), logKinds(coordinator, slot)...)

// logKinds are those that topics and the coordinator share.
func logKinds(prefix, dir string) []kind {
	return []kind{
		{name: prefix + "partition", pattern: dir},
		{name: prefix + "claim", pattern: dir + `/leader\.` + epoch},
		{name: prefix + "manifest", pattern: dir + `/manifest\.` + epoch},
		{name: prefix + sealedSegment, pattern: dir + segment + `\.log`},
		{name: prefix + lastSegment}, // see classify
		{name: prefix + "offset index", pattern: dir + segment + `\.index`},
		{name: prefix + "time index", pattern: dir + segment + `\.timeindex`},
	}
}

// classify returns the paths of an image by the names of their kinds. It fails for an unknown one.
func classify(t *testing.T, i image) map[string][]string {
	t.Helper()
	found, rest := map[string][]string{}, i.paths()
	for _, k := range kinds {
		pattern := regexp.MustCompile(`^(?:` + k.pattern + `)$`)
		var others []string
		for _, name := range rest {
			switch {
			case !pattern.MatchString(name):
				others = append(others, name)
			case strings.TrimPrefix(k.name, coordinator) == sealedSegment && i.isLastSegment(name):
				last := strings.TrimSuffix(k.name, sealedSegment) + lastSegment
				found[last] = append(found[last], name)
			default:
				found[k.name] = append(found[k.name], name)
			}
		}
		rest = others
	}
	if len(rest) > 0 {
		t.Fatalf("add the kinds of these files to kinds_test.go and to kaas-broker/FILES.md: %q", rest)
	}
	return found
}

func (i image) isLastSegment(name string) bool {
	for _, other := range i.children(path.Dir(name)) {
		if other > name && strings.HasSuffix(other, ".log") {
			return false
		}
	}
	return true
}

var (
	inTopic = regexp.MustCompile(`^` + volume + `([a-z]+)(?:/|$)`)
	inSlot  = regexp.MustCompile(`^` + slot)
)

// blames reports whether the broker's warnings name a damaged file, or the partition that it is in.
func (k kind) blames(warnings, name string) bool {
	names := []string{regexp.QuoteMeta(path.Base(name))}
	if match := inTopic.FindStringSubmatch(name); match != nil {
		names = []string{match[1] + `-0`}
	} else if match := inSlot.FindStringSubmatch(name); match != nil {
		names = []string{`(coordinator(?:[-/]| partition )|slot\W+)` + match[1] + `\b`}
	}
	if k.blame != "" {
		names = append(names, k.blame)
	}
	return regexp.MustCompile(strings.Join(names, "|")).MatchString(warnings)
}
