package memo

// Identity is equal for two slices only if they are the same memory, or empty. For immutable slices,
// that shows in constant time that nothing has changed.
type Identity[T any] struct {
	first  *T
	length int
}

// IdentityOf keeps the slice in memory, so that no other one can get its address.
func IdentityOf[T any](list []T) Identity[T] {
	if len(list) == 0 {
		return Identity[T]{}
	}
	return Identity[T]{&list[0], len(list)}
}

// Index finds the elements of an immutable slice by a key. It is built by the first search in each
// slice. It is safe for concurrent use, and the zero value is ready.
type Index[T any] struct{ last Last[Identity[T], chains] }

// chains link the elements with the same key. Positions count from 1, and 0 ends a chain.
type chains struct {
	first map[string]int32
	next  []int32
}

// Find returns the elements with a key, in their order. keyOf must be the same in all calls.
func (x *Index[T]) Find(list []T, keyOf func(*T) string, key string) (found []T) {
	c := x.last.Get(IdentityOf(list), func() chains {
		c := chains{make(map[string]int32, len(list)), make([]int32, len(list))}
		for i := len(list) - 1; i >= 0; i-- {
			key := keyOf(&list[i])
			c.next[i] = c.first[key]
			c.first[key] = int32(i + 1)
		}
		return c
	})
	for at := c.first[key]; at > 0; at = c.next[at-1] {
		found = append(found, list[at-1])
	}
	return found
}
