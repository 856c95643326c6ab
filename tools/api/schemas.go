package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// schema is the part of a JSON Schema that names fields. YAML reads JSON as well.
type schema struct {
	Ref                  string `yaml:"$ref"`
	Properties           map[string]*schema
	Items                *schema
	AdditionalProperties *schema  `yaml:"additionalProperties"`
	AnyOf                []schema `yaml:"anyOf"`
	OneOf                []schema `yaml:"oneOf"`
	AllOf                []schema `yaml:"allOf"`
	Definitions          map[string]*schema
	Enum                 []string

	// boolean is a schema that is only true or false. The chart's templates refuse such a value.
	boolean bool
}

// UnmarshalYAML also reads the schemas true and false.
func (s *schema) UnmarshalYAML(node *yaml.Node) error {
	if s.boolean = node.Kind == yaml.ScalarNode; s.boolean {
		return nil
	}
	type plain schema
	return node.Decode((*plain)(s))
}

// resolve follows a reference such as #/properties/image.
func (s *schema) resolve(ref string) (*schema, error) {
	for steps := strings.Split(ref, "/")[1:]; len(steps) > 0 && s != nil; {
		switch {
		case steps[0] == "items":
			s, steps = s.Items, steps[1:]
		case steps[0] == "properties" && len(steps) > 1:
			s, steps = s.Properties[steps[1]], steps[2:]
		case steps[0] == "definitions" && len(steps) > 1:
			s, steps = s.Definitions[steps[1]], steps[2:]
		default:
			s = nil
		}
	}
	if s == nil {
		return nil, fmt.Errorf("cannot follow $ref %q", ref)
	}
	return s, nil
}

// fieldWalker adds the fields of one schema, and the values of its enumerations.
type fieldWalker struct {
	root   *schema
	prefix string
	found  names
}

func (w fieldWalker) walk(s *schema, path string) (err error) {
	if s == nil || s.boolean {
		return nil
	}
	if s.Ref != "" {
		if s, err = w.root.resolve(s.Ref); err != nil {
			return err
		}
		return w.walk(s, path)
	}
	if path != "" {
		w.found.add(w.prefix, path)
	}
	for _, value := range s.Enum {
		w.found.add(w.prefix, path+"="+value)
	}
	errs := []error{w.walk(s.Items, path+"[]"), w.walk(s.AdditionalProperties, path+".*")}
	for name, property := range s.Properties {
		errs = append(errs, w.walk(property, path+"."+name))
	}
	for _, alternative := range slices.Concat(s.AnyOf, s.OneOf, s.AllOf) {
		errs = append(errs, w.walk(&alternative, path))
	}
	return errors.Join(errs...)
}

func readYAML(file string, into any) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	if err := yaml.Unmarshal(text, into); err != nil {
		return fmt.Errorf("read %s: %w", file, err)
	}
	return nil
}

// readChart adds the values that the chart's schema accepts.
func readChart(tree string, found names) error {
	values := new(schema)
	err := readYAML(filepath.Join(tree, "deploy", "helm", "kaas", "values.schema.json"), values)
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
	dir := filepath.Join(tree, "deploy", "crds")
	files, err := fs.Glob(os.DirFS(dir), "*.yaml")
	if err != nil {
		return err
	}
	for _, file := range files {
		var crd struct {
			Spec struct {
				Group    string
				Names    struct{ Kind string }
				Versions []struct {
					Name   string
					Served bool
					Schema struct {
						Root *schema `yaml:"openAPIV3Schema"`
					}
				}
			}
		}
		if err := readYAML(filepath.Join(dir, file), &crd); err != nil {
			return err
		}
		for _, version := range crd.Spec.Versions {
			if !version.Served {
				continue
			}
			prefix := fmt.Sprintf("crd %s/%s %s", crd.Spec.Group, version.Name, crd.Spec.Names.Kind)
			if err := (fieldWalker{version.Schema.Root, prefix, found}).walk(version.Schema.Root, ""); err != nil {
				return err
			}
		}
	}
	return nil
}
