package operations

import (
	"fmt"
	"iter"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-broker/tests/operations/model"
)

const (
	stepsPerScript     = 100
	stepsPerBusyScript = 75 // besides the lines of its application and its incidents
	featuresPerScript  = 7
	mirrorName         = "old"
	brokerSetting      = "max.connections"
	faultSetting       = "kaas.fault.history.action"
)

var (
	// The last of each is the longest legal name.
	groupNames       = []string{"billing", "queue", "jobs", strings.Repeat("g", 32767)}
	snapshotNames    = []string{"nightly", "__cluster", strings.Repeat("s", 64)}
	transactionalIDs = []string{"slow", "quick", strings.Repeat("t", 32767)}
	clientIDs        = []string{"app", strings.Repeat("c", 32767)}
)

// generator draws lines that mostly succeed in the model's present state.
type generator struct {
	*rand.Rand
	seed     uint64
	features map[string]bool
	world    *world
	topics   []string
	values   int
	// busy scripts have an application, a backup schedule and incidents. The others start empty.
	busy       bool
	lastBackup time.Time
	yield      func(string) bool // nil once a line has failed
}

// newGenerator draws the features, unless it is given some.
func newGenerator(seed uint64, features ...string) *generator {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 1)), seed: seed, busy: seed%5 != 0, features: map[string]bool{"": true}}
	if len(features) == 0 {
		features = allFeatures()
		g.Shuffle(len(features), func(i, j int) { features[i], features[j] = features[j], features[i] })
		features = features[:featuresPerScript]
	}
	for _, feature := range features {
		g.features[feature] = true
	}
	return g
}

func (g *generator) header() string {
	header := fmt.Sprintf("cluster: seed=%d %s", g.seed, g.pick("brokers=3", "brokers=3", "brokers=3", "brokers=1", "single"))
	if g.features["brokers"] {
		header = fmt.Sprintf("cluster: seed=%d brokers=3", g.seed)
	}
	for _, option := range []struct{ feature, text string }{
		{"", g.pick("", "", " cluster-dir")},
		{"soft-deletion", " soft-deletion=" + g.pick("3s", "20s", "60s", "60s")},
		{"groups", g.pick("", " offsets-retention=1m")},
		{"groups", []string{"", " offsets-topic"}[g.seed%2]},
		{"acls", " authorizer"},
		{"moves", " volumes"},
		{"tiering", " remote" + []string{" remote-delay=2d", " remote-delay=2d", ""}[g.seed%3]},
		{"mirror", " source"},
	} {
		if g.features[option.feature] {
			header += option.text
		}
	}
	if g.busy {
		header += " auto-create"
	}
	return header
}

// lines draws each line when the one before it has been played.
func (g *generator) lines(w *world) iter.Seq[string] {
	return func(yield func(string) bool) {
		g.world, g.yield = w, yield
		g.topics = []string{appTopic, g.pick("or.ders", "visits", "visits"), g.pick("or_ders", strings.Repeat("x", 249))}
		enabled := slices.DeleteFunc(slices.Clone(steps), func(s step) bool { return !g.features[s.feature] })
		for _, text := range g.firstLines() {
			g.playf("%s", text)
		}
		count := stepsPerScript
		if g.busy {
			count = stepsPerBusyScript
			g.populate()
		}
		g.topics = append(g.topics, g.pick(w.namesOnVolumes()...))
		for i := 0; i < count && g.yield != nil; i++ {
			if g.playf("%s", g.line(enabled)); g.busy {
				g.keepBusy(i)
			}
		}
		if g.seed%3 == 0 {
			g.endUnspecified(enabled)
		}
	}
}

func (g *generator) predict(text string) (model.Line, model.Prediction) {
	l, err := model.Parse(text)
	must.Succeed(g.world.t, err)
	return l, g.world.model.Predict(l)
}

// playf returns when a line has been played. It skips one that would end the script.
func (g *generator) playf(format string, arguments ...any) {
	text := fmt.Sprintf(format, arguments...)
	if _, p := g.predict(text); g.yield != nil && !p.Unspecified && !g.yield(text) {
		g.yield = nil
	}
}

// endUnspecified looks for a line whose result the model cannot follow.
func (g *generator) endUnspecified(enabled []step) {
	for i := 0; i < 300 && g.yield != nil; i++ {
		text := enabled[g.IntN(len(enabled))].draw(g)
		if _, p := g.predict(text); p.Unspecified {
			g.yield(text)
			return
		}
	}
}

func (g *generator) firstLines() (lines []string) {
	if g.features["acls"] {
		lines = append(lines,
			"admin: kaas acls create ada --allow='all topic *' --allow='all group *' --allow='all transactional-id *' --allow='alter cluster'",
			"admin: kaas acls create bob --allow='read,create,delete topic *' --allow='write topic or*' --allow='read group *'")
	}
	// Otherwise the other steps take the names first, and few topics are ever mirrored or promoted.
	if topic := g.topics[1]; g.features["mirror"] && g.IntN(3) > 0 {
		lines = append(lines, "source: kaas topics create "+topic, line("source: produce %s 0 %s", topic, g.record()),
			line("admin: kaas mirror create %s --source-config=source", mirrorName))
		if g.IntN(2) == 0 {
			lines = append(lines, line("admin: kaas mirror promote %s %s", mirrorName, topic))
		}
	}
	return append(lines, "admin: kaas topics create orders --partitions=2"+g.configFlags())
}

// line prefers lines that succeed, but keeps some that the model expects to be refused.
func (g *generator) line(enabled []step) string {
	for {
		s := g.weighted(enabled)
		if len(g.here().Topics) == 0 && g.IntN(3) == 0 {
			s = topicSteps[0] // few lines succeed without a topic
		}
		for range 3 {
			text := s.draw(g)
			l, p := g.predict(text)
			if p.Unplayable || p.Unspecified || (p.Refusal != nil || p.NoEffect) && g.IntN(12) > 0 {
				continue
			}
			if takesSnapshot(l) && len(g.here().Transactions) > 0 && g.IntN(3) == 0 {
				return text + " ! commit " + g.transaction()
			}
			deletes := p.After != nil && len(model.Losses(g.world.model, p.After)) > 0
			if slices.Contains(s.flagNames(), "dry-run") && (deletes || g.IntN(3) == 0) {
				text += " --dry-run"
			}
			if s.repeatable && g.IntN(5) == 0 || l.Verb == "create" && g.here().Brokers > 1 {
				text += g.fault(l)
			}
			return text
		}
	}
}

func (g *generator) weighted(steps []step) step {
	total := 0
	for _, s := range steps {
		total += s.weight
	}
	n := g.IntN(total)
	return steps[slices.IndexFunc(steps, func(s step) bool { n -= s.weight; return n < 0 })]
}

// fault comes within the time that most lines of its kind take.
func (g *generator) fault(l model.Line) string {
	longest := 40.0
	if l.Actor == model.Offline || strings.Contains(l.Verb, "snapshots") || strings.Contains(l.Verb, "clone") || strings.Contains(l.Verb, "volumes") || l.Has("from") {
		longest = 1000
	}
	after := (time.Duration(2*math.Pow(longest/2, g.Float64())*1000) * time.Microsecond).String()
	switch {
	case l.Actor == model.Source:
		return ""
	case l.Verb == "create":
		return " ! kill " + after + " controller"
	case l.Actor == model.Offline || strings.HasPrefix(l.Verb, "kaas") && g.IntN(2) == 0:
		return " ! cancel " + after
	}
	return " ! kill " + after + " " + g.pick("controller", "controller", "1", "2", "3")
}

func (g *generator) pick(choices ...string) string { return choices[g.IntN(len(choices))] }

// maybe returns a text once in n times.
func (g *generator) maybe(n int, text string) string {
	if g.IntN(n) > 0 {
		return ""
	}
	return text
}

// existing prefers a name that is in use.
func (g *generator) existing(used, all []string) string {
	if len(used) == 0 || g.IntN(10) == 0 {
		return g.pick(all...)
	}
	return g.pick(used...)
}

func (g *generator) here() *model.Cluster { return g.world.model.Here }

func (g *generator) user() string {
	if g.features["acls"] {
		return g.pick(model.Admin, "ada", "ada", "bob")
	}
	return model.Admin
}

func (g *generator) anyTopic() string { return g.pick(g.topics...) }

func (g *generator) topic() string { return g.existing(keys(g.here().Topics), g.topics) }

// partition returns TOPIC PARTITION, of either cluster.
func (g *generator) partitionIn(c *model.Cluster) string {
	topic := g.existing(keys(c.Topics), g.topics)
	return fmt.Sprint(topic, " ", g.IntN(partitionCount(c, topic)))
}

func (g *generator) partition() string { return g.partitionIn(g.here()) }

// record returns KEY VALUE.
func (g *generator) record() string {
	g.values++
	if g.features["compaction"] && g.IntN(5) == 0 {
		return g.pick("k1", "k2") + " " + model.Tombstone
	}
	return fmt.Sprintf("%s v%d", g.pick("k1", "k2"), g.values)
}

func (g *generator) group() string {
	return g.pick(groupNames[0], groupNames[0], groupNames[0], groupNames[2], groupNames[3])
}

func (g *generator) shareGroup() string { return g.pick(groupNames[1], groupNames[1], groupNames[2]) }

// knownGroup leaves the application alone.
func (g *generator) knownGroup() string {
	return g.existing(slices.DeleteFunc(keys(g.here().Groups), func(name string) bool { return name == appGroup }), groupNames)
}

func (g *generator) snapshot() string { return g.existing(keys(g.here().Snapshots), snapshotNames) }

// copyOfCluster returns snapshot:NAME or backup:NAME.
func (g *generator) copyOfCluster() string {
	if backups := keys(g.world.model.Backups); len(backups) > 0 && g.IntN(2) == 0 {
		return "backup:" + g.pick(backups...)
	}
	return "snapshot:" + g.snapshot()
}

func (g *generator) transaction() string {
	return g.existing(keys(g.here().Transactions), transactionalIDs)
}

func (g *generator) node() int { return 1 + g.IntN(g.here().Brokers) }

func (g *generator) remoteFlag() string {
	if g.here().Remote {
		return " --adopt-remote"
	}
	return ""
}

// config returns KEY=VALUE pairs that belong together.
func (g *generator) config(feature string) []string {
	return strings.Fields(g.pick(topicSettings[feature]...))
}

func (g *generator) anyConfig() []string {
	return g.config(g.pick(slices.DeleteFunc(keys(topicSettings), func(feature string) bool { return !g.features[feature] })...))
}

func asFlags(pairs []string) string { return " --config=" + strings.Join(pairs, " --config=") }

func (g *generator) configFlags() string { return g.maybe(2, asFlags(g.anyConfig())) }

// setKey returns a topic, and a setting that it probably has.
func (g *generator) setKey() (topic, key string) {
	if topic = g.topic(); g.here().Topics[topic] != nil && len(g.here().Topics[topic].Config) > 0 {
		return topic, g.pick(keys(g.here().Topics[topic].Config)...)
	}
	return topic, "retention.ms"
}
