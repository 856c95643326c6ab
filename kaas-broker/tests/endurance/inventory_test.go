package endurance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// inventory counts all that a cluster keeps, by kind.
type inventory map[string]int

// fixedLimits are for the kinds that a cluster creates on first use, and of which it keeps a fixed
// number however long it runs.
var fixedLimits = []struct {
	kind  string // a regular expression
	limit int
}{
	{`file data/__cluster/(epoch_floor|incarnations|producer_ids)/#`, 5},
	{`file data/__cluster/epoch_floor/#.used`, 1},
	{`file (data/__cluster/remote_owner|remote/#/__cluster)/#-#`, 5},
	{`file (data/__cluster/remote_owner|remote/#|remote/#/__cluster|remote/~store-#)`, 1},
	{`file (data|bulk|data/__cluster)/(.kaas-snapshots|.kaas-trials|__cluster.journal)`, 1},
	{`file (data|bulk)/.kaas-latency.#`, brokers},
	{`file .*/__cluster.journal/(origin.#|LIVE.#.lengths|LIVE.#/(open|#.journal))`, brokers},
	{`file .*/__cluster.journal/LIVE.#`, 2 * brokers}, // a journal and its witness
	// The indexes of the one segment that each partition has at the start.
	{`file (data/ledger|bulk/input)/#/#/#.#.(time|txn)?index`, partitions},
	// Each of 16 coordinator partitions is trimmed when it has more than 8 leader epochs.
	{`file data/__cluster/__coordinator/#/#.#.(log|index|timeindex)`, 16 * 10},
}

// above lists the kinds of which there are more than at the start.
func (now inventory) above(start inventory) (leaks []string) {
	for kind, count := range now {
		limit := start[kind]
		for _, fixed := range fixedLimits {
			if count > limit && regexp.MustCompile("^"+fixed.kind+"$").MatchString(kind) {
				limit = fixed.limit
			}
		}
		if count > limit {
			leaks = append(leaks, fmt.Sprintf("%s: %d, want at most %d", kind, count, limit))
		}
	}
	slices.Sort(leaks)
	return leaks
}

func (s *site) inventory() inventory {
	now := inventory{}
	disk, err := vfs.OS(s.roots["data"])
	must.Succeed(s.t, err)
	defer disk.Close()
	dir, err := disk.OpenDir("__cluster")
	must.Succeed(s.t, err)
	defer dir.Close()
	a, err := assignment.Read(dir)
	must.Succeed(s.t, err)
	p, err := policy.Read(dir)
	must.Succeed(s.t, err)

	now["stored topics"], now["stored brokers"] = len(a.Topics()), len(a.Brokers)
	now["users"], now["ACLs"], now["quotas"], now["mirrors"] = len(p.Users), len(p.Rules), len(p.Quotas), len(p.Mirrors)
	now["broker settings"], now["group settings"] = len(p.Settings), len(p.Groups)
	for name, root := range s.roots {
		must.Succeed(s.t, now.addFiles(name, root, a.Brokers))
	}
	for _, node := range s.live {
		now.addSeries(s.cluster.Brokers[node-1].Metrics(s.t))
	}
	s.runJob("inventory", 0, func(j *job) { j.admin("list", nil, now.addClients) })
	return now
}

var (
	// varying matches the ids, epochs, offsets and counters in a path.
	varying = regexp.MustCompile(`[0-9a-f-]{36}|\b[A-Z2-7]{8,}\b|\b[0-9a-f]{8,}\b|\d+|reached$|alone$`)
	// clusterID is the first element of a remote object's key.
	clusterID = regexp.MustCompile(`^remote/[\w-]{22}`)
)

func (now inventory) addFiles(name, root string, registered []assignment.Broker) error {
	return fs.WalkDir(os.DirFS(root), ".", func(file string, _ fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) { // the brokers are running
			return nil
		}
		file = clusterID.ReplaceAllString(path.Join(name, file), "remote/#")
		for _, b := range registered {
			file = strings.Replace(file, fmt.Sprintf(".journal/%d-%d.", b.ID, b.Incarnation), ".journal/LIVE.", 1)
		}
		now["file "+varying.ReplaceAllString(file, "#")]++
		return err
	})
}

var (
	label = regexp.MustCompile(`(\w+)="((?:[^"\\]|\\.)*)"`)
	// enumerations are the labels whose values come from the broker's code or configuration.
	enumerations = strings.Fields("api error kind le listener name operation outcome path quantile reason request result severity site state type version")
)

// addSeries lists the values of labels. A counter's series appears with its first event, so the
// number of series can grow without bound only through new values.
func (now inventory) addSeries(metrics string) {
	for line := range strings.Lines(metrics) {
		if strings.HasPrefix(line, "target_info{") { // its labels name the broker itself
			now["series target_info"]++
			continue
		}
		for _, match := range label.FindAllStringSubmatch(line, -1) {
			if !slices.Contains(enumerations, match[1]) {
				now["series with "+match[0]] = 1
			}
		}
	}
}

func (now inventory) addClients(ctx context.Context, admin *kadm.Client) error {
	groups, groupsErr := admin.ListGroups(ctx)
	transactions, transactionsErr := admin.ListTransactions(ctx, nil, nil)
	producers, producersErr := admin.DescribeProducers(ctx, nil)
	now["groups"], now["transactional ids"], now["producers"] = len(groups), len(transactions), len(producers.SortedProducers())
	return cmp.Or(groupsErr, transactionsErr, producersErr)
}
