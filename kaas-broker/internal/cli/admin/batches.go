package admin

import "golang.org/x/sync/errgroup"

// changesPerRequest stays below the 10,000 partitions, settings or ACLs that a controller accepts at once.
const changesPerRequest = 5000

// Batches splits items, in their order, into those of one request each. changes says how many
// partitions, settings or ACLs an item has.
func Batches[T any](items []T, changes func(T) int) [][]T {
	var batches [][]T
	first, sum := 0, 0
	for i, item := range items {
		count := changes(item)
		if i > first && sum+count > changesPerRequest {
			batches = append(batches, items[first:i])
			first, sum = i, 0
		}
		sum += count
	}
	if first < len(items) {
		batches = append(batches, items[first:])
	}
	return batches
}

// parallelRequests is how many items inParallel handles at a time.
const parallelRequests = 16

// inParallel is for the APIs that take only one item in a request. It returns an error for each item.
func inParallel[T any](items []T, send func(T) error) []error {
	errs := make([]error, len(items))
	var requests errgroup.Group
	requests.SetLimit(parallelRequests)
	for i, item := range items {
		requests.Go(func() error {
			errs[i] = send(item)
			return nil
		})
	}
	_ = requests.Wait()
	return errs
}
