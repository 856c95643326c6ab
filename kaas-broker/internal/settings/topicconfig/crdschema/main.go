// Command crdschema prints the Go struct from which scripts/generate-crds.sh makes the schema of a
// KafkaTopic's spec.config. The types of its fields are in kaas-k8s/api/v1alpha1/topicconfig_schema.go.
package main

import (
	"fmt"
	"log"
	"os"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
)

const (
	validation = "+kubebuilder:validation:"
	preserve   = "+kubebuilder:pruning:PreserveUnknownFields"
	header     = `// Code generated from the topic settings of kaas-broker. DO NOT EDIT.

//go:build crdschema

package v1alpha1

// TopicConfig is the schema of spec.config.
//
// ` + preserve + "\n// " + validation + "MaxProperties=64\n"
)

// aliased are the keys that a resource may also spell in camel case.
var aliased = []string{
	"retention.ms", "retention.bytes", "segment.bytes", "segment.ms", "cleanup.policy",
	"min.compaction.lag.ms", "delete.retention.ms", "flush.messages",
}

// unlisted keys have no rule in a released CRD, and a new rule could refuse a stored resource.
var unlisted = []string{
	topicconfig.CleanupPaused, topicconfig.Volumes, topicconfig.VolumeSelector,
	"internal.segment.bytes", "max.decompressed.message.bytes", "remote.copy.lag.bytes", "remote.copy.lag.ms",
}

func main() {
	var text strings.Builder
	text.WriteString(header)
	for _, name := range aliased {
		fmt.Fprintf(&text, `// %sXValidation:rule="!(has(self.%s) && has(self.%s))",message="%[2]s and %[4]s are the same setting; keep one of them"`+"\n",
			validation, camelCase(name), strings.ReplaceAll(name, ".", "__dot__"), name)
	}
	text.WriteString("type TopicConfig struct {\n")
	for _, key := range topicconfig.Keys() {
		if !slices.Contains(unlisted, key.Name) {
			text.WriteString(field(key, "", key.Name, key.Doc))
		}
		if slices.Contains(aliased, key.Name) {
			text.WriteString(field(key, "Field", camelCase(key.Name), "Alias of "+key.Name+"."))
		}
	}
	if _, err := os.Stdout.WriteString(text.String() + "}\n"); err != nil {
		log.Fatal(err)
	}
}

func camelCase(name string) string {
	words := strings.Split(name, ".")
	for i, word := range words[1:] {
		words[i+1] = strings.ToUpper(word[:1]) + word[1:]
	}
	return strings.Join(words, "")
}

func field(key topicconfig.Key, suffix, name, doc string) string {
	goType, markers := schemaOf(key)
	comment := strings.Join(append([]string{doc}, markers...), "\n\t// ")
	return fmt.Sprintf("\t// %s\n\t%s %s `json:\"%s,omitempty\"`\n", comment, camelCase("."+key.Name)+suffix, goType, name)
}

// schemaOf derives a rule from the key's own check, so it refuses nothing that a broker accepts.
func schemaOf(key topicconfig.Key) (goType string, markers []string) {
	_, err := key.Parse("?")
	_, choices, isEnum := strings.Cut(fmt.Sprint(err), "must be one of: ")
	switch {
	case key.Type == configdef.TypeInt || key.Type == configdef.TypeLong:
		return numberType(key), nil
	case key.Type == configdef.TypeBoolean:
		return "any", []string{validation + "Schemaless", preserve, validation + `Enum={true,false,"true","false","True","False","TRUE","FALSE"}`}
	case key.Type == configdef.TypeString && isEnum:
		return "string", []string{validation + "Enum=" + strings.ReplaceAll(choices, ", ", ";")}
	case key.Name == "cleanup.policy":
		return "cleanupPolicy", nil
	case key.Name == "message.format.version":
		return "string", []string{validation + "MaxLength=32"}
	case key.Type == configdef.TypeString || key.Type == configdef.TypeList:
		return "string", []string{validation + "MaxLength=262144"}
	default:
		return "any", []string{validation + "Schemaless", preserve}
	}
}

func numberType(key topicconfig.Key) string {
	// The types for a lowest valid value of less than -2, and of -2, -1, 0 and more.
	types := []string{"wholeNumber", "wholeNumber", "wholeNumber", "wholeNumber", "oneOrMore"}
	switch {
	case strings.HasSuffix(key.Name, ".ms"):
		types = []string{"wholeNumber", "durationOrInherited", "durationOrUnlimited", "duration", "positiveDuration"}
	case strings.HasSuffix(key.Name, ".bytes"):
		types = []string{"sizeOrUnlimited", "sizeOrInherited", "sizeOrUnlimited", "size", "positiveSize"}
	case strings.HasSuffix(key.Name, ".level"):
		return "wholeNumber"
	}
	for i, lowest := range []string{"-3", "-2", "-1", "0"} {
		if _, err := key.Parse(lowest); err == nil {
			return types[i]
		}
	}
	return types[len(types)-1]
}
