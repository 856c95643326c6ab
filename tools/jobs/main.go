// Jobs runs the jobs of the nightly tier that have no result for the current code, and prints the
// table of results. `make nightly` calls it at the root of the repository; see README.md.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"math"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"
)

var errNotPassed = errors.New("not all of these jobs have passed on this code")

func main() {
	interrupts := []os.Signal{syscall.SIGINT, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) { // a handler would undo nohup
		interrupts = append(interrupts, syscall.SIGHUP)
	}
	ctx, stop := signal.NotifyContext(context.Background(), interrupts...)
	err := run(ctx, ".", table(), os.Args[1:], os.Stdout)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "jobs:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, root string, jobs []job, args []string, out io.Writer) error {
	flags := flag.NewFlagSet("jobs [FLAG...] [NAME or PATTERN...]", flag.ContinueOnError)
	within := flags.Duration("within", math.MaxInt64, "start no job that is expected to end after this time, such as 90m")
	folder := flags.String("results", "", "the folder of results and logs (default: nightly in the clone's .git)")
	list := flags.Bool("list", false, "only print the names")
	dryRun := flags.Bool("dry-run", false, "only print the commands")
	if err := flags.Parse(args); err != nil {
		return err
	}
	code, err := readSource(ctx, root)
	if err != nil {
		return err
	}
	tasks, err := plan(jobs, code)
	if err != nil {
		return err
	}
	if tasks, err = choose(tasks, flags.Args()); err != nil {
		return err
	}
	if *list || *dryRun {
		for _, t := range tasks {
			fmt.Fprintln(out, t.name)
			if *dryRun {
				fmt.Fprintf(out, "%s\n\n", t.script)
			}
		}
		return nil
	}
	results, err := openStore(ctx, root, *folder)
	if err != nil {
		return err
	}
	r := runner{root: root, code: code, results: results, out: out, began: time.Now(), within: *within}
	err = r.runAll(ctx, tasks)
	return errors.Join(err, r.report(context.WithoutCancel(ctx), tasks))
}

// choose returns the tasks that the words name or match as patterns, or without words all.
func choose(tasks []task, words []string) ([]task, error) {
	if len(words) == 0 {
		return tasks, nil
	}
	var chosen []task
	used := map[string]bool{}
	for _, t := range tasks {
		wanted := false
		for _, word := range words {
			if matches, _ := filepath.Match(word, t.name); matches {
				wanted = true
				used[word] = true
				t.named = t.named || word == t.name
			}
		}
		if wanted {
			chosen = append(chosen, t)
		}
	}
	for _, word := range words {
		if !used[word] {
			return nil, fmt.Errorf("no job matches %q; make nightly WITHIN=0 lists them", word)
		}
	}
	return chosen, nil
}
