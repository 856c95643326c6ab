package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/logdirs"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/route"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// VolumeStatus is a volume of kaas, which all brokers share, or a log directory of one broker of
// Apache Kafka. -1 stands for an unknown size.
type VolumeStatus struct {
	Name       string `json:"name"`
	Path       string `json:"path"`
	Partitions int    `json:"partitions"`
	Bytes      int64  `json:"bytes"` // of its partitions
	FreeBytes  int64  `json:"freeBytes"`
	TotalBytes int64  `json:"totalBytes"`
	Error      string `json:"error,omitempty"` // why some broker cannot use it
}

// fullBytes is the free space below which a volume counts as full although no broker reports it, as
// with Apache Kafka.
const fullBytes = 8 << 20

func (s *Status) addVolumes(volumes []VolumeStatus, err error) {
	switch {
	case errors.Is(err, kerr.ClusterAuthorizationFailed):
		s.warnf("the volumes were not checked for space or damage: that needs Describe and DescribeConfigs on the cluster")
	case err != nil && !s.explains(err):
		s.problemf("the volumes could not all be checked: %v", err)
	}
	s.Volumes = append(s.Volumes, volumes...)
	for _, v := range volumes {
		switch {
		case s.reports(declare.VolumeOffline, v.Name):
		case v.Error != "":
			s.problemf("volume %s (%s) is offline: %s", v.Name, v.Path, v.Error)
		case s.reports(declare.VolumeFull, v.Name):
		case v.TotalBytes <= 0 || v.FreeBytes < 0:
		case v.FreeBytes < min(fullBytes, v.TotalBytes/100):
			s.problemf("volume %s (%s) is full", v.Name, v.Path)
		case display.AlmostFull(v.FreeBytes, v.TotalBytes) && !s.reports(declare.VolumeAlmostFull, v.Name):
			s.warnf("volume %s (%s) is %d%% full", v.Name, v.Path, v.UsedPercent())
		}
	}
}

// UsedPercent is the fill level of the volume's file system, -1 if it is unknown.
func (v *VolumeStatus) UsedPercent() int64 { return display.UsedPercent(v.FreeBytes, v.TotalBytes) }

// brokersError is the failure of a check on some brokers.
type brokersError struct {
	brokers []int32
	err     error
}

func (e *brokersError) Error() string { return e.err.Error() }

func (e *brokersError) Unwrap() error { return e.err }

// explains reports whether err concerns only brokers that are already reported as down.
func (s *Status) explains(err error) bool {
	var failed *brokersError
	return errors.As(err, &failed) && !slices.ContainsFunc(failed.brokers, func(id int32) bool {
		b := s.broker(id)
		return b == nil || b.State == brokerUp
	})
}

// volumes may return both some volumes and an error.
func (c *Client) volumes(ctx context.Context, brokers []int32, software implementation) ([]VolumeStatus, error) {
	if software == kaas {
		return c.sharedVolumes(ctx, brokers)
	}
	volumes, errs := make([][]VolumeStatus, len(brokers)), make([]error, len(brokers))
	var requests sync.WaitGroup
	for i, id := range brokers {
		requests.Go(func() { volumes[i], errs[i] = c.logDirs(ctx, id) })
	}
	requests.Wait()
	var failed brokersError
	for i, err := range errs {
		if err == nil {
			continue
		}
		failed.brokers = append(failed.brokers, brokers[i])
		if failed.err == nil || errors.Is(err, kerr.ClusterAuthorizationFailed) {
			failed.err = err
		}
	}
	if failed.err != nil {
		return slices.Concat(volumes...), &failed
	}
	return slices.Concat(volumes...), nil
}

// implementation is the software that a cluster runs.
type implementation int

const (
	unidentified implementation = iota
	kaas
	apacheKafka
)

// identify believes the first broker that answers, so that a frozen one does not delay the check.
func (c *Client) identify(ctx context.Context, brokers []int32) implementation {
	answers := make(chan error, len(brokers))
	for _, id := range brokers {
		go func() { // ends with ctx
			_, err := route.Call(ctx, route.To(ctx, c.raw, id), adminapi.OpListProblems, adminapi.None{})
			answers <- err
		}()
	}
	for range brokers {
		switch err := <-answers; {
		case err == nil, errors.Is(err, adminapi.ErrOldBroker):
			return kaas
		case errors.Is(err, adminapi.ErrNotKaas):
			return apacheKafka
		case errors.Is(err, kerr.ClusterAuthorizationFailed):
			return unidentified
		}
	}
	return unidentified
}

func (c *Client) sharedVolumes(ctx context.Context, brokers []int32) ([]VolumeStatus, error) {
	view, err := logdirs.LookAt(ctx, c.raw, brokers)
	if err != nil {
		return nil, err
	}
	volumes := make([]VolumeStatus, len(view.Volumes))
	for i := range view.Volumes {
		v := &view.Volumes[i]
		volumes[i] = VolumeStatus{v.Name, v.Path, len(v.Partitions), v.Size(), v.Free, v.Total, errorText(v.Offline)}
		if v.Offline == nil && len(v.Blind) > 0 {
			volumes[i].Error = fmt.Sprintf("brokers %v cannot use it", v.Blind)
		}
	}
	if len(view.Silent) > 0 {
		return volumes, &brokersError{view.Silent, fmt.Errorf("no answer from brokers %v", view.Silent)}
	}
	return volumes, nil
}

// logDirs does not use kadm, which leaves out the size of the file system.
func (c *Client) logDirs(ctx context.Context, broker int32) ([]VolumeStatus, error) {
	response, err := kmsg.NewPtrDescribeLogDirsRequest().RequestWith(ctx, c.raw.Broker(int(broker)))
	if err != nil {
		return nil, fmt.Errorf("broker %d: %w", broker, err)
	}
	if len(response.Dirs) == 0 { // versions before 3 have no error code
		return nil, cmp.Or(kerr.ErrorForCode(response.ErrorCode), error(kerr.ClusterAuthorizationFailed))
	}
	volumes := make([]VolumeStatus, len(response.Dirs))
	for i, dir := range response.Dirs {
		v := VolumeStatus{
			Name: fmt.Sprintf("broker-%d", broker), Path: dir.Dir, FreeBytes: dir.UsableBytes, TotalBytes: dir.TotalBytes,
			Error: errorText(kerr.ErrorForCode(dir.ErrorCode)),
		}
		for _, topic := range dir.Topics {
			for _, p := range topic.Partitions {
				v.Partitions++
				v.Bytes += p.Size
			}
		}
		volumes[i] = v
	}
	return volumes, nil
}
