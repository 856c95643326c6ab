package backup

import (
	"context"
	"fmt"
	"io"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-k8s/api/teams"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/owned"
)

// ExportTeams is Export for the namespaces of teams. One that may not be read gets a line in warnings:
// a team must not fail the backup of the others by deleting its namespace.
func ExportTeams(ctx context.Context, from client.Reader, all *teams.Teams, secrets bool, to, warnings io.Writer) (count int, _ error) {
	for _, team := range all.All() {
		more, err := exportTeam(ctx, from, team.Namespace, secrets, to)
		if count += more; apierrors.IsForbidden(err) {
			fmt.Fprintf(warnings, "warning: the export of the team %s is incomplete: %v\n", team.Namespace, err)
		} else if err != nil {
			return count, err
		}
	}
	return count, nil
}

// exportTeam writes only the operator's Secrets and those that users name. The others are not kaas's
// to copy.
func exportTeam(ctx context.Context, from client.Reader, namespace string, secrets bool, to io.Writer) (count int, err error) {
	named := map[string]bool{}
	err = each(ctx, from, namespace, v1alpha1.GroupVersion().WithKind(v1alpha1.KindKafkaUser), func(o *unstructured.Unstructured) error {
		authentication, _, _ := unstructured.NestedMap(o.Object, "spec", "authentication")
		for _, path := range [][]string{{"password", "name"}, {"password", "valueFrom", "secretKeyRef", "name"}, {"certificateRef", "name"}} {
			name, _, _ := unstructured.NestedString(authentication, path...)
			named[name] = true
		}
		return nil
	})
	if err != nil {
		return 0, fmt.Errorf("export each KafkaUser of %s: %w", namespace, err)
	}
	return export(ctx, from, namespace, kindsOf(secrets), to, func(o *unstructured.Unstructured) bool {
		return o.GetKind() != "Secret" || owned.IsManaged(o) || named[o.GetName()]
	})
}
