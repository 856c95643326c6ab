// Command check finds mistakes in the documentation of the repository in the current directory:
// broken links, also those that releases print; paths, commands and identifiers that do not exist;
// and task pages that are too long. It builds nothing, and takes the names of commands and settings
// from the generated reference.
package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
)

func main() {
	problems, err := run(context.Background())
	if err != nil {
		fmt.Fprintln(os.Stderr, "check:", err)
		os.Exit(2)
	}
	for _, problem := range problems {
		fmt.Fprintln(os.Stderr, problem)
	}
	if len(problems) > 0 {
		os.Exit(1)
	}
}

func run(ctx context.Context) ([]string, error) {
	out, err := exec.CommandContext(ctx, "git", "ls-files", "-z", "--cached", "--others", "--exclude-standard").Output()
	if err != nil {
		return nil, fmt.Errorf("list the files of the repository: %w", err)
	}
	released, err := releasedLinks(ctx)
	if err != nil {
		return nil, err
	}
	names := strings.FieldsFunc(string(out), func(r rune) bool { return r == 0 })
	return check(os.DirFS("."), names, released...)
}

// checker holds a repository and the problems found in it.
type checker struct {
	files    map[string]string // the text of each file; empty for binary files
	paths    map[string]bool   // files and their directories
	pages    map[string]*page
	product  product
	problems []string
}

// check returns the problems in the named files, sorted.
func check(tree fs.FS, names []string, released ...releasedLink) ([]string, error) {
	c := &checker{files: map[string]string{}, paths: map[string]bool{".": true}, pages: map[string]*page{}}
	if err := c.read(tree, names); err != nil {
		return nil, err
	}
	var err error
	if c.product, err = readProduct(tree, c.files); err != nil {
		return nil, err
	}
	for name, text := range c.files {
		if c.pages[name] == nil {
			c.checkMentions(name, text)
		}
	}
	for _, p := range c.pages {
		c.checkLinks(p)
		if strings.HasPrefix(p.name, "docs/") {
			c.checkIndentation(p)
			c.checkLength(p)
		}
		if path.Base(p.name) != "CHANGELOG.md" { // a changelog also names what is gone
			c.checkCitedPaths(p)
			c.checkExamples(p)
		}
	}
	c.checkDesigns()
	c.checkSummary()
	c.checkReleased(released)
	slices.Sort(c.problems)
	return slices.Compact(c.problems), nil
}

func (c *checker) read(tree fs.FS, names []string) error {
	for _, name := range names {
		if info, err := fs.Stat(tree, name); err == nil && !info.Mode().IsRegular() {
			continue
		}
		data, err := fs.ReadFile(tree, name)
		if errors.Is(err, fs.ErrNotExist) { // deleted, but still in git's index
			continue
		}
		if err != nil {
			return err
		}
		if slices.Contains(data, 0) {
			data = nil
		}
		text := strings.ReplaceAll(strings.TrimPrefix(string(data), "\ufeff"), "\r\n", "\n")
		c.files[name] = text
		for at := name; at != "."; at = path.Dir(at) {
			c.paths[at] = true
		}
		if path.Ext(name) == ".md" && !strings.HasPrefix(name, introductions) {
			c.pages[name] = parsePage(name, text)
		}
	}
	return nil
}

// place is a line of a file.
type place struct {
	file string
	line int
}

func (c *checker) reportf(at place, format string, args ...any) {
	c.problems = append(c.problems, fmt.Sprintf("%s:%d: ", at.file, at.line)+fmt.Sprintf(format, args...))
}
