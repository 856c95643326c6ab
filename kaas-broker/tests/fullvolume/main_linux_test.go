package fullvolume

import (
	"flag"
	"os"
	"testing"
)

// The tests mostly wait for elections and backoffs, so more of them run at once than there are cores.
func TestMain(m *testing.M) {
	_ = flag.Set("test.parallel", "8") // the command line overrides it
	os.Exit(m.Run())
}
