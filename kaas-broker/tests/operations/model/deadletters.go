package model

import (
	"cmp"
	"slices"
)

// reject fetches and rejects one shared record: reject GROUP TOPIC PARTITION
//
// The group must copy records to its dead-letter topic, if it has one.
func (s *step) reject() error {
	t, name := s.Topics[s.Args[1]], s.Args[0]
	s.Args = append(slices.Clone(s.Args), "1")
	if t == nil || s.Number(2) >= len(t.Partitions) || t.Partitions[s.Number(2)].positions[name] == nil {
		return s.acknowledge()
	}
	p := t.Partitions[s.Number(2)]
	next := slices.DeleteFunc(slices.Clone(p.records), func(r *record) bool { return r.Offset < p.positions[name].low })
	if err := s.acknowledge(); err != nil || len(next) == 0 {
		return err
	}
	topic := s.Settings["group "+name]["errors.deadletterqueue.topic.name"]
	if topic != "" && len(s.prediction.Prints) == 0 { // it is not known which record comes
		s.unspecifiedIf(true)
		return nil
	}
	switch letters := s.Topics[topic]; {
	case topic == "":
		return nil
	case letters == nil || letters == t || letters.follows || !letters.is("errors.deadletterqueue.group.enable"),
		number(cmp.Or(letters.Config["internal.segment.bytes"], letters.setting("segment.bytes"))) < 200: // no letter fits
		s.droppedLetters = true
		return nil
	default:
		_, err := s.append(topic, s.Number(2)%len(letters.Partitions), next[0].Key, next[0].Value)
		s.unspecifiedIf(letters.orphaned)
		return err
	}
}
