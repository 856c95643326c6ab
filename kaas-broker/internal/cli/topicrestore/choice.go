package topicrestore

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/restic"
)

const latest = "latest"

// idPattern needs the 8 digits that restic prints, so that an age such as 1d is no ID.
var idPattern = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[0-9a-f]{8,64}$`) })

// Choice selects one of restic's backups. Digits such as 20300131 set both id and before, and mean
// the time unless a backup has that ID.
type Choice struct {
	host   string
	id     string    // or a prefix of it
	before time.Time // zero for the latest
}

// ParseChoice reads "latest", an ID, or a time as admin.ParseTime does. host may be empty if the
// repository has the backups of only one.
func ParseChoice(text, host string, now time.Time) (Choice, error) {
	if text == latest {
		return Choice{host: host}, nil
	}
	at, err := admin.ParseTime(text, now)
	const lastYear = 2300 // of 13 digits as milliseconds
	switch isID := idPattern().MatchString(text); {
	case isID && err == nil && strings.Trim(text, "0123456789") == "" && at.Year() < lastYear:
		return Choice{host: host, id: text, before: at}, nil
	case isID:
		return Choice{host: host, id: text}, nil
	case errors.Is(err, admin.ErrNoTime):
		return Choice{}, errors.New("want latest, an ID as restic snapshots prints it, a time such as 2030-01-31T12:00:00Z, or an age such as 2d")
	}
	return Choice{host: host, before: at}, err
}

// arguments make restic choose the same backup. They are nil if it cannot.
func (c Choice) arguments() []string {
	switch {
	case !c.before.IsZero():
		return nil
	case c.id != "":
		return []string{c.id}
	case c.host != "":
		return []string{latest, "--host=" + c.host}
	}
	return nil // restic's latest of all hosts may be unverified
}

func (c Choice) find(ctx context.Context, client restic.Client) (restic.Backup, error) {
	all, err := client.Backups(ctx, c.host)
	if err != nil {
		return restic.Backup{}, err
	}
	var ofHost string
	if c.host != "" {
		ofHost = " of the host " + c.host
	}
	hasID := func(b restic.Backup) bool { return c.id != "" && strings.HasPrefix(b.ID, c.id) }
	if c.id != "" && c.before.IsZero() || slices.ContainsFunc(all, hasID) {
		all = slices.DeleteFunc(all, func(b restic.Backup) bool { return !hasID(b) })
		if len(all) != 1 {
			return restic.Backup{}, fmt.Errorf("%d backups%s have the ID %s; restic snapshots lists them", len(all), ofHost, c.id)
		}
		return all[0], nil
	}
	all = slices.DeleteFunc(all, restic.Backup.Unverified)
	var hosts []string
	for _, b := range all {
		hosts = append(hosts, b.Host)
	}
	switch hosts = slices.Compact(slices.Sorted(slices.Values(hosts))); {
	case len(hosts) == 0:
		return restic.Backup{}, fmt.Errorf("the repository has no backup%s", ofHost)
	case len(hosts) > 1:
		return restic.Backup{}, fmt.Errorf("the repository has backups of the hosts %s; choose one with --host", strings.Join(hosts, ", "))
	}
	for _, b := range slices.Backward(all) {
		if c.before.IsZero() || !b.Time.After(c.before) {
			return b, nil
		}
	}
	return restic.Backup{}, fmt.Errorf("no backup is from before %s; the oldest is from %s",
		c.before.UTC().Format(time.RFC3339), all[0].Time.UTC().Format(time.RFC3339))
}
