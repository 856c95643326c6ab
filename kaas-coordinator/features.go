package coordinator

import "errors"

// Features are the optional protocols. Each is off unless the embedder enables it. Stored records
// are read in any case.
type Features struct {
	// ConsumerGroups enables the consumer group protocol (KIP-848) [group.version=1].
	ConsumerGroups bool
	// TransactionsV2 enables the second transaction protocol (KIP-890) [transaction.version=2].
	TransactionsV2 bool
	// ShareGroups enables share groups (KIP-932) [share.version].
	ShareGroups bool
	// StreamsGroups enables the Streams rebalance protocol (KIP-1071) [streams.version=1].
	StreamsGroups bool
}

// ErrFeatureDisabled refuses a request that needs one of Features: UNSUPPORTED_VERSION.
var ErrFeatureDisabled = errors.New("the protocol is not enabled")
