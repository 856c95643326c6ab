package cluster

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-auth/printable"
)

// lastWarning returns the latest warning about an object since it last made progress, or "".
func (p *pass) lastWarning(ctx context.Context, o client.Object) string {
	return latestWarning(p.eventsOf(ctx, o))
}

// lastWord is lastWarning, or else the latest event. A claim that no provisioner takes up has only
// events of the type Normal.
func (p *pass) lastWord(ctx context.Context, o client.Object) string {
	events := p.eventsOf(ctx, o)
	if len(events) == 0 {
		return ""
	}
	return cmp.Or(latestWarning(events), describeEvent(&events[0]))
}

func latestWarning(events []corev1.Event) string {
	for i := range events {
		switch e := &events[i]; {
		case e.Type == corev1.EventTypeWarning:
			return describeEvent(e)
		case isProgress(e.Reason):
			return ""
		}
	}
	return ""
}

// isProgress names the events that end the warnings before them. Others only announce a retry.
func isProgress(reason string) bool {
	switch reason {
	case "SuccessfulCreate", "Scheduled", "Started", "Killing", "ProvisioningSucceeded", "VolumeResizeSuccessful":
		return true
	}
	return false
}

// eventsOf returns the latest event first. Times have only seconds, so a warning wins a tie.
func (p *pass) eventsOf(ctx context.Context, o client.Object) []corev1.Event {
	var events corev1.EventList
	p.listIfAllowed(ctx, &events, client.MatchingFields{"involvedObject.uid": string(o.GetUID())})
	slices.SortStableFunc(events.Items, func(a, b corev1.Event) int {
		return cmp.Or(lastSeen(&b).Compare(lastSeen(&a)), strings.Compare(b.Type, a.Type))
	})
	return events.Items
}

// lastSeen covers both APIs for events, which fill different fields.
func lastSeen(e *corev1.Event) time.Time {
	times := []time.Time{e.LastTimestamp.Time, e.EventTime.Time}
	if e.Series != nil {
		times = append(times, e.Series.LastObservedTime.Time)
	}
	return slices.MaxFunc(times, time.Time.Compare).Truncate(time.Second)
}

func describeEvent(e *corev1.Event) string { return oneLine(explained(e.Reason, e.Message)) }

// oneLine makes another program's text fit into a column of kubectl get.
func oneLine(text string) string { return printable.Text(strings.Join(strings.Fields(text), " ")) }
