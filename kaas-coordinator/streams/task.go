package streams

import "cmp"

// Task is one partition of all inputs of a subtopology.
type Task struct {
	Subtopology string
	Partition   int32
}

// Compare orders tasks by subtopology, then by partition.
func (t Task) Compare(other Task) int {
	return cmp.Or(cmp.Compare(t.Subtopology, other.Subtopology), cmp.Compare(t.Partition, other.Partition))
}

// Tasks names tasks of one subtopology.
type Tasks struct {
	Subtopology string
	Partitions  []int32
}

// Assignment lists a member's tasks by role, sorted. No warm-up tasks are assigned.
type Assignment struct {
	Active, Standby []Tasks
}

// TaskOffset is the sum of a task's changelog offsets.
type TaskOffset struct {
	Task
	Offset int64
}
