package identity

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// own are variables that a broker's configuration does not know.
var own = []string{
	variableCluster, variableService, variableKeep, variableOperator, variableAddresses, variableOutside,
	variableArgoCD, variableCompare, variableSync, variableGitWins, variableRestrict, variableAllow,
	variableGate, variableRack, variableMirrors, variableArgoLabel, variableArgoInstallation, variableTakeOver,
}

// numbered are variables in which ports may depend on the pod.
var numbered = []string{"KAAS_LISTENERS", "KAAS_ADVERTISED_LISTENERS", "KAAS_PEER_LISTENER"}

// complete returns the variables for the broker's configuration.
func complete(environ []string, pod *Pod) ([]string, error) {
	completed := make([]string, 0, len(environ)+1)
	for _, variable := range environ {
		name, value, _ := strings.Cut(variable, "=")
		switch {
		case slices.Contains(own, name) || name == variableNode:
			continue
		case slices.Contains(numbered, name):
			ports, err := addOrdinal(value, pod.Ordinal)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", name, err)
			}
			variable = name + "=" + ports
		}
		completed = append(completed, variable)
	}
	return append(completed, fmt.Sprint(variableNode, "=", pod.Node)), nil
}

// sum matches a port of which the pod's number is a part, such as 19092+ordinal.
var sum = regexp.MustCompile(`(\d+)\+ordinal\b`)

func addOrdinal(text string, ordinal int32) (string, error) {
	var wrong error
	ports := sum.ReplaceAllStringFunc(text, func(port string) string {
		first, err := strconv.ParseUint(strings.TrimSuffix(port, "+ordinal"), 10, 16)
		last := first + uint64(ordinal)
		if err != nil || last > 65535 {
			wrong = fmt.Errorf("%s is above 65535 in pod %d: begin with a lower port", port, ordinal)
		}
		return strconv.FormatUint(last, 10)
	})
	return ports, wrong
}
