package users_test

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/users"
)

func restricted(o *users.Options) { o.Restricted = true }

func withClusterACL(spec v1alpha1.KafkaUserSpec, kind string) v1alpha1.KafkaUserSpec {
	spec.Authorization.ACLs = append(spec.Authorization.ACLs, v1alpha1.ACLRule{
		Resource: v1alpha1.ACLResource{Type: "cluster"}, Operations: []string{"Alter"}, Type: kind,
	})
	return spec
}

func (c *cluster) makeAdministrator(principal string) {
	c.grant(principal, kmsg.ACLResourceTypeCluster, "kafka-cluster", kmsg.ACLOperationAlter)
}

func TestRestrictedUserGetsNoClusterACL(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.apply("ada", withClusterACL(reads("orders"), ""))
		c.expect("allow", "orders")
		if got := c.condition("ada", "Ready"); !strings.HasPrefix(got, "False Forbidden: spec.authorization.acls[1]") || !c.api.Told("Forbidden", "acls[1]") {
			c.t.Error(got)
		}
		c.api.Edit("ada", func(o *v1alpha1.KafkaUser) { o.Spec = withClusterACL(reads("orders"), "deny") })
		c.settle()
		c.expect("deny", "kafka-cluster orders")

		c.makeAdministrator("User:ada")
		c.api.Edit("ada", func(o *v1alpha1.KafkaUser) { o.Spec = reads("bills") })
		c.settle()
		c.expect("granted by an administrator", "bills kafka-cluster")
	}, restricted)
}

func TestRestrictedUserIsNoAdministrator(t *testing.T) {
	certificate := &v1alpha1.UserAuthentication{Type: v1alpha1.AuthenticationTLS}
	inCluster(t, func(c *cluster) {
		c.makeAdministrator("User:root")
		c.makeAdministrator("User:CN=ops")
		for name, spec := range map[string]v1alpha1.KafkaUserSpec{
			"super": {Principal: "User:ANONYMOUS"},
			"root":  {},
			"alias": {Principal: "User:root"},
			"ops":   {Principal: "User:harmless", Authentication: certificate},
		} {
			c.apply(name, spec)
			if got := c.condition(name, "Ready"); !strings.HasPrefix(got, "False Forbidden") || c.api.Find(name).Status.Username != "" {
				c.t.Errorf("%s: %s", name, got)
			}
		}
		if got := c.acls("User:root"); got != "kafka-cluster" {
			c.t.Errorf("the administrator has %q", got)
		}
	}, restricted)
}

func TestRestrictionReachesEarlierUsers(t *testing.T) {
	for name, state := range map[string]func(o *v1alpha1.KafkaUser){
		"applied": func(*v1alpha1.KafkaUser) {},
		"paused":  func(o *v1alpha1.KafkaUser) { o.Annotations = map[string]string{v1alpha1.AnnotationPause: "true"} },
		"refused": func(o *v1alpha1.KafkaUser) { o.Spec.Quotas = &v1alpha1.UserQuotas{ProducerByteRate: new(int64)} },
	} {
		t.Run(name, func(t *testing.T) {
			var options *users.Options
			inCluster(t, func(c *cluster) {
				super := reads("bills")
				super.Principal = "User:ANONYMOUS"
				c.apply("super", super)
				c.apply("ada", withClusterACL(reads("orders"), ""))
				c.api.Edit("ada", state)
				c.api.Edit("super", state)
				c.settle()
				c.expect("unrestricted", "kafka-cluster orders")
				resume := c.pause()
				restricted(options)
				resume()
				c.settle()
				c.expect("restricted", "orders")
				if got := c.acls("User:ANONYMOUS"); got != "" {
					c.t.Errorf("the super user is still declared, with %q", got)
				}
			}, func(o *users.Options) { options = o })
		})
	}
}
