package main

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestWorkerResumesWhileTheWriterRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk, added := vfs.NewMem(0), make(chan error)
		in, lines := io.Pipe()
		time.AfterFunc(interval, func() { added <- add(t.Context(), disk, in, io.Discard) })
		for _, step := range []struct{ lines, want string }{{"a\nb\n", "job 0: a\njob 1: b\n"}, {"c\n", "job 2: c\n"}} {
			go io.WriteString(lines, step.lines)
			var out strings.Builder
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			if err := work(ctx, disk, &out); err != nil || out.String() != step.want {
				t.Errorf("the worker printed %q: %v", &out, err)
			}
			cancel()
		}
		if err := errors.Join(lines.Close(), <-added); err != nil {
			t.Error(err)
		}
	})
}
