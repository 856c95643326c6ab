package vfstest

import (
	"errors"
	"io/fs"
	"syscall"

	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// twoDirectories returns a directory with the file "f", and an empty one. It skips the test where
// the optional vfs.Linker is missing.
func (s *scene) twoDirectories() (from, to vfs.Dir) {
	s.Helper()
	from, to = s.mkdir(s.root, "from"), s.mkdir(s.root, "to")
	if errors.Is(vfs.Link(from, "missing", to, "g"), errors.ErrUnsupported) {
		s.Skip("the directories do not implement vfs.Linker")
	}
	must.Succeed(s.T, s.create(from, "f", "content").Close())
	return from, to
}

func linkTests() []test {
	return []test{
		{"a link shares the bytes", func(s *scene) {
			from, to := s.twoDirectories()
			must.Succeed(s.T, vfs.Link(from, "f", to, "g"))
			file, err := from.OpenWrite("f")
			must.Succeed(s.T, err)
			_, err = file.WriteAt([]byte("C"), 0)
			must.Succeed(s.T, errors.Join(err, file.Close()))
			s.names(from, "f")
			s.content(to, "g", "Content")
		}},
		{"a link outlives the first name", func(s *scene) {
			from, to := s.twoDirectories()
			must.Succeed(s.T, vfs.Link(from, "f", to, "g"))
			must.Succeed(s.T, vfs.Link(from, "f", from, "h"))
			must.Succeed(s.T, from.Remove("f"))
			must.Succeed(s.T, vfs.WriteFileAtomic(from, "h", []byte("new")))
			s.content(to, "g", "content")
		}},
		{"a link replaces nothing", func(s *scene) {
			from, to := s.twoDirectories()
			s.create(to, "other", "other")
			s.want(vfs.Link(from, "f", to, "other"), fs.ErrExist)
			s.content(to, "other", "other")
			must.Succeed(s.T, vfs.Link(from, "f", to, "g"))
			s.want(vfs.Link(from, "f", to, "g"), fs.ErrExist)
		}},
		{"a directory cannot be linked", func(s *scene) {
			_, to := s.twoDirectories()
			s.want(vfs.Link(s.root, "from", to, "g"), syscall.EPERM)
		}},
		{"a moved file replaces another", func(s *scene) {
			from, to := s.twoDirectories()
			must.Succeed(s.T, s.create(to, "g", "old").Close())
			must.Succeed(s.T, vfs.Move(from, "f", to, "g"))
			s.names(from)
			s.content(to, "g", "content")
		}},
		{"handles follow a moved directory", func(s *scene) {
			from, to := s.twoDirectories()
			must.Succeed(s.T, vfs.Move(s.root, "from", to, "below"))
			s.names(s.root, "to/")
			s.create(from, "new", "")
			s.names(s.openDir("to/below"), "f", "new")
		}},
		{"a move replaces no directory with entries", func(s *scene) {
			_, to := s.twoDirectories()
			must.Succeed(s.T, to.Mkdir("d"))
			s.want(vfs.Move(to, "d", s.root, "from"), vfs.ErrNotEmpty)
		}},
		{"a directory cannot move below itself", func(s *scene) {
			from, _ := s.twoDirectories()
			s.want(vfs.Move(s.root, "from", s.mkdir(from, "d"), "loop"), syscall.EINVAL)
		}},
		{"links and moves check names and handles", func(s *scene) {
			from, to := s.twoDirectories()
			removed, closed := s.mkdir(s.root, "removed"), s.mkdir(s.root, "closed")
			must.Succeed(s.T, s.root.Rmdir("removed"))
			must.Succeed(s.T, closed.Close())
			foreign, err := vfs.NewMem(0).OpenDir(".")
			must.Succeed(s.T, err)
			for _, call := range []func(vfs.Dir, string, vfs.Dir, string) error{vfs.Link, vfs.Move} {
				s.want(call(from, "missing", to, "g"), fs.ErrNotExist)
				s.want(call(from, "../from/f", to, "g"), vfs.ErrName)
				s.want(call(from, "f", to, "../g"), vfs.ErrName)
				s.want(call(from, "f", removed, "g"), fs.ErrNotExist)
				s.want(call(from, "f", closed, "g"), fs.ErrClosed)
				s.want(call(closed, "f", to, "g"), fs.ErrClosed)
				s.want(call(from, "f", foreign, "g"), syscall.EXDEV)
			}
			s.names(from, "f")
			s.names(to)
		}},
	}
}
