package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"github.com/kaas-rs/kaas/tools/inventory"
)

// fieldWalker adds the fields of one schema, and the values of its enumerations.
type fieldWalker struct {
	root   *inventory.Schema
	prefix string
	found  names
}

func (w fieldWalker) walk(s *inventory.Schema, path string) error {
	s, err := w.root.Resolve(s)
	if s == nil || s.Boolean != nil {
		return err
	}
	if path != "" {
		w.found.add(w.prefix, path)
	}
	for _, value := range s.Enum {
		if value != nil {
			w.found.add(w.prefix, fmt.Sprint(path, "=", value))
		}
	}
	errs := []error{w.walk(s.Items, path+"[]"), w.walk(s.Values, path+".*")}
	for name, property := range s.Properties {
		errs = append(errs, w.walk(property, path+"."+name))
	}
	for _, alternative := range slices.Concat(s.AnyOf, s.OneOf, s.AllOf) {
		errs = append(errs, w.walk(&alternative, path))
	}
	return errors.Join(errs...)
}

// readChart adds the values that the chart's schema accepts.
func readChart(tree string, found names) error {
	values, err := inventory.ReadChart(os.DirFS(tree))
	if errors.Is(err, fs.ErrNotExist) {
		return nil // a release without a chart
	}
	if err != nil {
		return err
	}
	return fieldWalker{values, "chart", found}.walk(values, "")
}

// readCRDs adds the fields of each served version of each custom resource.
func readCRDs(tree string, found names) error {
	resources, err := inventory.ReadCRDs(os.DirFS(tree))
	for _, r := range resources {
		if r.Served {
			prefix := fmt.Sprintf("crd %s/%s %s", r.Group, r.Version, r.Kind)
			err = errors.Join(err, fieldWalker{r.Schema, prefix, found}.walk(r.Schema, ""))
		}
	}
	return err
}
