package consumer

import "errors"

// Why a request is refused, beside the errors of package group. Each stands for one Kafka error
// code. The error that wraps it has the message for the client.
var (
	// ErrCommitVersion is UNSUPPORTED_VERSION (35): the commit cannot carry a member epoch.
	ErrCommitVersion = errors.New("members of the consumer protocol need OffsetCommit v9 or later")
	// ErrInvalidRequest is INVALID_REQUEST (42).
	ErrInvalidRequest = errors.New("heartbeat is not valid")
	// ErrFencedEpoch is FENCED_MEMBER_EPOCH (110): the member must drop its partitions and rejoin.
	ErrFencedEpoch = errors.New("member epoch is fenced")
	// ErrUnreleasedInstance is UNRELEASED_INSTANCE_ID (111): the previous member has not left.
	ErrUnreleasedInstance = errors.New("instance id is still in use")
	// ErrUnsupportedAssignor is UNSUPPORTED_ASSIGNOR (112).
	ErrUnsupportedAssignor = errors.New("server assignor is not supported")
	// ErrStaleEpoch is STALE_MEMBER_EPOCH (113): the member retries after its next heartbeat.
	ErrStaleEpoch = errors.New("member epoch is stale")
	// ErrInvalidRegex is INVALID_REGULAR_EXPRESSION (128).
	ErrInvalidRegex = errors.New("regular expression is not valid")
)
