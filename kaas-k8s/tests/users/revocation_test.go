package users_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/resources"
)

func (c *cluster) annotate(name string, annotations map[string]string) {
	c.api.Edit(name, func(o *v1alpha1.KafkaUser) { o.Annotations = annotations })
	c.settle()
}

func TestMissingResourceIsRevoked(t *testing.T) {
	for name, happens := range map[string]func(c *cluster){
		"missing from a list": func(c *cluster) { c.api.Lose("ada", nil) },
		"deleted between two terms": func(c *cluster) {
			resume := c.pause()
			c.delete("ada")
			resume()
		},
		"deleted at the end of a term": func(c *cluster) {
			c.delete("ada")
			time.Sleep(time.Second)
			c.pause()()
		},
		"deleted between two terms, before an outage": func(c *cluster) {
			resume := c.pause()
			c.delete("ada")
			c.api.Refuse(errors.New("connection refused"))
			resume()
			c.settle()
			c.expect("while the API is away", "orders")
			c.api.Refuse(nil)
		},
		"deleted while something answered 404 for a kind that lived": func(c *cluster) {
			c.apply("bob", reads("bills"))
			resume := c.pause()
			c.delete("ada")
			c.api.Refuse(errNoKind)
			resume()
			c.settle()
			c.api.Refuse(nil)
		},
		"held by a finalizer": func(c *cluster) {
			c.api.Edit("ada", func(o *v1alpha1.KafkaUser) { o.DeletionTimestamp = new(metav1.Now()) })
			c.settle()
			c.expect("terminating", "")
			c.delete("ada")
		},
		"deleted while paused": func(c *cluster) {
			c.annotate("ada", map[string]string{v1alpha1.AnnotationPause: "true"})
			c.delete("ada")
		},
		"deleted while called unmanaged": func(c *cluster) {
			c.annotate("ada", map[string]string{v1alpha1.AnnotationManaged: "false"})
			if got := c.condition("ada", "Warning"); !strings.Contains(got, "managed has no effect") {
				c.t.Error(got)
			}
			c.delete("ada")
		},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(c *cluster) {
				c.apply("ada", reads("orders"))
				happens(c)
				c.settle()
				c.expect("gone", "")
				if c.api.Find("ada") != nil || !c.api.Told("TakenAway", "ACLs") {
					c.t.Error("the resource is back, or there is no event")
				}
			})
		})
	}
}

func TestDeletedKindRevokesNothing(t *testing.T) {
	for name, happens := range map[string]func(c *cluster){
		"during a term": func(c *cluster) { c.api.DeleteKind(time.Second) },
		"before the next term": func(c *cluster) {
			c.api.DeleteKind(time.Second)
			c.settle()
			c.pause()()
		},
		"between two terms": func(c *cluster) {
			resume := c.pause()
			c.api.DeleteKind(0)
			resume()
		},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(c *cluster) {
				c.apply("ada", reads("orders"))
				happens(c)
				c.settle()
				c.expect("without the kind", "orders")
				c.api.Refuse(nil)
				c.settle()
				c.expect("with the kind again", "orders")
				o := c.api.Find("ada")
				if o == nil || !resources.IsWritten(o) || !strings.HasPrefix(c.condition("ada", "Ready"), "True") || !c.api.Told("WrittenBack", "delete this KafkaUser") {
					c.t.Fatalf("the resource is %+v", o)
				}
				c.api.Lose("ada", nil)
				c.settle()
				c.expect("deleted afterwards", "")
			})
		})
	}
}

func TestPausedUser(t *testing.T) {
	for _, annotation := range []string{v1alpha1.AnnotationPause, "strimzi.io/pause-reconciliation"} {
		inCluster(t, func(c *cluster) {
			c.apply("ada", reads("orders"))
			c.annotate("ada", map[string]string{annotation: "true"})
			c.api.Edit("ada", func(o *v1alpha1.KafkaUser) { o.Spec = reads("bills") })
			c.settle()
			c.expect("paused", "orders")
			if got := c.condition("ada", "Ready") + c.condition("ada", "ReconciliationPaused"); !strings.HasPrefix(got, "Unknown ReconciliationPaused") ||
				!strings.Contains(got, "True ReconciliationPaused") {
				c.t.Error(got)
			}
			c.annotate("ada", map[string]string{annotation: "false"})
			c.expect("resumed", "bills")
			if got := c.condition("ada", "ReconciliationPaused"); got != "no condition" {
				c.t.Error(got)
			}

			successor := c.api.Find("ada")
			successor.Annotations[annotation] = "true"
			c.api.Lose("ada", successor)
			c.settle()
			c.expect("replaced by a paused one", "")
		})
	}
}

func TestSingleOperation(t *testing.T) {
	inCluster(t, func(c *cluster) {
		spec := reads("orders")
		spec.Authorization.ACLs[0].Operations, spec.Authorization.ACLs[0].Operation = nil, "Read"
		c.apply("ada", spec)
		c.expect("applied", "orders")
	})
}
