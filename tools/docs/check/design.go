package main

import (
	"path"
	"regexp"
	"strings"

	"github.com/kaas-rs/kaas/tools/inventory"
)

var (
	codeBlock  = regexp.MustCompile("(?s)```.*?```")
	designName = regexp.MustCompile("`([A-Za-z_0-9/.]+)`")
	// notLibrary matches the folders whose identifiers a DESIGN.md cannot name.
	notLibrary = regexp.MustCompile(`(^|/)(tools|rigs|tests|testdata|examples)/`)
)

// checkDesigns requires each file, folder and identifier in the inline code of a module's DESIGN.md
// to exist. Identifiers of the module's root package stand alone (Partition.Append), and others
// follow their package's name (batch.Next).
func (c *checker) checkDesigns() {
	declared := c.declarations()
	for file := range c.pages {
		if path.Base(file) != "DESIGN.md" {
			continue
		}
		// Blank lines take the place of code blocks, so that line numbers stay.
		text := codeBlock.ReplaceAllStringFunc(c.files[file], func(block string) string {
			return strings.Repeat("\n", strings.Count(block, "\n"))
		})
		for i, line := range strings.Split(text, "\n") {
			for _, match := range designName.FindAllStringSubmatch(line, -1) {
				if !c.existsIn(path.Dir(file), match[1], declared) {
					c.reportf(place{file, i + 1}, "%s does not exist", match[1])
				}
			}
		}
	}
}

// declarations has each identifier as "package.Name" and as "folder Name".
func (c *checker) declarations() set {
	declared := set{}
	for file, text := range c.files {
		if path.Ext(file) != ".go" || notLibrary.MatchString(file) {
			continue
		}
		pkg, names, _ := inventory.Declarations(file, []byte(text)) // the compiler reports syntax errors
		for _, name := range names {
			declared[strings.TrimSuffix(pkg, "_test")+"."+name] = true
			declared[path.Dir(file)+" "+name] = true
		}
	}
	return declared
}

func (c *checker) existsIn(module, name string, declared set) bool {
	switch {
	case strings.HasPrefix(name, "/"), strings.HasPrefix(name, "."): // an HTTP path, or a file's extension
		return true
	case strings.ContainsRune(name, '/'), strings.HasSuffix(name, ".go"):
		return c.paths[path.Join(module, name)]
	case !strings.ContainsRune(name, '.') && strings.ToLower(name) == name: // prose
		return true
	}
	return declared[name] || declared[module+" "+name]
}
