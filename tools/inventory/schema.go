package inventory

import (
	"fmt"
	"io/fs"
	"strings"

	"go.yaml.in/yaml/v3"
)

// ChartSchema is the file with the schema of the chart's values.
const ChartSchema = "deploy/helm/kaas/values.schema.json"

// Schema is a JSON Schema or an OpenAPI schema. YAML reads JSON as well.
type Schema struct {
	Ref              string `yaml:"$ref"`
	Type             any    // a name, or a list of names
	Description      string
	Enum             []any
	Minimum, Maximum any
	Required         []string
	Properties       map[string]*Schema
	Items            *Schema
	Values           *Schema  `yaml:"additionalProperties"`
	AnyOf            []Schema `yaml:"anyOf"`
	OneOf            []Schema `yaml:"oneOf"`
	AllOf            []Schema `yaml:"allOf"`
	Definitions      map[string]*Schema
	IntOrString      bool `yaml:"x-kubernetes-int-or-string"`

	// Boolean is set if the whole schema is true or false. The chart uses true for values that its
	// templates refuse with advice of their own.
	Boolean *bool `yaml:"-"`
}

// UnmarshalYAML also reads the schemas true and false.
func (s *Schema) UnmarshalYAML(node *yaml.Node) error {
	if node.Kind == yaml.ScalarNode {
		return node.Decode(&s.Boolean)
	}
	type plain Schema
	return node.Decode((*plain)(s))
}

// Resolve follows references such as #/properties/image from at, which is a part of s.
func (s *Schema) Resolve(at *Schema) (*Schema, error) {
	if at == nil || at.Ref == "" {
		return at, nil
	}
	target := s
	for steps := strings.Split(at.Ref, "/")[1:]; len(steps) > 0 && target != nil; {
		switch {
		case steps[0] == "items":
			target, steps = target.Items, steps[1:]
		case steps[0] == "properties" && len(steps) > 1:
			target, steps = target.Properties[steps[1]], steps[2:]
		case steps[0] == "definitions" && len(steps) > 1:
			target, steps = target.Definitions[steps[1]], steps[2:]
		default:
			target = nil
		}
	}
	if target == nil {
		return nil, fmt.Errorf("cannot follow $ref %q", at.Ref)
	}
	return s.Resolve(target)
}

// ReadChart returns the schema of the chart's values.
func ReadChart(tree fs.FS) (*Schema, error) {
	values := new(Schema)
	return values, readYAML(tree, ChartSchema, values)
}

// Resource is one version of a custom resource.
type Resource struct {
	File, Group, Version, Kind string
	Served                     bool
	Schema                     *Schema
}

// ReadCRDs returns the resources that deploy/crds defines.
func ReadCRDs(tree fs.FS) ([]Resource, error) {
	files, err := fs.Glob(tree, "deploy/crds/*.yaml")
	if err != nil {
		return nil, err
	}
	var resources []Resource
	for _, file := range files {
		var crd struct {
			Spec struct {
				Group    string
				Names    struct{ Kind string }
				Versions []struct {
					Name   string
					Served bool
					Schema struct {
						Root Schema `yaml:"openAPIV3Schema"`
					}
				}
			}
		}
		if err := readYAML(tree, file, &crd); err != nil {
			return nil, err
		}
		for _, v := range crd.Spec.Versions {
			resources = append(resources, Resource{file, crd.Spec.Group, v.Name, crd.Spec.Names.Kind, v.Served, &v.Schema.Root})
		}
	}
	return resources, nil
}

func readYAML(tree fs.FS, file string, into any) error {
	text, err := fs.ReadFile(tree, file)
	if err != nil {
		return err
	}
	if err := yaml.Unmarshal(text, into); err != nil {
		return fmt.Errorf("read %s: %w", file, err)
	}
	return nil
}
