package policy

import (
	"encoding/json"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-storage/jsonsum"
)

// encoder encodes one policy after another. Most ACLs are the same in the next policy, so it keeps
// their JSON.
type encoder struct {
	last, spare encodedRules
	data        []byte
}

// encodedRules is the JSON of a list of ACLs, each preceded by a comma.
type encodedRules struct {
	rules []auth.Rule
	data  []byte
	ends  []int // of each ACL in data
}

// encode implements Policy.Encode. The result is valid until the next call.
func (e *encoder) encode(p *Policy) ([]byte, error) {
	rest := *p
	rest.Rules = nil
	start, err := json.Marshal(content{formatVersion, rest})
	if err == nil {
		err = e.encodeRules(p.Rules)
	}
	if err != nil {
		return nil, fmt.Errorf("encode the file of users and ACLs: %w", err)
	}
	data := append(e.data[:0], start[:len(start)-1]...)
	if len(p.Rules) > 0 {
		data = append(data, `,"rules":[`...)
		data = append(data, e.last.data[1:]...)
		data = append(data, ']')
	}
	e.data = append(jsonsum.Close(data), '\n')
	if len(e.data) > MaxSize {
		*e = encoder{} // a refused policy must not keep its memory
		return nil, ErrTooLarge
	}
	return e.data, nil
}

// encodeRules updates last. Like listDelta, it expects the remaining ACLs to keep their order, and new
// ones to come last. Any other order only takes longer.
func (e *encoder) encodeRules(rules []auth.Rule) error {
	next := encodedRules{rules: rules, data: e.spare.data[:0], ends: e.spare.ends[:0]}
	start := 0
	for i, end := range e.last.ends {
		if done := len(next.ends); done < len(rules) && rules[done] == e.last.rules[i] {
			next.data = append(next.data, e.last.data[start:end]...)
			next.ends = append(next.ends, len(next.data))
		}
		start = end
	}
	for i := len(next.ends); i < len(rules); i++ {
		rule, err := json.Marshal(&rules[i])
		if err != nil {
			return err
		}
		next.data = append(append(next.data, ','), rule...)
		next.ends = append(next.ends, len(next.data))
	}
	e.spare, e.last = e.last, next
	e.spare.rules = nil
	return nil
}
