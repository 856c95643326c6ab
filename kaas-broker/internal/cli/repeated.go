package cli

import (
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// selectors are the flags that say what a command acts on. Unless a command takes a list of them,
// pflag would silently keep only the last value.
var selectors = []string{
	"topic", "group", "partition", "broker", "user", "client-id", "ip", "address", "listener", "library", "group-by", "host", "id",
	"to", "to-group", "before", "start-offset", "topics", "exclude-topics", "groups", "source-config", "target-config",
	"new-offsets", "accept-gaps", "transactional-id",
	"key", "share-group", "partitions", "from-file", "password-file", "delete-topic", "delete-snapshot", "snapshot", "backup",
}

// recordedValue remembers the values that a flag was given.
type recordedValue struct {
	pflag.Value

	given []string
}

func (v *recordedValue) Set(text string) error {
	v.given = append(v.given, text)
	return v.Value.Set(text)
}

// guardSelectors makes cmd refuse different values for a selector that takes one.
func (p *Process) guardSelectors(cmd *cobra.Command) {
	values := map[string]*recordedValue{}
	for _, name := range selectors {
		if flag := cmd.Flag(name); flag != nil {
			if _, isList := flag.Value.(pflag.SliceValue); !isList {
				values[name] = &recordedValue{Value: flag.Value}
				flag.Value = values[name]
			}
		}
	}
	cmd.PreRunE = func(*cobra.Command, []string) error {
		for _, name := range selectors {
			if v := values[name]; v != nil && len(slices.Compact(slices.Clone(v.given))) > 1 {
				return usagef("--%s is repeated, but this command takes only one", name)
			}
		}
		return nil
	}
}
