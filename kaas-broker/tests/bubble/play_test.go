package bubble

import (
	"os/exec"
	"testing"
)

func TestTimeoutsAndKillsAreNoFindings(t *testing.T) {
	for script, want := range map[string]bool{
		"echo '--- FAIL: TestCluster'; exit 1":            true,
		"echo 'panic: runtime error'; exit 2":             true,
		"echo 'panic: test timed out after 2m0s'; exit 2": false,
		"kill -9 $$": false,
	} {
		output, err := exec.CommandContext(t.Context(), "sh", "-c", script).CombinedOutput()
		if got := (Result{Err: err, Output: output}).isFinding(); got != want {
			t.Errorf("%s: finding is %v, want %v", script, got, want)
		}
	}
}
