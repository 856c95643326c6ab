package api

import "golang.org/x/sync/errgroup"

// maxParallel is how many groups, transactions or partitions of one request are worked on at a
// time: each waits for the file system.
const maxParallel = 8

// inParallel does the work for 0 to count-1, a few at a time, and returns when all is done.
func inParallel(count int, work func(i int)) {
	var group errgroup.Group
	group.SetLimit(maxParallel)
	for i := range count {
		group.Go(func() error {
			work(i)
			return nil
		})
	}
	_ = group.Wait()
}
