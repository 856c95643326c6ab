package manifest

import (
	"fmt"
	"hash/crc32"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kaas-rs/kaas/kaas-auth/printable"
)

const (
	indent = 2
	// maxName is the length of a Kubernetes name.
	maxName = 253
	// maxNameStem leaves room for a checksum.
	maxNameStem = 240
)

var (
	objectName    = regexp.MustCompile(`^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$`)
	nameSeparator = regexp.MustCompile(`[^a-z0-9]+`)
)

// YAML returns the objects as one file, which both Read and Kubernetes accept. It has no character
// that could control a terminal. The warnings name what is too large for either of them.
func (o *Objects) YAML() (text string, warnings []string, _ error) {
	var documents []document
	for _, t := range o.Topics {
		documents = append(documents, t.document())
	}
	for _, u := range o.Users {
		spec := u.spec()
		if excess := spec.excess(); excess != "" {
			warnings = append(warnings, fmt.Sprintf("Kubernetes refuses the manifest of %s, which has %s; kaas apply accepts it", u.Principal, excess))
		}
		documents = append(documents, document{APIVersion: APIVersion, Kind: KindUser, Metadata: metadata{Name: u.objectName()}, Spec: spec})
	}
	for _, s := range o.Settings {
		documents = append(documents, s.document())
	}
	if len(documents) == 0 {
		// An empty file is what a failed export leaves, and is refused.
		return "apiVersion: v1\nkind: List\nitems: []\n", nil, nil
	}
	var file strings.Builder
	for _, d := range documents {
		if err := d.write(&file); err != nil {
			return "", nil, fmt.Errorf("write the manifest %s: %w", d.Metadata.Name, err)
		}
	}
	if file.Len() > maxBytes {
		warnings = append(warnings, fmt.Sprintf("kaas apply and kaas diff read files of up to %d MiB; split this one at lines that are ---", maxBytes>>20))
	}
	return file.String(), warnings, nil
}

type document struct {
	APIVersion string `yaml:"apiVersion"`
	Kind       string
	Metadata   metadata
	Spec       any           `yaml:",omitempty"`
	Data       map[word]word `yaml:",omitempty"`
}

type metadata struct {
	Name        string
	Labels      map[string]string `yaml:",omitempty"`
	Annotations map[string]word   `yaml:",omitempty"`
}

func (d document) write(file *strings.Builder) error {
	var text strings.Builder
	encoder := yaml.NewEncoder(&text)
	encoder.SetIndent(indent)
	if err := encoder.Encode(d); err != nil {
		return err
	}
	file.WriteString("---\n")
	for line := range strings.Lines(text.String()) {
		file.WriteString(printable.Text(strings.TrimSuffix(line, "\n")) + "\n")
	}
	return nil
}

// word is a text from the cluster. If it needs escapes, it gets double quotes, in which YAML reads
// those of printable.Text.
type word string

// MarshalYAML implements yaml.Marshaler.
func (w word) MarshalYAML() (any, error) {
	if text := string(w); printable.Text(text) != text {
		return &yaml.Node{Kind: yaml.ScalarNode, Style: yaml.DoubleQuotedStyle, Value: text}, nil
	}
	return string(w), nil
}

func words(values map[string]string) map[word]word {
	all := make(map[word]word, len(values))
	for key, value := range values {
		all[word(key)] = word(value)
	}
	return all
}

func (t Topic) document() document {
	spec := struct {
		TopicName  string        `yaml:"topicName,omitempty"`
		Partitions int32         `yaml:",omitempty"`
		Replicas   int16         `yaml:",omitempty"`
		Config     map[word]word `yaml:",omitempty"`
	}{Partitions: t.Partitions, Replicas: t.Replicas, Config: words(t.Config)}
	name := t.Name
	if !isObjectName(name) {
		name, spec.TopicName = kubernetesName(t.Name), t.Name
	}
	return document{APIVersion: APIVersion, Kind: KindTopic, Metadata: metadata{Name: name}, Spec: spec}
}

func (s Settings) document() document {
	head := metadata{
		Name:        kubernetesName("kaas " + s.Subject.String()),
		Labels:      map[string]string{settingsLabel: "true"},
		Annotations: map[string]word{},
	}
	for _, f := range s.Subject.named() {
		head.Annotations[annotationPrefix+f.name] = word(*f.value)
	}
	return document{APIVersion: settingsVersion, Kind: kindSettings, Metadata: head, Data: words(s.Values)}
}

func isObjectName(name string) bool { return len(name) <= maxName && objectName.MatchString(name) }

// kubernetesName ends in a checksum, because names can differ only in case or in punctuation.
func kubernetesName(name string) string {
	stem := nameSeparator.ReplaceAllString(strings.ToLower(name), "-")
	stem = strings.TrimSuffix(stem[:min(len(stem), maxNameStem)], "-")
	return strings.TrimPrefix(fmt.Sprintf("%s-%08x", stem, crc32.ChecksumIEEE([]byte(name))), "-")
}
