package policy

// Protections are the settings of the brokers whose mere absence must neither open the cluster nor
// delete records. The value is replaced as a whole, and its collections are nil when they are empty.
// Earlier releases drop it.
type Protections struct {
	// ACLs means that the brokers enforce them.
	ACLs bool `json:"acls,omitzero"`
	// TLS and Authentication say which listeners have them, by name. They are nil if none has.
	TLS            map[string]bool `json:"tls,omitempty"`
	Authentication map[string]bool `json:"authentication,omitempty"`
	// Principals are the settings that decide whom a listener admits, and under which principal, if
	// they differ from their defaults.
	Principals []ListenerKey `json:"principals,omitempty"`
	// Retention has the broker settings that keep data longer than their defaults, by Kafka's names.
	Retention map[string]string `json:"retention,omitempty"`
}

// ListenerKey names a setting of a listener, without the prefix listener.name.
type ListenerKey struct {
	Listener string `json:"listener"`
	Key      string `json:"key"`
}
