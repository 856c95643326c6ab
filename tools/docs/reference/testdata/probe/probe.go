package config

// Described is a key with what only this package knows about it.
type Described struct {
	Key
	Flag      string
	Variables []string
	Running   bool   // kaas follows a change while it runs
	Refusal   string // the advice for an ignored key that stops the start
}

// DescribeAll returns all keys, and the names and prefixes of other Kafka versions.
func DescribeAll() (keys []Described, foreign []string) {
	for _, key := range append(append(append(Keys(), NewerKeys()...), ownKeys...), throttleKeys...) {
		d := Described{Key: key, Variables: []string{Variable(key.Name)}}
		d.Running = key.Dynamic && !readAtStart(key.Name) && !belongsToOneBroker(key.Name)
		for alias, name := range variableAliases {
			if name == key.Name {
				d.Variables = append(d.Variables, alias)
			}
		}
		if variableKeys()[d.Variables[0]] != key.Name { // the variable belongs to another key
			d.Variables = d.Variables[1:]
		}
		for _, f := range flagKeys {
			if f.key == key.Name {
				d.Flag = "--" + f.flag
			}
		}
		keys = append(keys, d)
	}
	for _, r := range restrictions {
		if _, known := find(r.key); !known {
			keys = append(keys, Described{Key: ignored(r.key, 0, null, static)})
		}
		for i := range keys {
			if keys[i].Name == r.key {
				keys[i].Refusal = r.advice
			}
		}
	}
	foreign = append(foreign, foreignKeys...)
	for _, prefix := range foreignPrefixes {
		foreign = append(foreign, prefix+"*")
	}
	return keys, foreign
}

// BrokerFlags returns the flags of a broker.
var BrokerFlags = newFlagSet
