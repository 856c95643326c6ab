// Command api fails when the working tree has lost something that a released commit offered. It
// compares Go APIs with apidiff, and all other names with the lists in the folder api.
// scripts/check-api.sh builds and runs it; README.md explains it.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
)

// guard checks one repository.
type guard struct {
	root    string // of the working tree
	apidiff string // path of the program
	cache   string // keeps the export data of released commits
	scratch string // removed at the end of the run
	out     io.Writer
}

func main() {
	g := guard{out: os.Stdout}
	flag.StringVar(&g.root, "root", ".", "root of the repository")
	flag.StringVar(&g.apidiff, "apidiff", "apidiff", "path of apidiff")
	flag.StringVar(&g.cache, "cache", "", "absolute path for the export data of releases (default .cache/api)")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	problems, err := g.run(ctx, flag.Arg(0))
	stop()
	for _, problem := range problems {
		fmt.Fprintln(os.Stderr, problem)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "check-api:", err)
		os.Exit(2)
	}
	if len(problems) > 0 {
		fmt.Fprintln(os.Stderr, "check-api: failed; api/README.md says what to do")
		os.Exit(1)
	}
}

// run returns the incompatibilities. An error means that the check could not be completed.
func (g guard) run(ctx context.Context, command string) (problems []string, err error) {
	if g.root, err = filepath.Abs(g.root); err != nil {
		return nil, err
	}
	releases, err := readReleases(ctx, g.root)
	if err != nil {
		return nil, err
	}
	g.cache = cmp.Or(g.cache, filepath.Join(g.root, ".cache", "api"))
	if g.scratch, err = os.MkdirTemp("", "check-api"); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(g.scratch)) }()

	switch command {
	case "go":
		return g.checkGo(ctx, releases)
	case "names":
		return g.checkNames(ctx, releases)
	case "update":
		if problems, err = g.updateNames(ctx, releases); err != nil {
			return nil, err
		}
		return problems, g.printAdditions(ctx, releases[len(releases)-1])
	case "":
		ofGo, goErr := g.checkGo(ctx, releases)
		ofNames, namesErr := g.checkNames(ctx, releases)
		return append(ofGo, ofNames...), errors.Join(goErr, namesErr)
	default:
		return nil, fmt.Errorf("unknown command %q: want go, names, update or none", command)
	}
}
