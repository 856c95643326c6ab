package logdirs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/route"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// Volume is one volume of the cluster.
type Volume struct {
	config.Volume // as the first broker that answers has it

	Total, Free int64 // bytes; -1: unknown
	// Offline is why no broker can use it; nil when one can.
	Offline error
	// Blind are the brokers that cannot use the volume or do not know it. Their partitions on it
	// may be missing from Partitions.
	Blind      []int32
	Partitions []Partition // in order of their topics and numbers
}

// Size is the bytes of all partitions on the volume.
func (v *Volume) Size() (size int64) {
	for _, p := range v.Partitions {
		size += p.Size
	}
	return size
}

// Place names a partition.
type Place struct {
	Topic string
	Index int32
}

func (p Place) String() string { return fmt.Sprintf("%s-%d", p.Topic, p.Index) }

// Partition is a partition on its current volume.
type Partition struct {
	Place

	Broker int32 // that has reported it
	Size   int64 // bytes
	// Target is the volume that the partition is moving to, or empty. Copied is how many bytes are
	// already there.
	Target string
	Copied int64
}

// View is what the brokers have reported about their volumes.
type View struct {
	Volumes []Volume // as they are configured, default first
	// Silent are the brokers that have not responded. The partitions that they lead are missing.
	Silent []int32

	paths    map[int32]map[string]string // of a volume's name, by broker
	unlisted []unlisted
	// unconfirmed says why the active controller has not confirmed that all partitions are known.
	unconfirmed string
}

// Volume finds a volume by its name or path, nil if there is none.
func (v *View) Volume(name string) *Volume {
	for i := range v.Volumes {
		if v.Volumes[i].Name == name || v.Volumes[i].Path == name {
			return &v.Volumes[i]
		}
	}
	return nil
}

// Look queries all brokers. If none responds, it returns the last one's error.
func Look(ctx context.Context, cluster *kgo.Client) (*View, error) {
	var metadata *kmsg.MetadataResponse
	live, err := route.Any(ctx, cluster)
	if err == nil {
		metadata, err = kmsg.NewPtrMetadataRequest().RequestWith(ctx, live)
	}
	if err != nil {
		return nil, fmt.Errorf("ask for the brokers: %w", err)
	}
	brokers := make([]int32, len(metadata.Brokers))
	for i, broker := range metadata.Brokers {
		brokers[i] = broker.NodeID
	}
	view, err := LookAt(ctx, cluster, brokers)
	if err == nil {
		view.findUnlisted(ctx, cluster, metadata)
	}
	return view, err
}

// LookAt is Look for a caller that knows the brokers.
func LookAt(ctx context.Context, cluster *kgo.Client, brokers []int32) (_ *View, err error) {
	tales := make([]tale, len(brokers))
	var asking sync.WaitGroup
	for i, id := range brokers {
		asking.Go(func() { tales[i] = ask(ctx, cluster, id) })
	}
	asking.Wait()
	slices.SortFunc(tales, func(a, b tale) int { return cmp.Compare(a.broker, b.broker) })
	view := &View{paths: map[int32]map[string]string{}}
	for _, t := range tales {
		if t.err != nil {
			err = fmt.Errorf("ask broker %d about its volumes: %w", t.broker, t.err)
			view.Silent = append(view.Silent, t.broker)
			continue
		}
		view.add(t)
	}
	if len(view.Volumes) == 0 {
		return nil, cmp.Or(err, errors.New("no live broker reports a volume; see kaas status"))
	}
	view.findBlind()
	view.sort()
	return view, nil
}

// tale is one broker's response.
type tale struct {
	broker  int32
	volumes []config.Volume
	dirs    []kmsg.DescribeLogDirsResponseDir
	err     error
}

// answerTime is the timeout for one broker, so that a dead broker does not block the whole query.
const answerTime = 10 * time.Second

func ask(ctx context.Context, cluster *kgo.Client, node int32) tale {
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	t, broker := tale{broker: node}, route.To(ctx, cluster, node)
	request := kmsg.NewPtrDescribeLogDirsRequest()
	request.Topics = nil
	answer, err := broker.Request(ctx, request)
	if err != nil {
		t.err = err
		return t
	}
	response := answer.(*kmsg.DescribeLogDirsResponse)
	if t.err = refusal(response.ErrorCode, nil); t.err == nil && len(response.Dirs) == 0 {
		t.err = errNoAdministrator // versions before 3 have no other way to say so
	}
	if t.err != nil {
		return t
	}
	t.dirs = response.Dirs
	names, err := describedSetting(ctx, broker, node, keyVolumes) // nil if there is only the data directory
	t.volumes, t.err = configured(config.VolumesTold(*cmp.Or(names, new(""))), response.Dirs), err
	return t
}

// keyVolumes is the setting that names a broker's volumes.
const keyVolumes = "kaas.log.dirs"

// describedSetting returns one setting of a broker, or nil if the broker does not have it.
func describedSetting(ctx context.Context, broker kmsg.Requestor, node int32, key string) (*string, error) {
	request := kmsg.NewPtrDescribeConfigsRequest()
	resource := kmsg.NewDescribeConfigsRequestResource()
	resource.ResourceType, resource.ResourceName, resource.ConfigNames = kmsg.ConfigResourceTypeBroker, strconv.Itoa(int(node)), []string{key}
	request.Resources = append(request.Resources, resource)
	answer, err := broker.Request(ctx, request)
	if err != nil {
		return nil, err
	}
	for _, row := range answer.(*kmsg.DescribeConfigsResponse).Resources {
		if err := refusal(row.ErrorCode, row.ErrorMessage); err != nil {
			return nil, err
		}
		for _, c := range row.Configs {
			if c.Name == key {
				return c.Value, nil
			}
		}
	}
	return nil, nil
}

// configured finds the name of each directory. The first one is the data directory; one without a
// name goes by its path.
func configured(names []config.Volume, dirs []kmsg.DescribeLogDirsResponseDir) []config.Volume {
	all := make([]config.Volume, len(dirs))
	for i, dir := range dirs {
		all[i] = config.Volume{Name: dir.Dir}
		if i == 0 {
			all[i].Name = assignment.DefaultVolume
		}
		for _, v := range names {
			if i == 0 && v.Name == assignment.DefaultVolume || v.Path == dir.Dir {
				all[i] = v
			}
		}
		all[i].Path = dir.Dir
	}
	return all
}

// add merges one broker's response into the view.
func (v *View) add(t tale) {
	paths := map[string]string{}
	names := map[string]string{} // by path
	for _, volume := range t.volumes {
		paths[volume.Name], names[volume.Path] = volume.Path, volume.Name
		if v.Volume(volume.Name) == nil {
			v.Volumes = append(v.Volumes, Volume{Volume: volume, Total: -1, Free: -1, Offline: errUnreported})
		}
	}
	v.paths[t.broker] = paths
	futures := map[Place]Partition{}
	for _, dir := range t.dirs {
		volume := v.Volume(names[dir.Dir])
		if err := refusal(dir.ErrorCode, nil); err != nil {
			if errors.Is(volume.Offline, errUnreported) {
				volume.Offline = err
			}
			volume.Blind = append(volume.Blind, t.broker)
			continue
		}
		volume.Offline, volume.Total, volume.Free = nil, dir.TotalBytes, dir.UsableBytes
		for _, topic := range dir.Topics {
			for _, row := range topic.Partitions {
				p := Partition{Place: Place{topic.Topic, row.Partition}, Broker: t.broker, Size: row.Size}
				if row.IsFuture {
					futures[p.Place] = Partition{Target: volume.Name, Copied: row.Size}
				} else {
					volume.Partitions = append(volume.Partitions, p)
				}
			}
		}
	}
	for i := range v.Volumes {
		for j := range v.Volumes[i].Partitions {
			p := &v.Volumes[i].Partitions[j]
			if future, moves := futures[p.Place]; moves {
				p.Target, p.Copied = future.Target, future.Copied
			}
		}
	}
}

// errUnreported means that a volume is configured, but no broker has reported it.
var errUnreported = errors.New("no broker reports it")

// findBlind adds the brokers that are configured without a volume.
func (v *View) findBlind() {
	for i := range v.Volumes {
		volume := &v.Volumes[i]
		for broker, paths := range v.paths {
			if _, known := paths[volume.Name]; !known {
				volume.Blind = append(volume.Blind, broker)
			}
		}
		slices.Sort(volume.Blind)
	}
}

func (v *View) sort() {
	for i := range v.Volumes {
		slices.SortFunc(v.Volumes[i].Partitions, func(a, b Partition) int {
			return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Index, b.Index))
		})
	}
}

// errNoAdministrator explains which users may list volumes and move partitions.
var errNoAdministrator = fmt.Errorf("only administrators may do this: authenticate as a super user or as a user with ACLs on the cluster, "+
	"or with --data-dir where the data of kaas is: %w", kerr.ClusterAuthorizationFailed)

// refusal returns the error of a response or of one of its entries, or nil.
func refusal(code int16, message *string) error {
	err := kerr.ErrorForCode(code)
	switch {
	case err == nil:
		return nil
	case code == kerr.ClusterAuthorizationFailed.Code:
		return errNoAdministrator
	case message != nil && *message != "":
		return fmt.Errorf("%s (%w)", *message, err)
	default:
		return err
	}
}
