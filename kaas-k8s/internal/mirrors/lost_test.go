package mirrors_test

import (
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

func TestLostFieldLeavesAMirrorAsItIs(t *testing.T) {
	run(t, spec{SourceSecret: "source", ExcludeTopics: "private"}, func(f *fixture) {
		f.expect("Ready", "True Mirroring")
		f.Edit("old", func(o *v1alpha1.KafkaMirror) {
			o.Spec.ExcludeTopics = ""
			o.Generation-- // pruning keeps it
		})
		if f.advance(time.Minute); f.declared["old"].ExcludeTopics != "private" {
			f.t.Errorf("declared %+v", f.declared["old"])
		}
	})
}
