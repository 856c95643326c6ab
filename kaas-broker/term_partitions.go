package broker

// Partitions counts the partitions of all topics, and those of them for which clients are told
// that there is no leader.
func (t *Term) Partitions() (all, leaderless int) {
	return t.broker.partitionCount(), t.broker.countLeaderless(t.broker.view())
}
