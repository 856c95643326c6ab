package topology_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/kaas-rs/kaas/kaas-coordinator/internal/topology"
	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

// parse reads subtopologies that are separated by "|". "x" is a source, "<x" a repartition source,
// ">x" a sink and "+x" a changelog. ":3" fixes a count, and ",k" adds a setting. "#x" sets the ID.
// "=0a" copartitions the first source and the first repartition source.
func parse(text string) *streams.Topology {
	t := &streams.Topology{}
	for part := range strings.SplitSeq(text, "|") {
		s := streams.Subtopology{ID: strconv.Itoa(len(t.Subtopologies))}
		for word := range strings.FieldsSeq(part) {
			fields := strings.Split(word[1:], ",")
			name, count, _ := strings.Cut(fields[0], ":")
			partitions, _ := strconv.Atoi(count)
			topic := streams.InternalTopic{Name: name, Partitions: int32(partitions)}
			for _, key := range fields[1:] {
				topic.Configs = append(topic.Configs, streams.KeyValue{Key: key})
			}
			switch word[0] {
			case '#':
				s.ID = name
			case '<':
				s.RepartitionSources = append(s.RepartitionSources, topic)
			case '>':
				s.RepartitionSinks = append(s.RepartitionSinks, name)
			case '+':
				s.Changelogs = append(s.Changelogs, topic)
			case '=':
				var group streams.CopartitionGroup
				for _, c := range name {
					if c >= 'a' {
						group.RepartitionSources = append(group.RepartitionSources, int16(c-'a'))
					} else {
						group.SourceTopics = append(group.SourceTopics, int16(c-'0'))
					}
				}
				s.CopartitionGroups = append(s.CopartitionGroups, group)
			default:
				s.SourceTopics = append(s.SourceTopics, word)
			}
		}
		t.Subtopologies = append(t.Subtopologies, s)
	}
	return t
}

// catalog has the created topics. Besides, a topic exists if its name is its partition count.
type catalog map[string]int32

func (c catalog) partitions(topic string) int32 {
	if count, err := strconv.ParseInt(topic, 10, 32); err == nil && count > 0 {
		return int32(count)
	}
	return c[topic]
}

func (c catalog) resolve(t *streams.Topology) (topology.Plan, error) {
	if err := topology.CheckNames(t); err != nil {
		return topology.Plan{}, err
	}
	if err := topology.Check(t); err != nil {
		return topology.Plan{}, err
	}
	return topology.Resolve(t, c.partitions)
}

func outcome(text string) string {
	plan, err := catalog{}.resolve(parse(text))
	switch {
	case err != nil:
		return "invalid: " + err.Error()
	case plan.Status == nil:
		return fmt.Sprint("ready ", plan.Tasks)
	case plan.Status.Code == streams.MissingInternalTopics:
		counts := catalog{}
		for _, topic := range plan.Missing {
			counts[topic.Name] = topic.Partitions
		}
		return fmt.Sprint("create ", counts)
	}
	return fmt.Sprintf("status %d: %s", plan.Status.Code, plan.Status.Detail)
}

// examples have the beginning of their outcome.
var examples = []struct{ name, text, want string }{
	{"largest input", "2 3 +03 | 1", "ready map[0:3 1:1]"},
	{"reversed chain", "<y +log | <x >y | 3 >x", "create map[log:3 x:3 y:3]"},
	{"fixed count", "2 >x | <x:4 >y | <y", "create map[x:4 y:4]"},
	{"fixed count without a writer", "<x:2", "create map[x:2]"},
	{"loop with a source", "2 <x >x", "create map[x:2]"},
	{"copartitioned with a source", "3 >x | 2 <x =0a +log", "create map[log:2 x:2]"},
	{"copartitioned with a fixed topic", "3 >y | <x:1 <y =ab", "create map[x:1 y:1]"},
	{"copartitioned with the largest", "2 >x | 3 >y | <x <y =ab | <z:1", "create map[x:3 y:3 z:1]"},
	{"copartitioned topics that exist", "5 >2 >02 | <2 <02 =ab", "ready map[0:5 1:2]"},
	{"missing sources", "e d c | b a a", "status 1: Source topics a, b, c and 2 additional topics are missing."},
	{"unequal sources", "2 3 =01", "status 2: Following topics do not have the same number of partitions: [{2=2, 3=3}]"},
	{"unequal fixed topics", "<x:2 <y:3 =ab", "status 2: Following topics"},
	{"fixed topic and source", "3 <x:2 =0a", "status 2: Number of partitions [2] of repartition topic [x]"},
	{"conflicting groups", "2 3 <x >x =0a =1a", "status 2: Following topics"},
	{"existing changelog", "2 +log +3", "status 2: Existing topic 3 has different number of partitions: expected 2, found 3"},
	{"existing fixed topic", "<3:4 =a", "status 2: Existing topic 3"},
	{"most tasks", "99999 | 1", "ready"},
	{"too many tasks", "99999 | 2", "invalid: The topology has 100001 tasks"},
	{"overflowing tasks", "<x:2147483647 | <y:2147483647 | 3", "invalid: The topology has 4294967297 tasks"},
	{"Kafka's topic", "a/b +__consumer_offsets", "invalid: Use of Kafka internal topics __consumer_offsets in"},
	{"invalid names", "+ä <.. >a/b . .", "invalid: Topic names .,a/b,..,ä are not"},
	{"long name", strings.Repeat("ä", 20_000), "invalid: Topic names ää"},
	{"no sources", "1 | +log", "invalid: No source topics found for subtopology 1"},
	{"no writer", "1 <x", "invalid: Failed to compute number of partitions for all repartition topics, because"},
	{"loop", "<x >y | <y >x", "invalid: Failed to compute number of partitions for all repartition topics. There"},
	{"changelog with a count", "1 +log:1", "invalid: Changelog topic log must"},
	{"negative count", "<x:-1", "invalid: Repartition topic x has a negative"},
	{"index too large", "1 =a", "invalid: A copartition group"},
	{"negative index", "1 =/", "invalid: A copartition group"},
	{"ID twice", "1 | 1 #0", "invalid: Subtopology 0 is defined"},
	{"ID not UTF-8", "1 #\xff", "invalid: A subtopology ID"},
	{"topic twice", "1 +log +log", "invalid: Subtopology 0 defines topic log"},
	{"topic in two roles", "1 +x | <x:2", "invalid: Topic x is both"},
	{"setting twice", "1 +log,k,k", "invalid: Topic log sets k"},
	{"setting not UTF-8", "1 +log,\xff", "invalid: A setting of topic log"},
}

func TestOutcomes(t *testing.T) {
	for _, c := range examples {
		if got := outcome(c.text); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestEveryKindOfElementCountsTowardsTheSize(t *testing.T) {
	for _, element := range []string{"|", " 1", " >", " <", " +", " =", ",", strings.Repeat("k", 32)} {
		if got := outcome("1 +log," + strings.Repeat(element, 1<<17)); !strings.Contains(got, "larger than the limit") {
			t.Errorf("%q: %.100s", element, got)
		}
	}
}

func TestEqualSeesEveryField(t *testing.T) {
	var all []*streams.Topology
	for _, text := range []string{"1 +a", "1 +a", "1 +a", "2 +a", "1 +b", "1 +a,k", "1 +a #x", "1 +a >x", "1 +a <x", "1 +a <x:1", "1 =", "1 =0", "1 =a", "1 +a | 1"} {
		all = append(all, parse(text))
	}
	all[0].Epoch, all[1].Subtopologies[0].Changelogs[0].ReplicationFactor = 1, 1
	for i, a := range all {
		for j, b := range all {
			if topology.Equal(a, b) != (i == j) {
				t.Errorf("Equal(%+v, %+v) is %t", a, b, i != j)
			}
		}
	}
}

func reversedChain(length int) *streams.Topology {
	var text strings.Builder
	for i := range length {
		fmt.Fprintf(&text, "<t%d >t%d |", i+1, i)
	}
	return parse(fmt.Sprint(&text, "2 >t", length))
}

func BenchmarkLongestChain(b *testing.B) {
	chain := reversedChain(36_000)
	b.ReportAllocs()
	for b.Loop() {
		if plan, err := (catalog{}).resolve(chain); len(plan.Missing) != 36_000 {
			b.Fatal(len(plan.Missing), err)
		}
	}
}

func randomTopology(seed uint64, words ...string) string {
	random := rand.New(rand.NewPCG(seed, 0))
	parts := make([]string, 1+random.IntN(6))
	for i := range parts {
		for _, word := range random.Perm(len(words))[:3+random.IntN(3)] {
			parts[i] += " " + words[word]
		}
	}
	return strings.Join(parts, "|")
}

func TestRepartitionCountsEqualThoseOfRepeatedRounds(t *testing.T) {
	compared := 0
	for seed := range uint64(3000) {
		text := randomTopology(seed, "2", "3", "<a", "<b", "<c", "<d", ">a", ">b", ">c", ">d")
		parsed, want := parse(text), catalog{}
		for _, s := range slices.Repeat(parsed.Subtopologies, len(parsed.Subtopologies)) {
			count := slices.Max(append(inputCounts(s, want), 0))
			for _, sink := range s.RepartitionSinks {
				if want[sink] == 0 {
					want[sink] = count
				}
			}
		}
		plan, _ := catalog{}.resolve(parsed)
		for _, topic := range plan.Missing {
			if compared++; topic.Partitions != want[topic.Name] {
				t.Fatalf("%s: got %v, want %v", text, plan.Missing, want)
			}
		}
	}
	if compared < 1000 {
		t.Errorf("only %d topics were compared", compared)
	}
}

func inputCounts(s streams.Subtopology, topics catalog) (counts []int32) {
	for _, name := range s.SourceTopics {
		counts = append(counts, topics.partitions(name))
	}
	for _, topic := range s.RepartitionSources {
		counts = append(counts, topics.partitions(topic.Name))
	}
	return counts
}

func TestRandomTopologies(t *testing.T) {
	for seed := range uint64(3000) {
		checkProperties(t, randomTopology(seed, "2", "3", "<a", "<b <c =ab", "4 <d =0a", "<e:4", ">a >b", ">c >d", ">a >c", ">b >d", "+log"))
	}
}

func FuzzTopology(f *testing.F) {
	for _, c := range examples {
		f.Add(c.text)
	}
	f.Fuzz(checkProperties)
}

// checkProperties requires that a topology is refused with a readable message, or has the same plan
// after it was stored, and becomes ready when the planned topics are created one by one.
func checkProperties(t *testing.T, text string) {
	parsed, topics := parse(text), catalog{}
	plan, err := topics.resolve(parsed)
	if !reflect.DeepEqual(parsed, parse(text)) {
		t.Fatalf("%q was changed", text)
	}
	if err != nil {
		if !errors.Is(err, streams.ErrInvalidTopology) || len(err.Error()) >= 1<<15 || !utf8.ValidString(err.Error()) {
			t.Fatalf("%q: %q", text, err)
		}
		return
	}
	stored := &streams.Topology{}
	encoded, _ := json.Marshal(parsed)
	_ = json.Unmarshal(encoded, stored)
	slices.Reverse(stored.Subtopologies)
	if again, _ := topics.resolve(stored); !topology.Equal(parsed, stored) || !reflect.DeepEqual(plan, again) {
		t.Fatalf("%q: %+v, but %+v when stored in reverse", text, plan, again)
	}
	if plan.Status != nil && plan.Status.Code != streams.MissingInternalTopics {
		if plan.Missing != nil || plan.Tasks != nil {
			t.Fatalf("%q: %+v", text, plan)
		}
		return
	}
	for missing := plan.Missing; len(missing) > 0; missing = missing[1:] {
		topics[missing[0].Name] = missing[0].Partitions
		if plan, err = topics.resolve(parsed); err != nil || fmt.Sprint(plan.Missing) != fmt.Sprint(missing[1:]) {
			t.Fatalf("%q with %v: %+v, %v", text, topics, plan, err)
		}
	}
	total := 0
	for _, s := range parsed.Subtopologies {
		counts := inputCounts(s, topics)
		total += int(plan.Tasks[s.ID])
		if slices.Min(counts) < 1 || plan.Tasks[s.ID] != slices.Max(counts) || total > topology.MaxTasks {
			t.Fatalf("%q with %v: tasks %v, status %v", text, topics, plan.Tasks, plan.Status)
		}
		for _, group := range s.CopartitionGroups {
			distinct := map[int32]bool{}
			for _, i := range group.SourceTopics {
				distinct[counts[i]] = true
			}
			for _, i := range group.RepartitionSources {
				distinct[counts[len(s.SourceTopics)+int(i)]] = true
			}
			if len(distinct) > 1 {
				t.Fatalf("%q with %v is not copartitioned", text, topics)
			}
		}
	}
}
