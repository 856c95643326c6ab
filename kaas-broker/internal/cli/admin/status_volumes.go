package admin

import (
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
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
func (all *statusAnswers) volumes() (volumes []VolumeStatus, _ error) {
	var sharing []brokerAnswer
	var failed brokersError
	for _, a := range all.brokers {
		switch {
		case a.volumesErr != nil:
			failed.brokers = append(failed.brokers, a.id)
			if failed.err == nil || errors.Is(a.volumesErr, kerr.ClusterAuthorizationFailed) {
				failed.err = brokerFailure(a.id, a.volumesErr)
			}
		case a.MayDescribeConfigs: // so the volumes have names
			sharing = append(sharing, a)
		default:
			for _, v := range a.Volumes {
				name := fmt.Sprint("broker-", a.id)
				volumes = append(volumes, VolumeStatus{name, v.Path, v.Partitions, v.Bytes, v.FreeBytes, v.TotalBytes, errorText(kerr.ErrorForCode(v.ErrorCode))})
			}
		}
	}
	volumes = append(sharedVolumes(sharing), volumes...)
	if failed.err != nil {
		return volumes, &failed
	}
	return volumes, nil
}

// sharedVolumes has each volume that any broker is configured with, in their order.
func sharedVolumes(answers []brokerAnswer) (volumes []VolumeStatus) {
	for _, a := range answers {
		for _, v := range a.Volumes {
			if !slices.ContainsFunc(volumes, func(listed VolumeStatus) bool { return listed.Name == v.Name }) {
				volumes = append(volumes, sharedVolume(v, answers))
			}
		}
	}
	return volumes
}

// sharedVolume adds up what the brokers report of a volume. first is the first broker's part.
func sharedVolume(first adminapi.VolumeUsage, answers []brokerAnswer) VolumeStatus {
	sum := VolumeStatus{Name: first.Name, Path: first.Path, FreeBytes: -1, TotalBytes: -1}
	var unable []int32
	for _, a := range answers {
		i := slices.IndexFunc(a.Volumes, func(v adminapi.VolumeUsage) bool { return v.Name == first.Name })
		if i < 0 || a.Volumes[i].ErrorCode != 0 {
			unable = append(unable, a.id)
			continue
		}
		v := a.Volumes[i]
		sum.Partitions += v.Partitions
		sum.Bytes += v.Bytes
		sum.FreeBytes, sum.TotalBytes = v.FreeBytes, v.TotalBytes
	}
	if len(unable) == len(answers) {
		sum.Error = errorText(kerr.ErrorForCode(first.ErrorCode))
	} else if len(unable) > 0 {
		sum.Error = fmt.Sprintf("brokers %v cannot use it", unable)
	}
	return sum
}
