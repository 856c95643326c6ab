package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/kaas-rs/kaas/kaas-auth/printable"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/logdirs"
)

// volumeResult is a volume as `kaas volumes` prints it. Its JSON is what programs read.
type volumeResult struct {
	Name       string            `json:"name"`
	Path       string            `json:"path"` // as the first broker has it
	Labels     map[string]string `json:"labels,omitempty"`
	Reserved   bool              `json:"reserved,omitempty"`
	Cordoned   bool              `json:"cordoned,omitempty"`
	Offline    string            `json:"away,omitempty"` // why it cannot be used
	TotalBytes int64             `json:"totalBytes"`     // -1: unknown
	FreeBytes  int64             `json:"freeBytes"`
	Partitions int               `json:"partitions"`
	Bytes      int64             `json:"bytes"` // of its partitions
	Moves      []moveResult      `json:"moves,omitempty"`
}

// moveResult is a partition that leaves the volume.
type moveResult struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	To        string `json:"to"`
	Copied    int64  `json:"copiedBytes"`
	Bytes     int64  `json:"bytes"`
}

func volumeResults(view *logdirs.View) []volumeResult {
	var all []volumeResult
	for i := range view.Volumes {
		v := &view.Volumes[i]
		row := volumeResult{
			Name: v.Name, Path: v.Path, Labels: v.Labels, Reserved: v.Reserved, Cordoned: v.Cordoned,
			TotalBytes: v.Total, FreeBytes: v.Free, Partitions: len(v.Partitions), Bytes: v.Size(),
		}
		if v.Offline != nil {
			row.Offline = v.Offline.Error()
		}
		for _, p := range v.Partitions {
			if p.Target != "" {
				row.Moves = append(row.Moves, moveResult{p.Topic, p.Index, p.Target, p.Copied, p.Size})
			}
		}
		all = append(all, row)
	}
	return all
}

// showPlan prints the moves that a dry run has found.
func showPlan(out io.Writer, format string, moves []moveResult) error {
	if format == formatJSON {
		return printJSON(out, map[string]any{"moves": moves, "dryRun": true})
	}
	var text page
	for _, m := range moves {
		text.linef("%s-%d would move to %s: %s", m.Topic, m.Partition, m.To, display.Bytes(m.Bytes))
	}
	text.linef("%s would move (dry run)", counted(len(moves), "partition"))
	_, err := io.WriteString(out, text.text.String())
	return err
}

// shownMoves bounds the list of what moves, for people.
const shownMoves = 10

func showVolumes(out io.Writer, format string, view *logdirs.View, cluster *adminapi.VolumeSpace) error {
	volumes := volumeResults(view)
	if format == formatJSON {
		return printJSON(out, struct {
			Volumes []volumeResult        `json:"volumes"`
			Silent  []int32               `json:"silentBrokers,omitempty"`
			Cluster *adminapi.VolumeSpace `json:"clusterVolume,omitempty"`
		}{volumes, view.Silent, cluster})
	}
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "VOLUME\tPARTITIONS\tSIZE\tFREE\tTOTAL\tPATH\t")
	for i := range volumes {
		v := &volumes[i]
		fmt.Fprintf(table, "%s\t%d\t%s\t%s\t%s\t%s\t%s\n", printable.Text(v.Name), v.Partitions, display.Bytes(v.Bytes), known(v.FreeBytes), known(v.TotalBytes),
			printable.Text(v.Path), printable.Text(v.remarks()))
	}
	if cluster != nil {
		fmt.Fprintf(table, "%s\t0\t%s\t%s\t%s\t%s\ttakes no topics\n", printable.Text(cluster.Name), known(0), known(cluster.FreeBytes), known(cluster.TotalBytes),
			printable.Text(cluster.Path))
	}
	if err := table.Flush(); err != nil {
		return err
	}
	for i := range volumes {
		volumes[i].describeMoves(printable.Lines(&text))
	}
	if len(view.Silent) > 0 {
		fmt.Fprintf(&text, "Brokers that did not answer, and whose partitions are missing here: %v\n", view.Silent)
	}
	_, err := io.WriteString(out, trimLines(text.String()))
	return err
}

func known(bytes int64) string {
	if bytes < 0 {
		return "?"
	}
	return display.Bytes(bytes)
}

// remarks are what is special about a volume.
func (v *volumeResult) remarks() string {
	var words []string
	for name, value := range v.Labels {
		words = append(words, name+"="+value)
	}
	slices.Sort(words)
	if v.Reserved {
		words = append(words, "reserved")
	}
	if v.Cordoned {
		words = append(words, "cordoned")
	}
	if v.Offline != "" {
		words = append(words, "cannot be used now")
	}
	return strings.Join(words, ", ")
}

func (v *volumeResult) describeMoves(text io.Writer) {
	for i, m := range v.Moves {
		if i == shownMoves {
			fmt.Fprintf(text, "and %d more from %s\n", len(v.Moves)-i, v.Name)
			return
		}
		fmt.Fprintf(text, "%s-%d moves from %s to %s: %s of %s copied\n", m.Topic, m.Partition, v.Name, m.To, display.Bytes(m.Copied), display.Bytes(m.Bytes))
	}
}
