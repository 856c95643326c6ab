package interleaving

import (
	"context"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
)

// examineRows compares the segment table of a directory's manifest with the files.
func (w *world) examineRows(name string) error {
	dir, err := w.openUncached(name)
	if err != nil {
		return logdir.NilIfGone(err) // it has moved
	}
	defer dir.Close()
	names, m, err := manifest.ReadHighest(dir)
	if err != nil || m == nil {
		return err
	}
	measured, err := manifest.PlaceSegments(dir, manifest.Successor(m, m.Epoch+1), names)
	if err != nil {
		return err
	}
	if len(m.Segments) != len(measured) {
		return fmt.Errorf("the manifest has the rows %+v for %d segments", m.Segments, len(measured))
	}
	for i, s := range measured {
		newest, err := s.ScanNewest(context.Background(), s.Base, s.End.Load())
		if s.Close(); err != nil {
			return err
		}
		row := m.Segments[i]
		if row.Name() != s.Log.Name || row.Bytes != s.Size || row.Modified <= 0 || row.Timestamp != nil && *row.Timestamp != newest {
			return fmt.Errorf("%s has %d bytes up to the timestamp %d, and the row %+v", s.Log.Name, s.Size, newest, row)
		}
	}
	return nil
}
