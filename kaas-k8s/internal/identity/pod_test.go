package identity_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-k8s/internal/identity"
)

func TestRead(t *testing.T) {
	usual := identity.Pod{
		Name: "my-kaas-2", Namespace: "data", Set: "my-kaas", Ordinal: 2, Node: 2, Cluster: "my-kaas",
		Service: "my-kaas-brokers", KeepDeleted: 24 * time.Hour,
	}
	chosen := usual
	chosen.Node, chosen.Cluster, chosen.Service, chosen.KeepDeleted = 7, "orders", "peers", 0
	chosen.MirrorSecrets, chosen.OutsideListeners = "a,b", "c"
	for name, test := range map[string]struct {
		environ   []string
		pod       identity.Pod
		completed []string
	}{
		"nothing else": {nil, usual, []string{"KAAS_CLUSTER_NODE_ID=2"}},
		"all chosen": {
			[]string{"KAAS_CLUSTER_NODE_ID=7", "KAAS_CLUSTER_NAME=orders", "KAAS_SERVICE=peers", "KAAS_KEEP_DELETED=0", "KAAS_MIRROR_SECRETS=a,b", "KAAS_OUTSIDE_LISTENERS=c"},
			chosen,
			[]string{"KAAS_CLUSTER_NODE_ID=7"},
		},
		"empty is not set": {[]string{"KAAS_CLUSTER_NODE_ID=", "KAAS_SERVICE="}, usual, []string{"KAAS_CLUSTER_NODE_ID=2"}},
		"ports": {
			[]string{
				"KAAS_LISTENERS=PLAIN://:9092,PORT_FORWARD://127.0.0.1:19092+ordinal",
				"KAAS_ADVERTISED_LISTENERS=PLAIN://my-kaas-2.brokers:9092,PORT_FORWARD://localhost:19092+ordinal",
				"KAAS_DATA_DIR=/data/1+ordinal",
			},
			usual,
			[]string{
				"KAAS_LISTENERS=PLAIN://:9092,PORT_FORWARD://127.0.0.1:19094",
				"KAAS_ADVERTISED_LISTENERS=PLAIN://my-kaas-2.brokers:9092,PORT_FORWARD://localhost:19094",
				"KAAS_DATA_DIR=/data/1+ordinal",
				"KAAS_CLUSTER_NODE_ID=2",
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			environ := append([]string{"POD_NAME=my-kaas-2", "POD_NAMESPACE=data"}, test.environ...)
			pod, completed, err := identity.Read(environ)
			if err != nil {
				t.Fatal(err)
			}
			if *pod != test.pod {
				t.Errorf("got  %+v\nwant %+v", *pod, test.pod)
			}
			if want := append(environ[:2:2], test.completed...); !slices.Equal(completed, want) {
				t.Errorf("got  %q\nwant %q", completed, want)
			}
		})
	}
}

func TestReadTellsWhatToChange(t *testing.T) {
	for name, test := range map[string]struct {
		environ []string
		want    string
	}{
		"a Deployment's pod": {[]string{"POD_NAME=kaas-7f9c8-x2x4z"}, `POD_NAME is "kaas-7f9c8-x2x4z": the broker takes its node id from the number at the end, as in kaas-0: run it in a StatefulSet`},
		"a single word":      {[]string{"POD_NAME=7"}, "run it in a StatefulSet"},
		"no namespace":       {[]string{"POD_NAMESPACE="}, "POD_NAMESPACE is not set"},
		"days":               {[]string{"KAAS_KEEP_DELETED=7d"}, `KAAS_KEEP_DELETED is "7d": write hours, minutes or seconds, such as 24h`},
		"negative time":      {[]string{"KAAS_KEEP_DELETED=-1h"}, "0 deletes the data at once"},
		"no node id":         {[]string{"KAAS_CLUSTER_NODE_ID=two"}, `KAAS_CLUSTER_NODE_ID is "two": leave it out`},
		"port too high":      {[]string{"KAAS_LISTENERS=A://:65534+ordinal"}, "KAAS_LISTENERS: 65534+ordinal is above 65535 in pod 2: begin with a lower port"},
	} {
		t.Run(name, func(t *testing.T) {
			_, _, err := identity.Read(append([]string{"POD_NAME=kaas-2", "POD_NAMESPACE=data"}, test.environ...))
			if err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("got  %v\nwant %s", err, test.want)
			}
		})
	}
}

func TestIsPod(t *testing.T) {
	if identity.IsPod([]string{"HOME=/", "POD_NAME="}) || !identity.IsPod([]string{"HOME=/", "POD_NAME=kaas-0"}) {
		t.Error("POD_NAME tells a pod from a machine")
	}
}
