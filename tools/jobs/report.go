package main

import (
	"context"
	"fmt"
	"path/filepath"
	"text/tabwriter"
	"time"
)

// jobLimit is how long a job may take on two cores. A longer one should be split.
const jobLimit = 30 * time.Minute

// report prints the table, and returns errNotPassed unless each task has passed on this code.
func (r runner) report(ctx context.Context, tasks []task) error {
	w := tabwriter.NewWriter(r.out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "\njob\tcommit\tresult\tduration\t")
	var passed, failed, impossible, due int
	var left time.Duration
	for _, t := range tasks {
		h, err := r.results.history(t)
		if err != nil {
			return err
		}
		if h.current != nil {
			if h.current.Passed {
				passed++
			} else {
				failed++
			}
			fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\n", t.name, h.current.Commit, h.current.verdict(), short(h.current.duration()), h.current.note())
			continue
		}
		if reason := obstacle(ctx, r.root, t.needs); reason != "" {
			impossible++
			fmt.Fprintf(w, "%s\t-\tcannot run\t-\t%s\n", t.name, reason)
			continue
		}
		due++
		left += h.expected(t)
		earlier := ""
		if h.last != nil {
			earlier = fmt.Sprintf("%s on %s", h.last.verdict(), h.last.Commit)
		}
		fmt.Fprintf(w, "%s\t-\tnot run\t~%s\t%s\n", t.name, short(h.expected(t)), earlier)
	}
	if err := w.Flush(); err != nil {
		return err
	}
	fmt.Fprintf(r.out, "\n%s: %d passed, %d failed, %d cannot run here, %d not run (about %s). The logs are in %s\n",
		r.code.commit, passed, failed, impossible, due, short(left), r.results.dir)
	if passed < len(tasks) {
		return errNotPassed
	}
	return nil
}

func (r result) verdict() string {
	if r.Passed {
		return "passed"
	}
	return "FAILED"
}

func (r result) note() string {
	switch {
	case !r.Passed:
		return filepath.Join(r.dir, logFile)
	case r.duration() > jobLimit:
		return "over the limit of " + short(jobLimit)
	}
	return ""
}

// short rounds a duration to seconds below one minute, and otherwise to minutes.
func short(d time.Duration) string {
	if d < time.Minute {
		return fmt.Sprintf("%.0f s", d.Seconds())
	}
	return fmt.Sprintf("%.0f min", d.Minutes())
}
