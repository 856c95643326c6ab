package main

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestVerifyTellsUnfinishedWorkFromDamage(t *testing.T) {
	const id = "/cc0cc2a2-33b4-46de-a8fa-8eaa7de704e6/"
	// Each directory has a segment of epoch 2, and no manifest.
	for name, c := range map[string]struct {
		dir, claim string
		code       int
	}{
		"an attempt":                {dir: ".kaas-snapshots/.attempt.A/orders" + id + "0"},
		"a removed snapshot":        {dir: ".kaas-snapshots/.removed.A/orders" + id + "0"},
		"a clone":                   {dir: ".kaas-snapshots/.clone.A/topic/0"},
		"a download":                {dir: ".kaas-snapshots/import-a/fetch/data/orders" + id + "0"},
		"a replaced leader's links": {dir: ".kaas-snapshots/nightly/orders" + id + "0.epoch-2"},
		"a trial":                   {dir: ".kaas-trials/a"},
		"a move":                    {dir: "orders" + id + "0.00000002"},
		"a deletion":                {dir: "orders" + id + "0", claim: "leader.ffffffff"},
		"a live partition":          {dir: "orders" + id + "0", code: exitBad},
		"a moved partition":         {dir: "orders" + id + "0.00000002", claim: "leader.00000003", code: exitBad},
		"a snapshot":                {dir: ".kaas-snapshots/nightly/orders" + id + "0", code: exitBad},
		"a topic named fetch":       {dir: ".kaas-snapshots/nightly/fetch" + id + "0", code: exitBad},
		"a topic named like links":  {dir: "0.epoch-2" + id + "0", code: exitBad},
		"a fetched backup":          {dir: ".fetched/.kaas-snapshots/backup/orders" + id + "0", code: exitBad},
	} {
		t.Run(name, func(t *testing.T) {
			root := writeLog(t, "other/id/0")
			dir := filepath.Join(root, c.dir)
			err := errors.Join(os.MkdirAll(filepath.Join(dir, c.claim), 0o700), os.WriteFile(filepath.Join(dir, "00000000000000000000.00000002.log"), nil, 0o600))
			if err != nil {
				t.Fatal(err)
			}
			if code, out, problems := call("verify", root); code != c.code || strings.Contains(out, "skipped") != (code == exitOK) {
				t.Errorf("exit %d, want %d: %s%s", code, c.code, out, problems)
			}
		})
	}
}
