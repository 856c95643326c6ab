package metastore

import (
	"cmp"
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/affinity"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// eligible names the volumes that new partitions of a topic with this configuration can be made on.
func (s *Store) eligible(config map[string]string) ([]string, error) {
	names, err := affinity.Of(config).Eligible(s.options.Volumes.Members())
	if err != nil {
		return nil, &declare.ReasonError{Sentinel: ErrInvalidVolumeBinding, Reason: err}
	}
	return names, nil
}

// ready leaves out the volumes that cannot be used now, and then the full ones, unless none would
// be left. The error is that of a volume when none can be used.
func (s *Store) ready(eligible []string) ([]string, error) {
	var open, withSpace []string
	var offline error
	for _, name := range eligible {
		v, err := s.options.Volumes.Volume(name)
		if err != nil {
			offline = cmp.Or(offline, err)
			continue
		}
		open = append(open, name)
		if !v.Full() {
			withSpace = append(withSpace, name)
		}
	}
	switch {
	case len(open) == 0:
		return nil, offline
	case len(withSpace) == 0:
		return open, nil
	}
	return withSpace, nil
}

// choose selects the volumes for a topic's new partitions, and counts them. present are the topic's
// existing partitions.
func (c *checks) choose(config map[string]string, present []assignment.Partition, n int32) ([]string, error) {
	eligible, err := c.store.eligible(config)
	if err == nil {
		eligible, err = c.store.ready(eligible)
	}
	if err != nil {
		return nil, err
	}
	own := affinity.Load{}
	for i := range present {
		own[present[i].Location().Volume]++
	}
	return affinity.Spread(eligible, own, c.load, int(n)), nil
}

// setVolumes records volumes for the last partitions of a row.
func setVolumes(row *assignment.Topic, volumes []string) {
	for i, volume := range volumes {
		row.Partitions[len(row.Partitions)-len(volumes)+i].Volume = recorded(volume)
	}
}

// checkAffinity validates the volume settings of a topic's new configuration. Unchanged settings
// pass, even if a volume has been removed since.
func (s *Store) checkAffinity(row *assignment.Topic, config map[string]string) error {
	if !slices.ContainsFunc(affinity.Keys(), func(key string) bool { return row.Config[key] != config[key] }) {
		return nil
	}
	_, err := s.eligible(config)
	return cmp.Or(err, s.checkReserved(row.Name, row.Config, config))
}
