package main

import (
	"archive/zip"
	"fmt"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/tools/go/gcexportdata"
)

// movedType is a struct type that has moved to another package under its name, with all of its
// fields and methods, and has left an alias behind. Programs compile as before, but apidiff does not
// follow aliases across packages and reports each use.
type movedType struct{ name, from, to string }

// findMovedTypes compares two export files of a module.
func findMovedTypes(released, current string) ([]movedType, error) {
	before, err := readExport(released)
	if err != nil {
		return nil, err
	}
	after, err := readExport(current)
	if err != nil {
		return nil, err
	}
	var moved []movedType
	for path, pkg := range before {
		if after[path] == nil {
			continue
		}
		for _, name := range pkg.Scope().Names() {
			old, wasType := pkg.Scope().Lookup(name).(*types.TypeName)
			alias, isType := after[path].Scope().Lookup(name).(*types.TypeName)
			if !wasType || !isType || old.IsAlias() || !alias.IsAlias() {
				continue
			}
			if target, is := types.Unalias(alias.Type()).(*types.Named); is && target.Obj().Name() == name && keepsMembers(old.Type(), target) {
				moved = append(moved, movedType{name, path, target.Obj().Pkg().Path()})
			}
		}
	}
	return moved, nil
}

// readExport returns the packages in a file of apidiff -m -w, by path.
func readExport(file string) (map[string]*types.Package, error) {
	archive, err := zip.OpenReader(file)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", file, err)
	}
	defer archive.Close()
	packages := map[string]*types.Package{}
	for _, entry := range archive.File {
		path, isPackage := strings.CutSuffix(entry.Name, ".x")
		if !isPackage {
			continue
		}
		data, err := entry.Open()
		if err == nil {
			packages[path], err = gcexportdata.Read(data, token.NewFileSet(), map[string]*types.Package{}, path)
			_ = data.Close()
		}
		if err != nil {
			return nil, fmt.Errorf("read %s in %s: %w", path, file, err)
		}
	}
	return packages, nil
}

// keepsMembers reports whether both types are structs, and the second offers all that the first did.
func keepsMembers(old, current types.Type) bool {
	had, has := members(old), members(current)
	return had != nil && !slices.ContainsFunc(had, func(member string) bool { return !slices.Contains(has, member) })
}

// members describes what a struct type offers to other packages. It is nil for other types.
func members(t types.Type) []string {
	fields, is := t.Underlying().(*types.Struct)
	if !is {
		return nil
	}
	all := []string{"struct"}
	if types.Comparable(t) {
		all = append(all, "comparable")
	}
	for field := range fields.Fields() {
		if field.Exported() {
			all = append(all, fmt.Sprintln("field", field.Name(), field.Type(), field.Embedded()))
		}
	}
	for receiver, typ := range map[string]types.Type{"value": t, "pointer": types.NewPointer(t)} {
		for method := range types.NewMethodSet(typ).Methods() {
			if method.Obj().Exported() {
				all = append(all, fmt.Sprintln(receiver, method.Obj().Name(), method.Obj().Type()))
			}
		}
	}
	return all
}

var typeChange = regexp.MustCompile(`: changed from (.+) to (.+)$`)

// isOnlyMoved reports whether a change that apidiff reports differs in nothing but the packages of
// moved types.
func isOnlyMoved(change string, moved []movedType) bool {
	sides := typeChange.FindStringSubmatch(change)
	if sides == nil {
		return false
	}
	old, current, concerned := sides[1], sides[2], false
	for _, m := range moved {
		name := regexp.MustCompile(`((` + regexp.QuoteMeta(m.from) + `|` + regexp.QuoteMeta(m.to) + `)\.|\b)` + m.name + `\b`)
		concerned = concerned || name.MatchString(old)
		old, current = name.ReplaceAllString(old, m.name), name.ReplaceAllString(current, m.name)
	}
	return concerned && old == current
}
