package storagecheck

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/printable"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	verdictSafe       = "safe"
	verdictUnsafe     = "unsafe"
	verdictIncomplete = "incomplete"

	safeText   = "This volume fences: a leader that was replaced notices it before it acknowledges anything."
	unsafeText = "Do not keep logs on this volume: acknowledged records could be lost on it."

	delegationsText = "With Linux 6.19 or later, NFS directory delegations can hide that a leader was replaced. " +
		"Boot every node with nfsv4.directory_delegations=N, or set the sysctl fs.leases-enable=0 on a server " +
		"with Linux 7.0.10 or later, and repeat the check (docs/operate/nfs.md#directory-delegations)."
)

// step is the result of one part of the check.
type step struct {
	Name    string     `json:"name"`
	OK      bool       `json:"ok"`
	Warning bool       `json:"warning,omitempty"` // a feature is missing, which does not make the volume unsafe
	Millis  float64    `json:"ms"`
	Detail  string     `json:"detail,omitempty"`
	Calls   []callTime `json:"calls,omitempty"`
}

// callTime is what one kind of file call took within a step.
type callTime struct {
	Call    string  `json:"call"`
	Count   int     `json:"count"`
	Millis  float64 `json:"ms"` // all of them together
	Longest float64 `json:"longestMs"`
}

// report collects steps, and prints each at once unless JSON is wanted.
type report struct {
	Volume      string   `json:"volume"`
	Type        string   `json:"type"`
	Options     string   `json:"options"`
	ClaimCheck  string   `json:"claimCheck"`
	Holder      string   `json:"holder"`
	Taker       string   `json:"taker"`
	OneClient   bool     `json:"oneClient"` // both sides shared their caches
	Verdict     string   `json:"verdict"`
	Fences      bool     `json:"fences"`           // the verdict is safe
	Unsafe      []string `json:"unsafe,omitempty"` // known reasons why the mounts are unsafe
	Advice      []string `json:"advice,omitempty"`
	Links       LinkCost `json:"links,omitempty"`
	SyncMillis  float64  `json:"syncMs"` // means
	CheckMillis float64  `json:"checkMs"`
	Steps       []*step  `json:"steps"`
	Speed       *speed   `json:"speed,omitempty"`

	json bool
	out  io.Writer
}

func newReport(asJSON bool, out io.Writer) *report { return &report{json: asJSON, out: out} }

func (r *report) begin(taker side, holder sideInfo) {
	d := taker.info.Description
	r.Volume, r.Type, r.Options, r.ClaimCheck = taker.describeVolume(), d.Mount.Type, d.Mount.Options, d.Check.String()
	r.Holder, r.Taker = holder.Process+", "+roleHolder, taker.info.Process+", "+roleTaker
	r.OneClient = holder.Client == taker.info.Client && holder.Client != ""
	for _, info := range []sideInfo{taker.info, holder} {
		if reason := info.Description.Unsafe(); reason != "" {
			r.Unsafe = slices.Compact(append(r.Unsafe, reason))
		}
		r.advise(advise(info.Description.Mount)...)
	}
	if r.OneClient && !d.Mount.Local() {
		r.advise("Both sides used one client of this file system, which hides stale caches. " +
			"Before you run several brokers, repeat the check on two machines with --role and --peer.")
	}
	if !r.json {
		fmt.Fprintf(r.out, "volume       %s\noptions      %s\nclaim check  %s\nholder       %s\ntaker        %s\n\n",
			printable.Text(r.Volume), printable.Text(r.Options), r.ClaimCheck, printable.Text(holder.Process), printable.Text(taker.info.Process))
	}
}

func (r *report) advise(advice ...string) {
	for _, text := range advice {
		if !slices.Contains(r.Advice, text) {
			r.Advice = append(r.Advice, text)
		}
	}
}

func (r *report) add(s *step) {
	r.Steps = append(r.Steps, s)
	if r.json {
		return
	}
	verdict := "ok  "
	if !s.OK {
		verdict = "FAIL"
	} else if s.Warning {
		verdict = "warn"
	}
	fmt.Fprintf(r.out, "%s %9.1f ms  %s\n", verdict, s.Millis, s.Name)
	for line := range strings.Lines(s.Detail) { // joined errors have a line each
		fmt.Fprintf(r.out, "%20s%s\n", "", printable.Text(strings.TrimSuffix(line, "\n")))
	}
	for _, c := range s.Calls {
		fmt.Fprintf(r.out, "%20s%-16s %3d x  %8.1f ms, longest %.1f ms\n", "", c.Call, c.Count, c.Millis, c.Longest)
	}
}

// judge sets the verdict and returns it as the result of Run. stopped is why the steps ended
// early, or nil. Evidence against the volume outweighs it.
func (r *report) judge(stopped error) error {
	result := stopped
	if errors.Is(stopped, vfs.ErrStaleSize) { // of the files through which the two sides talk
		r.Unsafe = append(r.Unsafe, vfs.ErrStaleSize.Error())
	}
	switch {
	case len(r.Unsafe) > 0 || slices.ContainsFunc(r.Steps, func(s *step) bool { return !s.OK }):
		r.Verdict, r.Fences, result = verdictUnsafe, false, ErrUnsafe
		if r.Type == "nfs4" && slices.ContainsFunc(r.Steps, func(s *step) bool { return !s.OK }) {
			r.advise(delegationsText)
		}
		r.advise("docs/operate/file-systems.md lists the file systems and mount options that work.")
	case stopped != nil:
		r.Verdict = verdictIncomplete
	default:
		r.Verdict, r.Fences = verdictSafe, true
	}
	return result
}

func (r *report) finish() error {
	if r.json {
		encoder := json.NewEncoder(printable.JSON(r.out))
		encoder.SetIndent("", "  ")
		return encoder.Encode(r)
	}
	r.printSummary()
	return nil
}

func (r *report) printSummary() {
	fmt.Fprintln(r.out)
	if r.Speed != nil {
		r.Speed.print(r.out)
		fmt.Fprintln(r.out)
	}
	if r.SyncMillis+r.CheckMillis > 0 {
		fmt.Fprintf(r.out, "On average a sync takes %.2f ms and a claim check %.2f ms. Each commit makes both.\n", r.SyncMillis, r.CheckMillis)
	}
	for _, text := range r.Advice {
		fmt.Fprintln(r.out, "Note:", printable.Text(text))
	}
	for _, reason := range r.Unsafe {
		fmt.Fprintf(r.out, "Unsafe: %s.\n", printable.Text(reason))
	}
	switch r.Verdict {
	case verdictSafe:
		fmt.Fprintln(r.out, safeText)
	case verdictUnsafe:
		fmt.Fprintln(r.out, unsafeText)
	}
}

func printHolderVerdict(out io.Writer, result error) {
	switch {
	case result == nil:
		fmt.Fprintln(out, safeText)
	case errors.Is(result, ErrUnsafe):
		fmt.Fprintln(out, unsafeText, "The taker's report says why.")
	}
}

func millis(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }
