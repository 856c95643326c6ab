package model

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Prediction is the outcome of a line.
type Prediction struct {
	// Unplayable means that the test lacks something to send the line, such as the member that is
	// to leave.
	Unplayable bool
	// Refusal says why the line must fail, and is nil if it may succeed.
	Refusal error
	// MayFail means that the manual allows a refusal, or that something is just expiring. Like
	// every refusal, it must change nothing.
	MayFail bool
	// NoEffect means that a success changes nothing either.
	NoEffect bool
	// Partial means that the command must make the changes of After, and fail for what it leaves
	// out.
	Partial bool
	// Unspecified means that the model knows only which records must survive: see
	// Model.CheckRecords. No line can be predicted after it.
	Unspecified bool
	// After is the model after a success.
	After *Model
	// Prints has texts that the output of a success contains.
	Prints []string
	// Touched are the topics of After that the line is about.
	Touched []*Topic
}

// A rule returns these for the fields of Prediction.
var (
	errUnplayable = errors.New("the line cannot be sent")
	errNoEffect   = errors.New("the line may fail, and changes nothing")
)

// step applies a line to a copy of the model. A rule returns why the line is refused.
type step struct {
	*Model
	*Cluster // that the line addresses
	Line
	prediction Prediction
}

type rule func(*step) error

func ruleOf(verb string) rule {
	for _, rules := range []map[string]rule{topicRules, recordRules, groupRules, copyRules, backupRules, mirrorRules, accessRules, clusterRules} {
		if r := rules[verb]; r != nil {
			return r
		}
	}
	return nil
}

// Predict leaves the model as it is.
func (m *Model) Predict(l Line) Prediction {
	s := &step{Model: deepCopy(m), Line: l}
	if s.Cluster = s.Here; l.Actor == Source {
		s.Cluster = s.Model.Source
	}
	switch err := ruleOf(l.Verb)(s); {
	case errors.Is(err, errUnplayable), accessRules[l.Verb] != nil && !s.Authorizer:
		return Prediction{Unplayable: true}
	case errors.Is(err, errNoEffect):
		return Prediction{MayFail: true, NoEffect: true, After: deepCopy(m)}
	case err != nil:
		return Prediction{Refusal: err}
	}
	s.follow()
	s.unspecifiedIf(s.prediction.Partial && s.prediction.MayFail) // the exit code cannot tell them apart
	s.prediction.After = s.Model
	return s.prediction
}

// refuseIf is for cmp.Or, which finds the first of several reasons.
func refuseIf(refused bool, format string, arguments ...any) error {
	if refused {
		return fmt.Errorf(format, arguments...)
	}
	return nil
}

func unplayableIf(unplayable bool) error {
	if unplayable {
		return errUnplayable
	}
	return nil
}

func noEffectIf(idle bool) error {
	if idle {
		return errNoEffect
	}
	return nil
}

func (s *step) unspecifiedIf(unknown bool) {
	s.prediction.Unspecified = s.prediction.Unspecified || unknown
}

// leavesOut expects a partial result, whose output has a text.
func (s *step) leavesOut(text string) {
	s.prediction.Partial = true
	s.prints(text[:min(len(text), 30)])
}

func (s *step) mayFailIf(uncertain bool) { s.prediction.MayFail = s.prediction.MayFail || uncertain }

// refuseUnlessGone refuses because of something that may have expired.
func (s *step) refuseUnlessGone(e expiry, format string, arguments ...any) error {
	s.mayFailIf(e.optional)
	return refuseIf(!e.optional, format, arguments...)
}

func (s *step) prints(texts ...string) { s.prediction.Prints = append(s.prediction.Prints, texts...) }

func (s *step) touch(topics ...*Topic) {
	s.prediction.Touched = slices.Concat(s.prediction.Touched, topics)
}

// topic finds a live topic, on which the actor needs some operations.
func (s *step) topic(name string, operations ...string) (*Topic, error) {
	if strings.HasPrefix(s.Verb, "kaas ") { // a command first looks the topic up
		operations = append(operations, "describe")
	}
	if err := s.needs("topic", name, operations...); err != nil {
		return nil, err
	}
	t := s.Topics[name]
	if t == nil {
		return nil, fmt.Errorf("there is no topic %s", name)
	}
	s.touch(t)
	return t, nil
}

func (s *step) partition(name string, index int, operations ...string) (*Topic, *Partition, error) {
	t, err := s.topic(name, operations...)
	if err != nil {
		return nil, nil, err
	}
	if index >= len(t.Partitions) {
		return nil, nil, fmt.Errorf("%s has no partition %d", name, index)
	}
	return t, t.Partitions[index], nil
}

// changesNothing is the rule of a line that always succeeds.
func changesNothing(*step) error { return nil }

// Losses names what a step has deleted, which its dry run must name too.
func Losses(before, after *Model) (names []string) {
	was, is := before.Here, after.Here
	for name, t := range was.Topics {
		if now := is.Topics[name]; now == nil || now.Serial != t.Serial {
			names = append(names, name)
		} else {
			names = append(names, missing(t.Config, now.Config)...)
		}
	}
	for _, t := range was.Deleted {
		if is.withSerial(t.Serial) == nil {
			names = append(names, t.Name)
		}
	}
	for owner, settings := range was.Settings {
		names = append(names, missing(settings, is.Settings[owner])...)
	}
	for acl := range was.ACLs {
		if !is.ACLs[acl] {
			names = append(names, acl.Name)
		}
	}
	for name, snapshot := range was.Snapshots {
		if now := is.Snapshots[name]; (now == nil || !now.taken.Equal(snapshot.taken)) && !snapshot.optional {
			names = append(names, name)
		}
	}
	if was.Mirror != nil && is.Mirror == nil {
		names = append(names, was.Mirror.name)
	}
	return slices.Concat(names, missing(was.Groups, is.Groups), missing(was.Passwords, is.Passwords))
}

func missing[V any](before, after map[string]V) []string {
	return slices.DeleteFunc(sorted(before), func(key string) bool { _, kept := after[key]; return kept })
}
