package users

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-k8s/api/pruning"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

// declareComplete declares a user, with the last values of the fields that its CRD has lost. So
// those remove nothing, and a revocation in another field still applies.
func (r *reconciler) declareComplete(ctx context.Context, o *v1alpha1.KafkaUser) error {
	lost, err := r.options.Pruning.Check(ctx, o)
	if err != nil {
		return err
	}
	if len(lost) == 0 {
		return r.declare(ctx, o)
	}
	r.queue.AddAfter(o.Name, pruning.Recheck)
	former, known := r.term.DeclaredUser(o.Name)
	if !known || former.UID != string(o.UID) {
		return r.undeclare(ctx, o.Name) // the values are unknown, and may restrict the user
	}
	complete := o.DeepCopy()
	if complete.Spec, err = withLost(&o.Spec, former.Spec, lost); err != nil {
		return fmt.Errorf("complete the spec with the former one: %w", err)
	}
	return r.declare(ctx, complete)
}

func withLost(spec *v1alpha1.KafkaUserSpec, former []byte, lost pruning.Fields) (complete v1alpha1.KafkaUserSpec, _ error) {
	var fields, formerFields map[string]json.RawMessage
	text, err := json.Marshal(spec)
	if err = errors.Join(err, json.Unmarshal(text, &fields), json.Unmarshal(former, &formerFields)); err != nil {
		return complete, err
	}
	for name, value := range formerFields {
		if lost.Has(name) {
			fields[name] = value
		}
	}
	if text, err = json.Marshal(fields); err != nil {
		return complete, err
	}
	err = json.Unmarshal(text, &complete)
	return complete, err
}
