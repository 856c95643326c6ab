package api

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// Mirrors changes and describes mirrors, on the active controller. Package adminapi defines the
// keys.
type Mirrors interface {
	Change(ctx context.Context, name string, keys map[string]string, validateOnly bool) error
	// Describe describes one mirror, or for "" all.
	Describe(ctx context.Context, name string) ([]adminapi.MirrorStatus, error)
	Check(ctx context.Context, name string, askSource bool) ([]adminapi.Finding, error)
	LocalRecords(ctx context.Context, name, topicID string) ([]adminapi.LocalRecords, error)
	// Inherited has the settings that topics have from the defaults of a source, by topic.
	Inherited(ctx context.Context) (map[string]map[string]string, error)
}

// changeMirror needs Alter and not AlterConfigs: a mirror makes brokers connect to other hosts, and
// writes topics and group offsets regardless of their ACLs.
func (h *Handlers) changeMirror(ctx context.Context, conn *protocol.Conn, a *alteration, validateOnly bool) error {
	if !h.mayCluster(conn, auth.Alter) {
		return refuse(kerr.ClusterAuthorizationFailed, "changing a mirror needs an ACL for Alter on the cluster")
	}
	keys := map[string]string{}
	for _, change := range a.changes {
		if _, twice := keys[change.Name]; twice || change.Operation != topicconfig.OperationSet || change.Value == nil {
			return refuse(kerr.InvalidRequest, "the keys of a mirror can only be set, each to one value")
		}
		keys[change.Name] = *change.Value
	}
	ctx, cancel := context.WithTimeout(ctx, alterTimeout)
	defer cancel()
	return h.Mirrors.Change(ctx, a.resource.name, adminapi.JoinValues(keys), validateOnly)
}

// asksForMirrors recognizes the request for the status of mirrors, under the conditions of
// asksOnlyFor.
func asksForMirrors(request kmsg.Request) bool {
	r, is := request.(*kmsg.DescribeConfigsRequest)
	return is && r.Version >= 4 && len(r.Resources) == 1 && r.Resources[0].ResourceType == adminapi.MirrorResourceType
}

func (h *Handlers) mirrorsEntry(ctx context.Context, conn *protocol.Conn, name string, keys []string) (_ []configdef.Entry, err error) {
	ctx, cancel := context.WithTimeout(ctx, alterTimeout)
	defer cancel()
	var value any
	key := cmp.Or(keys...)
	switch topicID, compares := strings.CutPrefix(key, adminapi.KeyLocalRecords); {
	case key == adminapi.KeyInherited:
		value, err = h.inheritedSettings(ctx, conn)
	case key == adminapi.KeyCheck || key == adminapi.KeyCheckOffline:
		operation := auth.DescribeConfigs // the findings have settings of both clusters
		if h.hasClusterACL(conn, auth.Alter) {
			operation = auth.Alter
		}
		if err = h.mayReadMirror(conn, operation); err == nil {
			value, err = h.Mirrors.Check(ctx, name, key == adminapi.KeyCheck)
		}
	case compares:
		if err = h.mayReadMirror(conn, auth.Alter); err == nil {
			value, err = h.Mirrors.LocalRecords(ctx, name, topicID)
		}
	default:
		key, value = adminapi.KeyStatus, []adminapi.MirrorStatus{}
		err = h.mayReadMirror(conn, auth.Describe)
		if err == nil {
			value, err = h.Mirrors.Describe(ctx, name)
		}
	}
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(value)
	if err != nil {
		return nil, err
	}
	return []configdef.Entry{{
		Name: key, Value: new(string(text)), Type: configdef.TypeString, ReadOnly: true, Source: configdef.SourceDefault,
	}}, nil
}

func (h *Handlers) mayReadMirror(conn *protocol.Conn, operation auth.Operation) error {
	if !h.mayCluster(conn, operation) {
		return refuse(kerr.ClusterAuthorizationFailed, "describing mirrors needs an ACL for Describe on the cluster, "+
			"a check for DescribeConfigs or Alter, and a resync for Alter")
	}
	return nil
}

func (h *Handlers) inheritedSettings(ctx context.Context, conn *protocol.Conn) (map[string]map[string]string, error) {
	all, err := h.Mirrors.Inherited(ctx)
	maps.DeleteFunc(all, func(topic string, _ map[string]string) bool {
		return !h.hasACL(conn, auth.DescribeConfigs, auth.Topic, topic)
	})
	return all, err
}
