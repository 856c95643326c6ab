package operations

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/tests/operations/model"
)

// settleTimeout is how long a cluster may take to match the model. A mirror needs most of it.
const settleTimeout = 150 * time.Second

// failure is a broken rule. The first word of its subject is the kind of thing that is wrong.
type failure struct{ rule, subject, text string }

func (f *failure) Error() string { return fmt.Sprintf("rule %s: %s: %s", f.rule, f.subject, f.text) }

// signature stays the same while a script is shrunk.
func (f *failure) signature() string { return f.rule + " " + strings.Fields(f.subject)[0] }

// play plays a line, and checks all rules.
func (w *world) play(l model.Line) error {
	w.model.Begin(time.Now())
	early := w.model.Predict(l)
	if early.Unplayable || w.source == nil && (l.Actor == model.Source || l.Has("source-config")) {
		return nil
	}
	if len(l.Fault) > 0 && l.Fault[0] == "commit" {
		return w.playDuringCommit(l)
	}
	var dry *outcome
	if l.Has("dry-run") {
		dry = new(w.execute(context.Background(), l, true))
		if err := w.settle("dry-run", w.model); err != nil {
			return err
		}
		w.model.Begin(time.Now())
		refused := early.Refusal != nil
		if early = w.model.Predict(l); early.Unplayable {
			return nil
		}
		if refused != (early.Refusal != nil) { // an expiry since the dry run has changed the outcome
			dry = nil
		}
	}
	finishMember := w.startMember(l, early)
	o, interrupted := w.executeWithFault(l)
	w.markers.release()
	if err := cmp.Or(finishMember(o), w.checkBackupProblem(l, o)); err != nil {
		return err
	}
	p := w.predictAgain(l, early)
	if f, broken := errors.AsType[*failure](o.err); broken {
		return f
	}
	switch {
	case p.Unspecified:
		return w.checkUnspecified(l, p, o, interrupted)
	case interrupted && o.err != nil && p.After != nil && requests[l.Verb] == nil: // clients retry by themselves
		return w.finish(l, p)
	case o.err == nil && p.Refusal != nil:
		return &failure{"outcome", "success", fmt.Sprintf("it must be refused: %v\n%s", p.Refusal, o.output)}
	case o.err == nil && p.Partial:
		return &failure{"outcome", "success", fmt.Sprintf("it must report what it has left out: %q\n%s", p.Prints, o.output)}
	case p.Partial:
		o.err, dry = nil, nil // it is checked like a success
	case o.err != nil && p.Refusal == nil && !p.MayFail:
		return &failure{"outcome", "failure", o.err.Error()}
	}
	if dry != nil && !p.MayFail {
		if err := w.checkDryRun(l, *dry, o, p); err != nil {
			return err
		}
	}
	if o.err != nil || p.NoEffect {
		return w.settle("refusal", w.model)
	}
	for _, text := range p.Prints {
		if !strings.Contains(o.output, text) {
			return &failure{"outcome", "output", fmt.Sprintf("it lacks %q:\n%s", text, o.output)}
		}
	}
	return w.accept(l, p, interrupted)
}

// errEnded is no failure: the model cannot follow the cluster any further.
var errEnded = errors.New("the script has ended with an unspecified line")

// checkUnspecified requires that a refusal changes nothing, and that no other outcome loses a
// record.
func (w *world) checkUnspecified(l model.Line, p model.Prediction, o outcome, interrupted bool) error {
	kept := w.model
	switch {
	case o.err == nil:
		kept = p.After
		w.use(namesIn(l)...)
	case l.Actor == model.Offline:
		return errEnded
	case !interrupted && !p.Partial && !errors.Is(o.err, context.DeadlineExceeded):
		return cmp.Or(w.settle("refusal", w.model), errEnded)
	}
	return cmp.Or(w.await(func(here, _ *model.View) *failure {
		kept.Tick(time.Now())
		if lost := kept.CheckRecords(here); len(lost) > 0 {
			return &failure{lost[0].Rule, lost[0].Subject, lost[0].Text + " after:\n" + o.output}
		}
		return nil
	}), errEnded)
}

// predictAgain allows for what may have expired while a line was played.
func (w *world) predictAgain(l model.Line, early model.Prediction) model.Prediction {
	w.model.Tick(time.Now())
	if p := w.model.Predict(l); !p.Unplayable {
		return p
	}
	early.MayFail = true
	return early
}

func (w *world) checkDryRun(l model.Line, dry, actual outcome, p model.Prediction) error {
	if (dry.err == nil) != (actual.err == nil) {
		if dry.err == nil && l.Verb == "kaas topics clone" && strings.Contains(actual.output, "only in remote storage") {
			return nil // its help says that it opens no partition
		}
		return &failure{"dry-run", "prediction", fmt.Sprintf("the dry run says:\n%sand the real run:\n%s", dry.output, actual.output)}
	}
	if actual.err != nil {
		return nil //nolint:nilerr // the dry run has predicted the refusal
	}
	for _, name := range model.Losses(w.model, p.After) {
		if name = strings.TrimSuffix(name, "*"); !strings.Contains(dry.output, name[:min(len(name), 30)]) {
			return &failure{"dry-run", "deletion", fmt.Sprintf("the real run deletes %s, and the dry run says:\n%s", name, dry.output)}
		}
	}
	return nil
}

// accept checks the state after a success.
func (w *world) accept(l model.Line, p model.Prediction, interrupted bool) error {
	w.here.app.excuse(l, w.model, p)
	features := featuresOf(l)
	if interrupted {
		features = append(features, "faults")
	}
	for _, t := range p.Touched {
		for _, feature := range features {
			t.Met[feature] = true
		}
		for a := range t.Met {
			for b := range t.Met {
				w.use(meeting(a, b))
			}
		}
	}
	w.use(namesIn(l)...)
	if slices.ContainsFunc(features, func(f string) bool { return f == "clones" || f == "restores" || f == "imports" || f == "mirror" }) {
		return w.settle("copy", p.After)
	}
	return w.settle(model.RuleState, p.After)
}

// executeWithFault is for lines that end in "! cancel TIME", or in "! kill TIME NODE|controller".
func (w *world) executeWithFault(l model.Line) (o outcome, interrupted bool) {
	if len(l.Fault) == 0 || l.Actor == model.Offline {
		return w.execute(context.Background(), l, false), false
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	over := make(chan struct{})
	fault := time.AfterFunc(model.Duration(l.Fault[1]), func() {
		defer close(over)
		if l.Fault[0] == "cancel" {
			cancel()
			return
		}
		node := w.here.Controller()
		if l.Fault[2] != "controller" {
			node = int(l.Fault[2][0] - '0')
		}
		w.here.Process(min(max(node, 1), w.here.Size())).Kill()
		time.Sleep(time.Second)
		w.here.Revive()
	})
	o = w.execute(ctx, l, false)
	if interrupted = !fault.Stop(); interrupted {
		<-over
		w.start()
	}
	return o, interrupted
}

// finish follows a line that a fault has ended. Each thing must be as before or as after the line,
// and a repeat must complete it.
func (w *world) finish(l model.Line, p model.Prediction) error {
	w.wait(3 * time.Second) // a change may still begin after its client has left
	var done bool
	err := w.await(func(here, source *model.View) *failure {
		w.model.Tick(time.Now())
		p.After.Tick(time.Now())
		before, after := w.model.Check(here, source).Findings, p.After.Check(here, source).Findings
		done = len(after) == 0 && len(before) > 0
		for _, f := range after {
			if slices.ContainsFunc(before, func(other model.Finding) bool { return other.Subject == f.Subject }) {
				return &failure{"interruption", f.Subject, f.Text}
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	if !done {
		o := w.execute(context.Background(), l, false)
		// An interrupted restore may have waited for evicted members, and finished meanwhile.
		overtaken := l.Verb == "kaas topics restore" && strings.Contains(o.output, "already exists")
		if o.err != nil && !overtaken && w.predictAgain(l, p).MayFail {
			return w.settle("refusal", w.model)
		}
		if err := w.accept(l, w.predictAgain(l, p), true); err != nil {
			return fmt.Errorf("%w\nthe repeat has said:\n%s", err, o.output)
		}
		return nil
	}
	return w.accept(l, p, true)
}

// settle waits until the clusters match a model, which then becomes the world's.
func (w *world) settle(rule string, m *model.Model) error {
	m.Restarted(w.model.Started())
	missed := map[string]bool{}
	return w.await(func(here, source *model.View) *failure {
		m.Tick(time.Now())
		result := m.Check(here, source)
		for _, subject := range result.Expired { // waiting must not turn an early loss into a timely one
			if missed[subject] {
				return &failure{model.RuleDeadline, subject, "it was gone before its deadline"}
			}
		}
		clear(missed)
		var first *failure
		for _, f := range slices.Backward(result.Findings) {
			if first = (&failure{f.Rule, f.Subject, f.Text}); f.Rule == model.RuleState {
				first.rule = rule
			}
			missed[f.Subject] = f.Text == model.Missing
		}
		if first == nil {
			w.model = result.Model
			w.here.app.observe(here)
		}
		return first
	})
}

// await observes the clusters until a check passes.
func (w *world) await(check func(here, source *model.View) *failure) error {
	deadline := time.Now().Add(settleTimeout)
	for backoff := 100 * time.Millisecond; ; backoff = min(3*backoff, 5*time.Second) {
		time.Sleep(backoff)
		var source *model.View
		here, err := w.here.observe((*observer).access, (*observer).extensions)
		if err == nil && w.source != nil {
			source, err = w.source.observe()
		}
		f := &failure{model.RuleState, "service", fmt.Sprint(err)}
		if err == nil {
			here.Stored, here.Backups = w.stored(), w.repository.names()
			if f = check(here, source); f == nil {
				return nil
			}
		}
		if time.Now().After(deadline) || f.rule == model.RuleDeadline {
			return f
		}
	}
}

// lastLines restores a new snapshot, deletes everything, and waits. It yields each line when the one
// before it has been played.
func (w *world) lastLines(yield func(string) bool) {
	linef := func(format string, arguments ...any) bool { return yield(fmt.Sprintf(format, arguments...)) }
	each := func(format string, names []string) bool {
		return !slices.ContainsFunc(names, func(name string) bool { return !linef(format, name) })
	}
	here, remoteFlag := func() *model.Cluster { return w.model.Here }, ""
	if here().Remote {
		remoteFlag = " --adopt-remote"
	}
	// The restore would hide what has leaked until now.
	ok := (!here().HasGarbage() || linef("env: wait %v", 4*model.Grace)) &&
		linef("admin: kaas snapshots create last --replace") && linef("offline: kaas snapshots restore snapshot:last%s", remoteFlag) &&
		each("admin: kaas snapshots delete %s --if-exists", keys(here().Snapshots)) &&
		(here().Mirror == nil || linef("admin: kaas mirror pause %s", mirrorName)) &&
		each("admin: kaas topics delete %s", keys(here().Topics))
	if ok && len(here().Deleted) > 0 {
		ok = linef("env: wait %v", here().SoftDeletion+model.Grace+5*time.Second)
	}
	_ = ok && linef("env: wait 5s") && linef("env: days %d", 1+int(here().RemoteDelay/day)*2)
}

func keys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
