package backup

import (
	"context"
	"fmt"
	"io"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-k8s/api/teams"
)

// ExportTeams is Export for the namespaces of teams. One that may not be read gets a line in warnings:
// a team must not fail the backup of the others by deleting its namespace.
func ExportTeams(ctx context.Context, from client.Reader, all *teams.Teams, secrets bool, to, warnings io.Writer) (count int, _ error) {
	for _, team := range all.All() {
		more, err := export(ctx, from, team.Namespace, kindsOf(secrets), nil, to)
		if count += more; apierrors.IsForbidden(err) {
			fmt.Fprintf(warnings, "warning: the export of the team %s is incomplete: %v\n", team.Namespace, err)
		} else if err != nil {
			return count, err
		}
	}
	return count, nil
}
