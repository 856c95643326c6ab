package main

import (
	"strings"

	"github.com/spf13/pflag"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
)

type object = map[string]any

// setting learns the range of a key from the reasons with which its check refuses extreme values.
func setting(d configdef.Definition) object {
	var reasons []string
	for _, text := range []string{"-2147483648", "0", "2147483647", "?"} {
		value, err := configdef.Definition{Type: d.Type}.Parse(text)
		if err != nil || d.Check == nil {
			continue
		}
		if _, reason := d.Check(d.Name, value); reason != "" {
			reasons = append(reasons, reason)
		}
	}
	return object{"Name": d.Name, "Type": strings.ToLower(d.Type.String()), "Default": d.Default, "Doc": d.Doc, "Reasons": reasons}
}

func flags(set *pflag.FlagSet) (all []object) {
	set.VisitAll(func(f *pflag.Flag) {
		value, usage := pflag.UnquoteUsage(f)
		if f.Value.Type() == "bool" || f.NoOptDefVal != "" {
			value = ""
		}
		if !f.Hidden {
			all = append(all, object{"Name": f.Name, "Shorthand": f.Shorthand, "Value": value, "Default": f.DefValue, "Usage": usage})
		}
	})
	return all
}
