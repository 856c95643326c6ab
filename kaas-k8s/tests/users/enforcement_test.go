package users_test

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/users"
)

func TestPasswordWorksOnlyWhileACLsAreEnforced(t *testing.T) {
	for name, test := range map[string]struct {
		allow, pause bool
		iterations   int32
	}{
		"by default": {}, "of a paused user": {pause: true}, "unless that is allowed": {allow: true, iterations: 5001},
	} {
		t.Run(name, func(t *testing.T) {
			secrets := &withSecrets{}
			inCluster(t, func(c *cluster) {
				enforce := func(on bool) {
					resume := c.pause()
					c.unenforced.Store(!on)
					resume()
					c.settle()
				}
				spec := reads("orders")
				spec.Authentication = &v1alpha1.UserAuthentication{Type: v1alpha1.AuthenticationScramSHA512}
				c.apply("ada", spec)
				c.handOver(secrets, "a", 5001)
				c.announce("a", metav1.ConditionTrue)
				c.settle()
				if test.pause {
					c.api.Edit("ada", func(o *v1alpha1.KafkaUser) { o.Annotations = map[string]string{v1alpha1.AnnotationPause: "true"} })
				}

				enforce(false)
				if got := c.iterations("ada"); got != test.iterations {
					c.t.Errorf("without enforcement, the password has %d iterations, want %d", got, test.iterations)
				}
				if ready := c.condition("ada", "Ready"); !test.pause && !strings.HasPrefix(ready, "False ACLsNotEnforced") {
					c.t.Errorf("the user is %s", ready)
				}

				c.api.Edit("ada", func(o *v1alpha1.KafkaUser) { o.Annotations = nil })
				enforce(true)
				if got := c.iterations("ada"); got != 5001 {
					c.t.Errorf("with enforcement, the password has %d iterations", got)
				}
			}, secrets.connect, func(o *users.Options) { o.AllowUnenforced = test.allow })
		})
	}
}
