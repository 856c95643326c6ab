package operations

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/tests/bubble"
)

// shrinkTimeout keeps a failure from using up the time of a whole suite.
const shrinkTimeout = 5 * time.Minute

type shrinker struct {
	replay   func(script string) bubble.Result
	best     bubble.Result
	script   []string
	deadline time.Time
}

// shrink drops chunks of lines, then single lines, and then simplifies the rest, while the same rule fails.
func shrink(failed bubble.Result, replay func(script string) bubble.Result) bubble.Result {
	s := &shrinker{replay, failed, scriptOf(failed), time.Now().Add(shrinkTimeout)}
	for size := len(s.script) / 2; size >= 1; size /= 2 {
		s.drop(size)
	}
	for _, pattern := range simplifications {
		for _, match := range slices.Compact(slices.Sorted(slices.Values(pattern.FindAllString(strings.Join(s.script, "\n"), -1)))) {
			simple := ""
			if pattern == unusualName {
				simple = "n" + string(rune('a'+len(match)%26))
			}
			s.try(strings.Split(strings.ReplaceAll(strings.Join(s.script, "\n"), match, simple), "\n"))
		}
	}
	s.drop(1)
	return s.best
}

var (
	unusualName     = regexp.MustCompile(`\w\{\d+\}|\B\.kaas-[\w.]+|\b__[\w.]+`)
	simplifications = []*regexp.Regexp{
		regexp.MustCompile(`(?m) ! .*$`), // faults
		regexp.MustCompile(` --(dry-run|config=\S+|partitions=\d+)`),
		regexp.MustCompile(` (brokers=3|volumes|cluster-dir|authorizer|auto-create|source|soft-deletion=\w+|offsets-retention=\w+)\b`),
		unusualName,
	}
)

// drop begins at the end, where lines depend on earlier ones. The first line describes the cluster.
func (s *shrinker) drop(size int) {
	for end := len(s.script); end > 1; end = min(end-size, len(s.script)) {
		s.try(slices.Delete(slices.Clone(s.script), max(end-size, 1), end))
	}
}

// try plays a candidate twice, because replays sometimes differ.
func (s *shrinker) try(candidate []string) {
	for attempt := 0; attempt < 2 && time.Now().Before(s.deadline); attempt++ {
		r := s.replay(strings.Join(candidate, "\n"))
		if r.Err != nil && slices.Equal(reported(r, brokenPrefix), reported(s.best, brokenPrefix)) && len(scriptOf(r)) > 0 {
			s.best, s.script = r, scriptOf(r)
			return
		}
	}
}

func TestShrinkKeepsWhatBreaksTheSameRule(t *testing.T) {
	replay := func(script string) (r bubble.Result) {
		for line := range strings.SplitSeq(script, "\n") {
			r.Output = append(r.Output, scriptPrefix+line+"\n"...)
		}
		switch cloned, deleted := strings.Contains(script, "clone"), strings.Contains(script, "delete"); {
		case cloned && deleted:
			r.Err, r.Output = errors.New("failed"), append(r.Output, brokenPrefix+"deadline"...)
		case deleted:
			r.Err, r.Output = errors.New("failed"), append(r.Output, brokenPrefix+"another rule"...)
		}
		return r
	}
	noise := strings.Repeat("produce\n", 20)
	short := shrink(replay("cluster: brokers=3\n"+noise+"clone x{249} --dry-run ! cancel 1ms\n"+noise+"delete x{249}"), replay)
	if got, want := scriptOf(short), []string{"cluster:", "clone ng", "delete ng"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
