package observe

import (
	"fmt"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/usage"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// almostFullTeam is the share of its byte limit from which a team is warned.
const almostFullTeam = 0.8

// teamProblems runs on every broker, so that a controller failover interrupts none of them. A team
// reads the message of its own prefix in its KafkaTopics.
func (b *Broker) teamProblems() (f findings) {
	var limits float64
	for _, team := range b.Limits.Teams() {
		limits += float64(team.Limit)
		switch {
		case team.Used >= team.Limit:
			f = append(f, declare.Problem{Kind: declare.TeamFull, Prefix: team.Prefix, Message: (&usage.FullError{Team: team}).Error()})
		case float64(team.Used) >= almostFullTeam*float64(team.Limit):
			f = append(f, declare.Problem{Kind: declare.TeamAlmostFull, Prefix: team.Prefix, Message: fmt.Sprintf(
				"team %s uses at least %.0f%% of its limit of %s (maxBytes): at the limit its soft-deleted topics are purged, "+
					"or topics that begin with %s refuse records", team.Name, 100*almostFullTeam, display.Bytes(team.Limit), team.Prefix)})
		}
	}
	if limits == 0 || !b.Cluster.IsController() {
		return f
	}
	if space, known := b.unreservedSpace(); known && limits > float64(space) {
		f.addf(declare.TeamsOvercommitted, "the teams' limits (maxBytes) add up to more than the %s of the unreserved volumes, "+
			"so teams can still fill a volume: lower the limits, or enlarge the volumes", display.Bytes(space))
	}
	return f
}

// unreservedSpace is the size of the volumes that teams may use. known is false while one is offline.
func (b *Broker) unreservedSpace() (space int64, known bool) {
	for _, member := range b.Stores.Volumes.Members() {
		if member.Reserved {
			continue
		}
		volume, err := b.Stores.Volumes.Volume(member.Name)
		if err != nil || volume.Usage().Total <= 0 {
			return 0, false
		}
		space += volume.Usage().Total
	}
	return space, space > 0
}

func (g *Gauges) observeTeams(o metric.Observer) {
	for _, team := range g.broker.Limits.Teams() {
		// Not "team": many installations add that label to every alert, to route it.
		of := attributes(attribute.String("prefix", team.Prefix))
		o.ObserveInt64(g.teamUsed, team.Used, of)
		o.ObserveInt64(g.teamStored, team.Used-team.Padding, of)
		o.ObserveInt64(g.teamLimit, team.Limit, of)
	}
}
