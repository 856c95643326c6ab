package admin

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
