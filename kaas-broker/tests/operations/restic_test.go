package operations

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"path"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/restic"
	"github.com/kaas-rs/kaas/kaas-broker/tests/operations/model"
)

// restic stands in for the program, which cannot read volumes in memory. It keeps the files of its
// newest backup, which a script names as backup:restic.
func (w *world) restic(_ context.Context, run restic.Invocation) (int, error) {
	var err error
	switch run.Args[0] {
	case "cat":
		_, err = io.WriteString(run.Stdout, `{"id": "repository"}`)
	case "snapshots":
		err = json.NewEncoder(run.Stdout).Encode(w.repository)
	case "backup":
		backup := restic.Backup{ID: fmt.Sprintf("%064d", len(w.repository)), Time: time.Now(), Host: "kaas"}
		for _, arg := range run.Args {
			if tag, is := strings.CutPrefix(arg, "--tag="); is {
				backup.Tags = append(backup.Tags, tag)
			}
		}
		w.copySnapshot(path.Base(run.Args[len(run.Args)-1]), model.NewestBackup)
		w.repository = append(w.repository, backup)
	}
	return 0, err
}
