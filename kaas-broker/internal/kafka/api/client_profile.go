package api

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-protocol"
)

// clientProfile lists what a client library needs in a leader change, beyond the holds that all
// clients get. The zero value is for unknown libraries.
type clientProfile struct {
	// notice is a Fetch error that refreshes the metadata, and that the application does not see.
	notice error
	// noticeNeedsSession spares requests without a session, which may be the application's own.
	noticeNeedsSession bool

	awaitsSuccessors  bool // see awaitSuccessors
	awaitsCoordinator bool // see awaitCoordinator
	listsCrashed      bool // see withCrashed
	forgetsEpoch      bool // see clusterView.predicted
}

// profileOf chooses by the software that the client has named in ApiVersions (KIP-511).
func profileOf(conn *protocol.Conn) clientProfile {
	switch software, version := conn.ClientSoftware(); software {
	case "apache-kafka-java": // LEADER_NOT_AVAILABLE would make poll throw
		return clientProfile{notice: kerr.ReplicaNotAvailable, forgetsEpoch: true}
	case "kgo":
		return clientProfile{notice: kerr.LeaderNotAvailable, noticeNeedsSession: true, awaitsSuccessors: true}
	default:
		return librdkafkaProfile(software, version)
	}
}

// librdkafkaProfile also recognizes bindings, most of which append librdkafka's version to theirs.
func librdkafkaProfile(software, version string) clientProfile {
	const marker = "rdkafka-"
	if i := strings.LastIndex(version, marker); i >= 0 {
		version = version[i+len(marker):]
	} else if !slices.Contains([]string{"librdkafka", "confluent-kafka-python", "confluent-kafka-go", "confluent-kafka-dotnet"}, software) {
		return clientProfile{}
	}
	var major, minor, patch int
	_, err := fmt.Sscanf(strings.TrimPrefix(version, "v"), "%d.%d.%d", &major, &minor, &patch)
	// Older versions keep waiting for a broker that Metadata omits, or report all brokers as down.
	if err != nil || slices.Compare([]int{major, minor, patch}, []int{2, 11, 1}) < 0 {
		return clientProfile{forgetsEpoch: true}
	}
	return clientProfile{notice: kerr.ReplicaNotAvailable, awaitsCoordinator: true, listsCrashed: true, forgetsEpoch: true}
}

// isFullFetchOfPlatformatic goes by the request's shape, because @platformatic/kafka names itself
// only on its bootstrap connection. It opens a session, with one topic entry for each partition.
// Another client that does so loses little: its next, incremental response is complete.
func isFullFetchOfPlatformatic(conn *protocol.Conn, request *kmsg.FetchRequest) bool {
	software, _ := conn.ClientSoftware()
	grouped := func(topic kmsg.FetchRequestTopic) bool { return len(topic.Partitions) != 1 }
	return (software == "" || software == "platformatic-kafka") && request.Version >= fetchByID &&
		request.SessionEpoch == 0 && len(request.Topics) > 1 && !slices.ContainsFunc(request.Topics, grouped)
}
