package api

import (
	"cmp"
	"encoding/json"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/problems"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// problemsEntry lists this broker's problems. A client that may not describe a topic learns only that
// there is a problem.
func (h *Handlers) problemsEntry(conn *protocol.Conn) ([]configdef.Entry, error) {
	all := h.Problems.List()
	for i, p := range all {
		if name := cmp.Or(p.Topic, p.Prefix); name != "" && name != declare.CoordinatorTopic && !h.seesTopic(conn, name) {
			all[i] = declare.Problem{
				Kind: declare.OtherProblem, Broker: p.Broker, Warning: p.Warning,
				Message: "a topic has a problem: the details need Describe on that topic",
			}
		}
	}
	list, err := json.Marshal(all)
	if err != nil {
		return nil, err
	}
	return []configdef.Entry{{
		Name: problems.Key, Value: new(string(list)), Type: configdef.TypeString, ReadOnly: true, Source: configdef.SourceDefault,
	}}, nil
}
