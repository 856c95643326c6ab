package adminapi

// DrainRequest makes the broker that receives it a standby until its next start, or ends that.
type DrainRequest struct {
	Broker int32 `json:"broker"` // any other broker refuses the request
}

// BrokerRole describes a live broker.
type BrokerRole struct {
	Broker  int32  `json:"broker"`
	Standby string `json:"standby,omitempty"` // an assignment.Standby
	// Partitions counts those that it leads or is assigned, including coordinator partitions.
	Partitions int `json:"partitions"`
}
