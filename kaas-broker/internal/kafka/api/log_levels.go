package api

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/loglevel"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
)

// alterLevels sets the levels of this broker's loggers, all of a request or none.
func (h *Handlers) alterLevels(all []*alteration, validateOnly bool) {
	for _, a := range all {
		if a.err != nil || a.resource.kind != kmsg.ConfigResourceTypeBrokerLogger {
			continue
		}
		levels, err := h.levelsOf(a.changes)
		a.err = err
		if err != nil || validateOnly {
			continue
		}
		for _, level := range levels {
			h.Levels.Set(level)
		}
	}
}

func (h *Handlers) levelsOf(changes []topicconfig.Change) ([]loglevel.Change, error) {
	if err := topicconfig.CheckChanges(changes); err != nil {
		return nil, invalidConfig(err)
	}
	levels := make([]loglevel.Change, 0, len(changes))
	for _, change := range changes {
		level := loglevel.Change{Logger: change.Name}
		switch change.Operation {
		case topicconfig.OperationSet:
			level.Level = *change.Value
		case topicconfig.OperationDelete:
			level.Remove = true
		default:
			return nil, refuse(kerr.InvalidRequest, "logger %s has one level: nothing can be appended or subtracted", change.Name)
		}
		if err := h.Levels.Check(level); errors.Is(err, loglevel.ErrRoot) {
			return nil, refuse(kerr.InvalidRequest, "%s", err)
		} else if err != nil {
			return nil, refuse(kerr.InvalidConfig, "%s", err)
		}
		levels = append(levels, level)
	}
	return levels, nil
}

func (h *Handlers) levelEntries() []configdef.Entry {
	var entries []configdef.Entry
	for _, name := range h.Levels.Names() {
		level := h.Levels.Level(name)
		entries = append(entries, configdef.Entry{Name: name, Value: &level, Source: configdef.SourceBrokerLogger})
	}
	return entries
}
