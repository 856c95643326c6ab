package readme

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// measured matches the durations, times and incarnations in the page's answers.
var measured = regexp.MustCompile(`"\d[^"]*"`)

func TestHeartbeatsPage(t *testing.T) {
	t.Parallel()
	harness.NeedKaas(t)
	harness.Find(t, "curl")
	harness.Find(t, "jq")
	r := openPage(t, "operate/heartbeats.md")
	for _, s := range r.steps {
		for i, line := range s.want {
			s.want[i] = measured.ReplaceAllString(line, `"…"`)
		}
	}
	// Each command has a shell of its own, so variables pass through the environment.
	assign := func(name string) {
		r.env = append(r.env, name+"="+r.shell(r.find(name+"=").command+"; printf %s $"+name).Run(t))
	}
	_, choose, _ := strings.Cut(r.find("NODE=").command, "|")
	for controller := range 3 {
		chosen := r.shell(fmt.Sprintf(`(echo '{"controller": %d}' |%s`, controller, choose)).Run(t)
		if node, _ := strconv.Atoi(strings.TrimSpace(chosen)); node == 0 || node == controller {
			t.Fatalf("with the controller %d, the page freezes broker %s", controller, chosen)
		}
	}

	r.run("kaas init")
	// When its input closes, the shell kills the brokers that are left, also a frozen one.
	terminal := harness.Launch(t, r.shell(r.find("for n in").command+"; read; kill -KILL $(jobs -p); wait"), nil)
	t.Cleanup(func() { terminal.Finish(t, recipeTimeout) })
	assign("API")
	r.run("until curl")
	// On an overloaded machine the controller may change, and the history is lost with it.
	harness.Eventually(t, recipeTimeout, func() error {
		if err := r.try("'.brokers[] |"); err != nil {
			return err
		}
		assign("NODE")
		r.run("kill -STOP")
		fenced := r.try("'.broker |")
		r.run("kill -CONT")
		return errors.Join(fenced, r.try("'.changes |"))
	})
	r.run("kill $(cat")
}
