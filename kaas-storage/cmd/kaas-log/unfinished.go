package main

import (
	"path/filepath"
	"regexp"
	"strconv"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
)

const topicID = `/[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}`

var (
	// workDirectory matches where a broker builds or removes a snapshot or a clone. A topic's
	// directory never begins with a dot.
	workDirectory = regexp.MustCompile(`/\.kaas-snapshots/\.(attempt|clone|removed)\.[^/]+$|(` + topicID + `|/__coordinator)/\d+\.epoch-\d+$`)
	moveTarget    = regexp.MustCompile(topicID + `/\d+\.([0-9a-f]{8})$`)
	// download matches what kaas topics restore fetches. A topic named fetch has only ids there.
	download = regexp.MustCompile(`/\.kaas-snapshots/[^/]+/fetch/[^/]+$`)
	ofTopic  = regexp.MustCompile(topicID + `$`)
	trial    = regexp.MustCompile(`/\.kaas-trials/[^/]+$`)
)

// isUnfinished reports whether a directory holds interrupted work, which brokers discard. path is
// absolute.
func isUnfinished(path string, names *logdir.Listing) bool {
	path = filepath.ToSlash(path)
	if match := moveTarget.FindStringSubmatch(path); match != nil && len(names.Manifests) == 0 {
		// The name has the mover's epoch. A higher one shows that a leader has served from here.
		if mover, _ := strconv.ParseInt(match[1], 16, 64); int64(names.Highest) <= mover {
			return true
		}
	}
	return names.HighestClaim() == logdir.ClaimDeleted || workDirectory.MatchString(path) || trial.MatchString(path) ||
		download.MatchString(path) && !ofTopic.MatchString(path)
}
