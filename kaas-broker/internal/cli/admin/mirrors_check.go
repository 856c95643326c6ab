package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// CheckMirror lists what will not arrive from a mirror's source, or will behave differently here.
func (c *Client) CheckMirror(ctx context.Context, name string) ([]adminapi.Finding, error) {
	found, err := Call(ctx, c, adminapi.OpCheckMirror, adminapi.MirrorCheck{Name: name})
	return found, unlessKaas(err, errNoMirrors)
}

// findings is for a command that goes on if the check fails. An offline one does not read the source.
func (c *Client) findings(ctx context.Context, s *adminapi.MirrorStatus, offline bool) []adminapi.Finding {
	found, err := Call(ctx, c, adminapi.OpCheckMirror, adminapi.MirrorCheck{Name: s.Name, Offline: offline})
	if err == nil {
		return found
	}
	return append(adminapi.WarningFindings(s), adminapi.Finding{
		Kind: adminapi.NotChecked, Severity: adminapi.SeverityWarning, Message: "the check has failed: " + err.Error(), Advice: "run kaas mirror check " + s.Name,
	})
}

// Resync is the replacement of one topic.
type Resync struct {
	Outcome
	ID uuid.UUID `json:"id"`
	// LocalRecords are those that only this cluster has.
	LocalRecords []adminapi.LocalRecords `json:"localRecords"`
}

// PlanResync compares each blocked or failed topic with the source. One that cannot be replaced has
// an Error.
func (c *Client) PlanResync(ctx context.Context, name string) ([]Resync, error) {
	s, err := c.Mirror(ctx, name)
	if err != nil {
		return nil, err
	}
	if !s.Synced || s.SourceError != "" {
		return nil, fmt.Errorf("mirror %s does not know the source's topics: %s", name, cmp.Or(s.SourceError, "resume it if it is paused, and try again"))
	}
	plan := []Resync{}
	for _, t := range s.Topics {
		if t.ID == uuid.Nil || !t.NotCopied() && t.State != adminapi.StateFailed {
			continue
		}
		records, err := Call(ctx, c, adminapi.OpListLocalRecords, adminapi.LocalRecordsQuery{Name: name, TopicID: t.ID})
		if err != nil && !errors.Is(err, kerr.InvalidConfig) {
			return nil, fmt.Errorf("compare %s with the source: %w", t.Name, err)
		}
		plan = append(plan, Resync{Outcome{Name: t.Name, Action: Resynced, Error: errorText(err)}, t.ID, append([]adminapi.LocalRecords{}, records...)})
	}
	return plan, nil
}

// ResyncPlanned replaces the topics of a plan, and records the outcomes in it. It names them by id,
// so it replaces no topic that was created after the comparison.
func (c *Client) ResyncPlanned(ctx context.Context, name string, plan []Resync, dryRun bool) {
	for i := range plan {
		if r := &plan[i]; r.Error == "" {
			if len(r.LocalRecords) > 0 {
				r.warnf("the resync soft-deletes records of %s that the source may lack, in %s", r.Name, Counted(len(r.LocalRecords), "partition"))
			}
			r.finish(dryRun, c.setMirror(ctx, name, map[string]string{adminapi.KeyResync: r.ID.String()}, dryRun))
		}
	}
}
