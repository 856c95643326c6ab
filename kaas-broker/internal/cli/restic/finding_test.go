package restic_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/restic"
)

// The messages are those of restic 0.14 and 0.18.
func TestOnlyEvidenceOfDamageIsAFinding(t *testing.T) {
	const (
		denied  = "unexpected HTTP response (403): 403 Forbidden\n"
		summary = "The repository is damaged and must be repaired.\nFatal: repository contains errors\n"
		lost    = "pack 9b2f3066: does not exist\n"
	)
	for name, c := range map[string]struct {
		stderr string
		want   restic.Finding
	}{
		"changed pack":       {"Pack ID does not match, want 9b2f3066, got 36a77a71\n" + summary, restic.Corrupt},
		"changed blob":       {"Fatal: cannot dump file: decrypting blob <data/9f1c08a2> from 9b2f3066 failed: ciphertext verification failed", restic.Corrupt},
		"cut pack":           {"pack 9b2f3066: unexpected file size: got 1000, expected 300127\n" + summary, restic.Corrupt},
		"changed index":      {"error: error loading index 28fcca73: LoadRaw(<index/28fcca73cd>): invalid data returned\n", restic.Corrupt},
		"lost pack":          {lost + strings.Repeat("download error: no such file\n", 2000) + summary, restic.Missing},
		"lost index":         {"error for tree d6ba8686:\n  id d6ba86869aaa not found in repository\n" + summary, restic.Missing},
		"no access":          {"Fatal: unable to open config file: " + denied, restic.NoFinding},
		"unknown key":        {"Stat: The AWS Access Key Id you provided does not exist in our records.\n", restic.NoFinding},
		"expiry during read": {"download error: " + denied + summary, restic.NoFinding},
		"expiry during list": {"List(data) failed: " + denied + lost + summary, restic.NoFinding},
		"broken download":    {"pack 9b2f3066 contains 2 errors: [unexpected pack id partial download error: unexpected EOF]\n" + summary, restic.NoFinding},
		"healed by a retry":  {"Load(<index/28fcca73cd>, 0, 0) returned error, retrying after 1s: invalid data returned\n" + denied, restic.NoFinding},
		"no message":         {"", restic.NoFinding},
	} {
		err := fake(1, "", c.stderr).Run(t.Context(), nil, "check")
		if exit, is := errors.AsType[*restic.ExitError](err); !is || exit.Finding != c.want {
			t.Errorf("%s: got %#v, want the finding %d", name, err, c.want)
		}
	}
}

func TestAListThatMayLackTheNewestBackupIsRefused(t *testing.T) {
	for reason, refused := range map[string]bool{
		"unexpected HTTP response (403): 403 Forbidden":           true,
		"LoadRaw(<snapshot/897a593727>): invalid data returned":   false,
		"open repo/snapshots/897a5937: no such file or directory": false,
	} {
		_, err := fake(0, "[]", `Ignoring "897a5937": failed to load snapshot 897a5937: `+reason+"\n").Backups(t.Context(), "kaas")
		if (err != nil) != refused {
			t.Errorf("%s: error %v", reason, err)
		}
	}
}
