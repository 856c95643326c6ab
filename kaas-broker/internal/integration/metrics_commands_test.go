package integration_test

import (
	"testing"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

func TestCommandsThatSucceedCountNoErrors(t *testing.T) {
	counted := &counts{sums: map[string]int64{}}
	b := open(t, broker.Options{MeterProvider: counted})
	serve(t, b)
	sh := clitest.NewShell(t, b.Addr("PLAINTEXT").String())
	sh.Expect("topics create orders", 0)
	sh.Expect("groups list", 0) // waits for the coordinator
	sh.Expect("produce -t orders a", 0)
	counted.mutex.Lock()
	clear(counted.sums)
	counted.mutex.Unlock()
	for _, line := range []string{
		"topics describe orders", "consume -t orders -e", "consume -t orders -e -g billing", "groups describe billing",
		"groups reset-offsets workers --share -t orders --to 0", "groups describe workers", "groups list", "groups delete workers",
		"users add ada", "users list",
	} {
		sh.Expect(line, 0)
		if got := counted.of("kaas.response.errors"); len(got) > 0 {
			t.Fatalf("kaas %s: counted %v", line, got)
		}
	}
}
