package manifest

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-auth/userfile"
)

// Input is the path that stands for standard input.
const Input = "-"

// Load reads files, folders (their files *.yaml, *.yml and *.json, without folders below them) and
// standard input. Each topic, user and subject of settings may be there once, and nothing at all is a problem.
func Load(paths []string, input io.Reader) (Objects, []Problem) {
	var objects Objects
	var problems []Problem
	for _, path := range paths {
		files, folders, err := filesOf(path)
		if err != nil {
			problems = append(problems, Problem{Place: Place{File: path}, Message: err.Error()})
			continue
		}
		for _, folder := range folders {
			objects.Skipped = append(objects.Skipped, "the folder "+folder+" is not read; name it with another -f")
		}
		for _, file := range files {
			found, wrong := load(file, input)
			objects.add(found)
			problems = append(problems, wrong...)
		}
	}
	if len(objects.Topics)+len(objects.Users)+len(objects.Settings) == 0 && len(problems) == 0 && !objects.listed {
		problems = append(problems, Problem{Place: Place{File: paths[0]}, Message: "there is no manifest; the first line of one is apiVersion: " + APIVersion})
	}
	return objects, append(problems, objects.repeated()...)
}

// LoadWithin is Load that ends with its context, also while a read blocks.
func LoadWithin(ctx context.Context, paths []string, input io.Reader) (Objects, []Problem, error) {
	type loaded struct {
		objects  Objects
		problems []Problem
	}
	read, err := userfile.Await(ctx, func() (l loaded, _ error) {
		l.objects, l.problems = Load(paths, input)
		return l, nil
	})
	if err != nil {
		return Objects{}, nil, fmt.Errorf("read manifests: %w", err)
	}
	return read.objects, read.problems, nil
}

// filesOf is a path itself, or the manifests in the folder that it names. It also returns the folders
// in that one, except for hidden ones such as .git.
func filesOf(path string) (files, folders []string, _ error) {
	if path == Input {
		return []string{path}, nil, nil
	}
	info, err := os.Stat(path)
	if err != nil {
		return nil, nil, fmt.Errorf("read manifests: %w", err)
	}
	if !info.IsDir() {
		return []string{path}, nil, nil
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return nil, nil, fmt.Errorf("read manifests: %w", err)
	}
	for _, entry := range entries {
		switch name := entry.Name(); {
		case entry.IsDir() && !strings.HasPrefix(name, "."):
			folders = append(folders, filepath.Join(path, name))
		case !entry.IsDir() && slices.Contains([]string{".yaml", ".yml", ".json"}, strings.ToLower(filepath.Ext(name))):
			files = append(files, filepath.Join(path, name))
		}
	}
	if len(files) == 0 {
		return nil, nil, fmt.Errorf("there is no *.yaml, *.yml or *.json in this folder")
	}
	return files, folders, nil
}

func load(path string, input io.Reader) (Objects, []Problem) {
	if path == Input {
		return Read("standard input", input)
	}
	file, err := os.Open(path)
	if err != nil {
		return Objects{}, []Problem{{Place: Place{File: path}, Message: fmt.Sprintf("open manifest: %v", err)}}
	}
	defer file.Close()
	return Read(path, file)
}

// repeated are the objects of which another manifest speaks.
func (o *Objects) repeated() []Problem {
	var problems []Problem
	first := make(map[string]Place)
	check := func(place Place, field, name string) {
		other, twice := first[name]
		if twice {
			problems = append(problems, Problem{Place: place, Field: field, Message: fmt.Sprintf("%s stands in %s, too; keep one of them", name, other)})
			return
		}
		first[name] = place
	}
	for _, t := range o.Topics {
		if t.Name != "" { // that is a problem already
			check(t.Place, "metadata.name", "topic "+t.Name)
		}
	}
	for _, u := range o.Users {
		if u.Principal != "" {
			check(u.Place, "metadata.name", u.Principal)
		}
	}
	for _, u := range o.Users {
		if len(u.Quotas) > 0 {
			first[u.QuotaSubject().String()] = u.Place
		}
	}
	for _, s := range o.Settings {
		if s.Subject != (Subject{}) {
			check(s.Place, "metadata.annotations", s.Subject.String())
		}
	}
	return problems
}
