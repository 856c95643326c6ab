package backups

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"sync"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/restic"
)

// segmentPath captures a topic's directory and its id.
var segmentPath = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`/([^/]+)/([0-9a-f-]{36})/\d+/[^/]+\.log$`) })

// checkRecords refuses a cluster that has records in none of the topics with records in a backup.
// Topic ids decide, because clients fill an empty cluster with topics of the same names. A user who
// may not describe the topics is not refused.
func (s Series) checkRecords(ctx context.Context, cluster *admin.Client, b restic.Backup) error {
	topics, err := s.topicsOf(ctx, b)
	if len(topics) == 0 {
		return err
	}
	switch found, err := cluster.HasRecords(ctx, topics); {
	case found, errors.Is(err, kerr.TopicAuthorizationFailed):
		return nil
	case err != nil:
		return fmt.Errorf("compare the topics with the newest backup: %w", err)
	default:
		return refusalError(s.describe(b) + " has records, and this cluster has none of them. If the data was lost, restore that backup. " +
			"To let this cluster's backups replace it, " + runAdopt + " --force")
	}
}

// topicsOf returns the ids of a backup's topics that have records, by name.
func (s Series) topicsOf(ctx context.Context, b restic.Backup) (map[string]uuid.UUID, error) {
	var listing bytes.Buffer
	if err := s.Restic.Run(ctx, &listing, "ls", "--json", "--no-lock", b.ID); err != nil {
		return nil, err
	}
	topics := map[string]uuid.UUID{}
	for files := json.NewDecoder(&listing); files.More(); {
		var file struct {
			Path string
			Size int64
		}
		if err := files.Decode(&file); err != nil {
			return nil, fmt.Errorf("read the output of restic ls: %w", err)
		}
		if match := segmentPath().FindStringSubmatch(file.Path); match != nil && file.Size > 0 {
			name, nameErr := url.PathUnescape(match[1])
			if id, idErr := uuid.Parse(match[2]); nameErr == nil && idErr == nil {
				topics[name] = id
			}
		}
	}
	return topics, nil
}
