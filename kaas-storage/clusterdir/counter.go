package clusterdir

import "github.com/kaas-rs/kaas/kaas-storage/vfs"

// counter is numbers in a directory of their own.
type counter struct {
	dir    *Subdir
	format numberFormat
	resume func(highest int64) int64 // see numbers
}

func (c counter) do(work func(numbers) error) error {
	return c.dir.Do(func(dir vfs.Dir) error { return work(numbers{dir: dir, format: c.format, resume: c.resume}) })
}

func (c counter) number(find func(numbers) (int64, error)) (number int64, err error) {
	err = c.do(func(n numbers) (err error) {
		number, err = find(n)
		return err
	})
	return number, err
}

func (c counter) highest() (int64, error) { return c.number(numbers.highest) }

func (c counter) takeNext() (int64, error) { return c.number(numbers.takeNext) }

func (c counter) raise(number int64) error {
	return c.do(func(n numbers) error { return n.raise(number) })
}
