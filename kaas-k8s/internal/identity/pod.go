package identity

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Variables of the container, beside those that every broker has.
const (
	variableName      = "POD_NAME"
	variableNamespace = "POD_NAMESPACE"
	variableCluster   = "KAAS_CLUSTER_NAME"
	variableService   = "KAAS_SERVICE"
	variableAddresses = "KAAS_ADDRESSES_FILE"
	variableOutside   = "KAAS_OUTSIDE_LISTENERS"
	variableKeep      = "KAAS_KEEP_DELETED"
	variableOperator  = "KAAS_OPERATOR"
	variableGitWins   = "KAAS_GIT_WINS"
	variableRestrict  = "KAAS_RESTRICT_USERS"
	variableAllow     = "KAAS_ALLOW_UNENFORCED_ACLS"
	variableNode      = "KAAS_CLUSTER_NODE_ID"
	variableGate      = "KAAS_READINESS_GATE"
	variableRack      = "KAAS_RACK_LABEL"
	variableMirrors   = "KAAS_MIRROR_SECRETS"
	variableTakeOver  = "KAAS_TAKE_OVER_FROM"
	variableNodeName  = "NODE_NAME"

	variableArgoCD  = "KAAS_ARGOCD_APPLICATION"
	variableCompare = "KAAS_ARGOCD_COMPARE_OPTIONS"
	variableSync    = "KAAS_ARGOCD_SYNC_OPTIONS"

	variableArgoLabel        = "KAAS_ARGOCD_TRACKING_LABEL"
	variableArgoInstallation = "KAAS_ARGOCD_INSTALLATION_ID"
)

// defaultKeep is how long the data of a topic stays when its resource was deleted.
const defaultKeep = 24 * time.Hour

// Pod is the pod that a broker runs in.
type Pod struct {
	Name      string
	Namespace string
	Set       string // the StatefulSet
	Ordinal   int32  // the pod's number in it
	Node      int32  // the broker's node id: Ordinal, unless a variable says otherwise
	Cluster   string // as people call it: the name of the Helm release, or that of the StatefulSet
	Service   string // the headless Service that gives the pods of the StatefulSet their names
	// AddressesFile has what the broker advertises outside of Kubernetes; empty: there is none.
	AddressesFile string
	// OutsideListeners need an address from that file before the broker leads, separated by commas.
	OutsideListeners string
	// KeepDeleted is how long the data of a topic stays when its resource was deleted.
	KeepDeleted time.Duration
	ArgoCD      ArgoCD
	Operator    bool // the release has one
	// GitWins keeps clients from altering and deleting topics that manifests declare.
	GitWins bool
	// RestrictUsers keeps KafkaUsers from gaining access to the cluster resource.
	RestrictUsers bool
	// AllowUnenforcedACLs gives KafkaUsers with ACLs credentials although the brokers enforce none.
	AllowUnenforcedACLs bool
	// NoReadinessGate says that only the readiness probe makes the pod ready.
	NoReadinessGate bool
	// RackLabel is the label of the Kubernetes node NodeName that gives broker.rack; empty: none.
	RackLabel, NodeName string
	// MirrorSecrets are the Secrets that a KafkaMirror may name, separated by commas.
	MirrorSecrets string
	// TakeOverFrom is NAMESPACE/RELEASE of the release whose volumes this one may use after a refusal.
	TakeOverFrom string
}

// ArgoCD is what resources of topics that clients make say to Argo CD.
type ArgoCD struct {
	Application    string // empty: there is no Argo CD
	CompareOptions string
	SyncOptions    string
	TrackingLabel  string
	InstallationID string
}

// IsPod reports whether the variables, in the form of os.Environ, are those of a broker's pod.
func IsPod(environ []string) bool { return lookup(environ, variableName) != "" }

// Read returns the pod, and the variables for the broker's configuration: with its node id and
// ports, and without those that are no settings of a broker. The error tells people what to change.
func Read(environ []string) (*Pod, []string, error) {
	name := lookup(environ, variableName)
	set, ordinal, err := parseName(name)
	if err != nil {
		return nil, nil, err
	}
	pod := &Pod{
		Name: name, Namespace: lookup(environ, variableNamespace),
		Set: set, Ordinal: ordinal, Node: ordinal,
		Cluster:     cmp.Or(lookup(environ, variableCluster), set),
		Service:     cmp.Or(lookup(environ, variableService), set+"-brokers"),
		KeepDeleted: defaultKeep,
		Operator:    lookup(environ, variableOperator) == "true",
		ArgoCD: ArgoCD{
			Application: lookup(environ, variableArgoCD), CompareOptions: lookup(environ, variableCompare), SyncOptions: lookup(environ, variableSync),
			TrackingLabel: lookup(environ, variableArgoLabel), InstallationID: lookup(environ, variableArgoInstallation),
		},
	}
	pod.AddressesFile, pod.OutsideListeners = lookup(environ, variableAddresses), lookup(environ, variableOutside)
	pod.MirrorSecrets, pod.TakeOverFrom = lookup(environ, variableMirrors), lookup(environ, variableTakeOver)
	pod.NoReadinessGate = lookup(environ, variableGate) == "false"
	pod.RackLabel, pod.NodeName = lookup(environ, variableRack), lookup(environ, variableNodeName)
	if pod.RackLabel != "" && pod.NodeName == "" {
		return nil, nil, fmt.Errorf("%s needs %s: give the container the pod's spec.nodeName in it", variableRack, variableNodeName)
	}
	if pod.Namespace == "" {
		return nil, nil, fmt.Errorf("%s is not set: give the container the pod's metadata.namespace in it", variableNamespace)
	}
	for variable, value := range map[string]*bool{
		variableGitWins: &pod.GitWins, variableRestrict: &pod.RestrictUsers, variableAllow: &pod.AllowUnenforcedACLs,
	} {
		text := cmp.Or(lookup(environ, variable), "false")
		if *value, err = strconv.ParseBool(text); err != nil {
			return nil, nil, fmt.Errorf("%s is %q: write true or false", variable, text)
		}
	}
	if text := lookup(environ, variableKeep); text != "" {
		if pod.KeepDeleted, err = time.ParseDuration(text); err != nil || pod.KeepDeleted < 0 {
			return nil, nil, fmt.Errorf("%s is %q: write hours, minutes or seconds, such as 24h; 0 deletes the data at once", variableKeep, text)
		}
	}
	if text := lookup(environ, variableNode); text != "" {
		node, err := strconv.ParseInt(text, 10, 32)
		if err != nil || node < 0 {
			return nil, nil, fmt.Errorf("%s is %q: leave it out, and the broker takes the pod's number, or write a number that no other broker has", variableNode, text)
		}
		pod.Node = int32(node)
	}
	completed, err := complete(environ, pod)
	return pod, completed, err
}

var errNoOrdinal = errors.New("the broker takes its node id from the number at the end, as in kaas-0: run it in a StatefulSet")

func parseName(name string) (set string, ordinal int32, err error) {
	dash := strings.LastIndexByte(name, '-')
	number, err := strconv.ParseUint(name[dash+1:], 10, 31)
	if err != nil || dash <= 0 {
		return "", 0, fmt.Errorf("%s is %q: %w", variableName, name, errNoOrdinal)
	}
	return name[:dash], int32(number), nil
}

// lookup returns the last value of a variable, as a process would see it.
func lookup(environ []string, name string) string {
	value := ""
	for _, variable := range environ {
		if other, text, _ := strings.Cut(variable, "="); other == name {
			value = text
		}
	}
	return value
}
