package manifest

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Input is the path that stands for standard input.
const Input = "-"

// Load reads files, folders (their files *.yaml, *.yml and *.json, without folders below them) and
// standard input. Each topic and user may be there once, and nothing at all is a problem.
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
	if len(objects.Topics)+len(objects.Users) == 0 && len(problems) == 0 {
		problems = append(problems, Problem{Place: Place{File: paths[0]}, Message: "there is no manifest; the first line of one is apiVersion: " + APIVersion})
	}
	return objects, append(problems, objects.repeated()...)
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

// repeated are the topics and users of which an earlier manifest speaks.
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
	return problems
}
