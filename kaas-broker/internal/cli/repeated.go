package cli

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// selectors are the flags that say what a command acts on. Unless a command takes a list of them,
// pflag would silently keep only the last value.
var selectors = []string{"topic", "group", "partition", "broker", "user", "client-id", "ip", "address", "listener", "library", "group-by", "host", "id", "to", "to-group", "before", "start-offset", "topics", "exclude-topics", "groups", "source-config", "target-config", "new-offsets", "accept-gaps", "transactional-id"}

// lastWins are the commands that accept a repeated selector for compatibility.
var lastWins = []string{"produce", "consume", "volumes"}

// inputs are further flags that name what a command reads or changes. All commands have always taken
// the last value, so a repeat is only warned of.
var inputs = []string{"key", "share-group", "partitions", "from-file", "password-file", "delete-topic", "delete-snapshot", "snapshot", "backup"}

// recordedValue remembers the values that a flag was given.
type recordedValue struct {
	pflag.Value

	given []string
}

func (v *recordedValue) Set(text string) error {
	v.given = append(v.given, text)
	return v.Value.Set(text)
}

// guardSelectors makes cmd refuse, or warn of, different values for a selector that takes one.
func (p *Process) guardSelectors(cmd *cobra.Command) {
	values := map[string]*recordedValue{}
	guarded := slices.Concat(selectors, inputs)
	for _, name := range guarded {
		if flag := cmd.Flag(name); flag != nil {
			if _, isList := flag.Value.(pflag.SliceValue); !isList {
				values[name] = &recordedValue{Value: flag.Value}
				flag.Value = values[name]
			}
		}
	}
	top := cmd
	for top.HasParent() && top.Parent().HasParent() {
		top = top.Parent()
	}
	cmd.PreRunE = func(*cobra.Command, []string) error {
		for _, name := range guarded {
			switch v := values[name]; {
			case v == nil || len(slices.Compact(slices.Clone(v.given))) < 2:
			case slices.Contains(lastWins, top.Name()), slices.Contains(inputs, name):
				p.notice(cmd)(fmt.Sprintf("warning: --%s is repeated; only the last, %q, is used", name, v.String()))
			default:
				return usagef("--%s is repeated, but this command takes only one", name)
			}
		}
		return nil
	}
}
