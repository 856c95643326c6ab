package manifest

import (
	"fmt"
	"hash/crc32"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"
)

const (
	indent = 2
	// maxNameStem leaves room for a checksum within the 253 characters of a Kubernetes name.
	maxNameStem = 240
)

var (
	objectName    = regexp.MustCompile(`^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$`)
	nameSeparator = regexp.MustCompile(`[^a-z0-9]+`)
)

// YAML returns the topic as one document, which both Read and Kubernetes accept.
func (t Topic) YAML() (string, error) {
	var document struct {
		APIVersion string `yaml:"apiVersion"`
		Kind       string
		Metadata   struct{ Name string }
		Spec       struct {
			TopicName  string            `yaml:"topicName,omitempty"`
			Partitions int32             `yaml:",omitempty"`
			Replicas   int16             `yaml:",omitempty"`
			Config     map[string]string `yaml:",omitempty"`
		}
	}
	document.APIVersion, document.Kind, document.Metadata.Name = APIVersion, KindTopic, t.Name
	document.Spec.Partitions, document.Spec.Replicas, document.Spec.Config = t.Partitions, t.Replicas, t.Config
	if !objectName.MatchString(t.Name) {
		document.Metadata.Name, document.Spec.TopicName = kubernetesName(t.Name), t.Name
	}
	var text strings.Builder
	encoder := yaml.NewEncoder(&text)
	encoder.SetIndent(indent)
	if err := encoder.Encode(document); err != nil {
		return "", fmt.Errorf("write the manifest: %w", err)
	}
	return text.String(), nil
}

// kubernetesName ends in a checksum, because topics can differ only in case or in punctuation.
func kubernetesName(topic string) string {
	stem := nameSeparator.ReplaceAllString(strings.ToLower(topic), "-")
	stem = strings.TrimSuffix(stem[:min(len(stem), maxNameStem)], "-")
	return strings.TrimPrefix(fmt.Sprintf("%s-%08x", stem, crc32.ChecksumIEEE([]byte(topic))), "-")
}
