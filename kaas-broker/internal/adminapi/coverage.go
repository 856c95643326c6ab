package adminapi

// Coverage says how many of the coordinator partitions a broker's list of groups or transactions
// includes. A ListGroups or ListTransactions request with the tagged field gets it. No broker lists a
// partition that is between two leaders, and the Kafka protocol cannot say so.
type Coverage struct {
	Served int `json:"served"`
	Total  int `json:"total"`
}
