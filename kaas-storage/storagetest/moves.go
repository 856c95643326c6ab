package storagetest

import (
	"context"
	"errors"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
)

func moveTests() []test {
	return []test{
		{name: "to another volume", run: func(s *scene) {
			first := s.take()
			s.append(first, "a", 3)
			epoch := first.Epoch()
			must.Succeed(s.T, s.move(first))
			s.holds(first, 0, "a-0", "a-1", "a-2")
			s.want(tryAppend(first, Records(s, "late", 1, 1)), storage.ErrClosed)
			_, err := s.tryTake(s.newEngine())
			var moved *storage.MovedError
			if !errors.As(err, &moved) || *moved != (storage.MovedError{Volume: "other", Epoch: epoch}) {
				s.Fatalf("takeover of the old directory: %v", err)
			}
			second, err := s.engine.Take(context.Background(), s.openDir("copy"), storage.TakeOptions{Label: "p", Config: s.config})
			must.Succeed(s.T, err)
			s.append(second, "b", 1)
			s.holds(second, 0, "a-0", "a-1", "a-2", "b-0")
		}},
		{name: "by a fenced owner", run: func(s *scene) {
			first := s.take()
			s.append(first, "a", 3)
			second := s.takeBy(s.newEngine())
			s.want(s.move(first), storage.ErrFenced)
			s.append(second, "b", 1)
			s.holds(s.again(second), 0, "a-0", "a-1", "a-2", "b-0")
		}},
		{name: "then deletion of the old directory", run: func(s *scene) {
			first := s.take()
			s.append(first, "a", 1)
			must.Succeed(s.T, s.move(first))
			first.Abandon()
			<-first.Closed()
			root := s.openDir(".")
			defer root.Close()
			must.Succeed(s.T, storage.DestroyPartition(context.Background(), root, "p"))
			second, err := s.engine.Take(context.Background(), s.openDir("copy"), storage.TakeOptions{Label: "p", Config: s.config})
			must.Succeed(s.T, err)
			s.holds(second, 0, "a-0")
		}},
	}
}

// move moves the partition into the directory "copy", as if that were on another volume.
func (s *scene) move(p *storage.Partition) error {
	s.Helper()
	other, err := storage.OpenVolume(s.fs, storage.VolumeOptions{ClusterID: "cluster", ID: "other"})
	must.Succeed(s.T, err)
	must.Succeed(s.T, s.fs.MkdirAll("copy"))
	return p.Move(context.Background(), storage.MoveOptions{Volume: other, Dir: s.openDir("copy")})
}
