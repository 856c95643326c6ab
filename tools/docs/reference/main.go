// Command reference writes the generated pages of docs/reference for the repository in the current
// directory. With -check it changes nothing, and fails if a page is stale. In both modes it fails if
// an item has no description.
package main

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

func main() {
	check := flag.Bool("check", false, "fail if a page is stale, instead of writing it")
	flag.Parse()
	if err := run(context.Background(), *check); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(ctx context.Context, check bool) error {
	root, err := os.Getwd()
	if err != nil {
		return err
	}
	scratch, err := os.MkdirTemp("", "kaas-reference")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	f, err := probe(ctx, root, scratch)
	if err != nil {
		return err
	}
	logTool, err := describeLogTool(ctx, root, scratch)
	if err != nil {
		return err
	}
	tree := os.DirFS(root)
	var errs []error
	for _, generated := range []struct {
		introduction, file string
		write              func(*page)
	}{
		{"settings", "docs/reference/settings.md", func(p *page) { writeSettings(p, f) }},
		{"apis", "docs/reference/apis.md", func(p *page) { writeAPIs(p, f.APIs) }},
		{"requests", "docs/reference/" + requestsPage, func(p *page) { writeRequests(p, f.APIs) }},
		{"commands", "docs/reference/commands.md", func(p *page) { writeCommands(p, f.Command, logTool) }},
		{"chart", "docs/reference/chart.md", writeChart},
		{"crds", "docs/reference/crds.md", func(p *page) { writeCRDs(p, f.TopicKeys...) }},
		{"metrics", "docs/reference/metrics.md", func(p *page) { writeHealthPort(p, f.Metrics) }},
	} {
		p := newPage(tree, generated.introduction)
		generated.write(p)
		errs = append(errs, p.save(filepath.FromSlash(generated.file), check))
	}
	return errors.Join(errs...)
}

// save writes a page, or compares it with the file. It does neither if the page has errors.
func (p *page) save(file string, check bool) error {
	if len(p.errs) > 0 {
		return errors.Join(p.errs...)
	}
	want := append(bytes.TrimRight(p.Bytes(), "\n"), '\n')
	got, err := os.ReadFile(file)
	switch {
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return err
	case bytes.Equal(bytes.ReplaceAll(got, []byte("\r\n"), []byte("\n")), want):
		return nil
	case check:
		return fmt.Errorf("%s is stale, run make reference", file)
	default:
		return os.WriteFile(file, want, 0o644)
	}
}
