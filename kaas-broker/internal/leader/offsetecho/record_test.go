package offsetecho

import "testing"

// The hashes are those of Java's String.hashCode.
func TestPartitionIsKafkas(t *testing.T) {
	for group, hash := range map[string]int32{"": 0, "hello": 99162322, "billing": 109829509, "polygenelubricants": 0, "\U0001F600": 1772899} {
		if got := partitionOf(group, 50); got != hash%50 {
			t.Errorf("%q goes to partition %d, want %d", group, got, hash%50)
		}
	}
}
