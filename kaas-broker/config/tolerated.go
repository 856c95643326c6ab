package config

import (
	"strconv"
	"strings"

	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

// formerlyUnchecked reports whether earlier releases started with values of the key that are
// invalid today, because they ignored it.
func formerlyUnchecked(name string) bool {
	return hasKey(consumerKeys, name) || hasKey(remoteKeys, name) || isNewer(name) && name != keyMaxDecompressed
}

func isTieringKey(name string) bool {
	return strings.HasPrefix(name, "remote.") || strings.HasPrefix(name, "log.local.")
}

// tolerate reports an invalid value that earlier releases started with. It is a warning, so that an
// upgrade does not stop the broker. After an opt-in it stops the start, as in Kafka.
func (s *settings) tolerate(key string, err error, consequence string) {
	if s.optedIn(key) {
		s.reject(s.origin(key), err)
		return
	}
	s.warn(s.origin(key), key, "is not valid, so "+consequence+": "+err.Error())
}

// optedIn reports whether the configuration asks for the key's feature, with a setting that the
// releases that ignored the key did not have.
func (s *settings) optedIn(key string) bool {
	switch {
	case isTieringKey(key):
		_, hasStore := s.winners[keyRemoteURL]
		return hasStore
	case hasKey(shareKeys, key), hasKey(streamsKeys, key):
		return false // the format level may be meant for another feature
	default:
		level, _ := strconv.Atoi(strings.TrimSpace(s.winners[keyFormatLevel].raw))
		return level >= int(clusterdir.CoordinatorLevel)
	}
}
