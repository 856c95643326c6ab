package topics

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	decl "github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

// pool is the volumes that topics may lie on.
type pool []decl.Volume

func (p pool) member(name string) (decl.Volume, bool) {
	i := slices.IndexFunc(p, func(v decl.Volume) bool { return v.Name == name })
	if i < 0 {
		return decl.Volume{}, false
	}
	return p[i], true
}

// String lists the volumes for people.
func (p pool) String() string {
	names := make([]string, 0, len(p))
	for _, v := range p {
		name := v.Name
		if v.Cordoned {
			name += " (cordoned)"
		}
		names = append(names, name)
	}
	return strings.Join(names, ", ")
}

// tellVolumes tells in a status where the partitions of a topic lie.
func tellVolumes(status *v1alpha1.KafkaTopicStatus, row *assignment.Topic, outside int) {
	status.VolumeAssignments, status.PartitionsToMove, status.PartitionsOutsideSpec = make(map[string]string, len(row.Partitions)), 0, int32(outside)
	volumes := map[string]bool{}
	for i := range row.Partitions {
		volume := row.Partitions[i].Location().Volume
		volumes[volume] = true
		status.VolumeAssignments[strconv.Itoa(i)] = volume
		if headedFor(&row.Partitions[i]) != volume {
			status.PartitionsToMove++
		}
	}
	status.Volume = strings.Join(slices.Sorted(maps.Keys(volumes)), ",")
}

// missing is a volume that a topic lies on and that is not there; empty: there is none.
func (p pool) missing(row *assignment.Topic) string {
	for i := range row.Partitions {
		volume := row.Partitions[i].Location().Volume
		if _, known := p.member(volume); !known {
			return volume
		}
	}
	return ""
}

// fieldNames says to authors of resources what the cluster says of configurations.
var fieldNames = strings.NewReplacer(v1alpha1.ConfigVolumes, "spec.storage.volumes", v1alpha1.ConfigVolumeSelector, "spec.storage.volumeSelector")

// bindingSentence tells the author of a resource which volumes are not possible.
func bindingSentence(err error) string {
	return fieldNames.Replace(decl.ReasonOf(err))
}

// headedFor is the volume that a partition lies on when nothing moves any more.
func headedFor(p *assignment.Partition) string { return cmp.Or(p.Target, p.Location().Volume) }

// planMove asks for the partitions that are not on their way to the volume which the resource
// names.
func planMove(s *situation, o *v1alpha1.KafkaTopic) (next step, decided bool) {
	volume := o.Annotations[MigrateAnnotation]
	if member, known := s.pool.member(volume); !known || member.Cordoned {
		return step{}, false // the status says so
	}
	if slices.ContainsFunc(s.live.Partitions, func(p assignment.Partition) bool { return headedFor(&p) != volume }) {
		return step{do: move, row: s.live, volume: volume}, true
	}
	return step{}, false
}

// move has partitions moved whose resource asks for it.
func (r *reconciler) move(ctx context.Context, o *v1alpha1.KafkaTopic, next step) error {
	if err := r.term.MoveTopic(ctx, next.row, next.volume); err != nil {
		return err
	}
	r.tell(ctx, o, corev1.EventTypeNormal, reasonMoving, fmt.Sprintf("topic %s moves to the volume %s, and is served meanwhile. "+
		"status.partitionsToMove counts what is left", next.row.Name, next.volume))
	return nil
}

// aboutMove tells the author of the annotation what to do about it.
func (p pool) aboutMove(o *v1alpha1.KafkaTopic, row *assignment.Topic) (why reason, text string) {
	volume, asked := o.Annotations[MigrateAnnotation]
	member, known := p.member(volume)
	switch {
	case !asked:
		return "", ""
	case !slices.ContainsFunc(row.Partitions, func(p assignment.Partition) bool { return p.Location().Volume != volume || headedFor(&p) != volume }):
		return reasonMoved, fmt.Sprintf("all partitions are on the volume %s: remove the annotation %s", volume, MigrateAnnotation)
	case !known:
		return reasonInvalidBinding, fmt.Sprintf("there is no volume %q: correct the annotation %s. There are %s", volume, MigrateAnnotation, p)
	case member.Cordoned:
		return reasonInvalidBinding, fmt.Sprintf("the volume %s is cordoned and takes no partitions: name another one in the annotation %s. There are %s",
			volume, MigrateAnnotation, p)
	}
	return "", ""
}
