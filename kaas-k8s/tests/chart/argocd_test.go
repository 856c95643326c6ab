package chart

import (
	"strings"
	"testing"

	lua "github.com/yuin/gopher-lua"
	"sigs.k8s.io/yaml"
)

// health runs the health check of a kind as Argo CD does: in gopher-lua, without the string library.
func health(t *testing.T, kind, manifest string) string {
	t.Helper()
	var patch struct{ Data map[string]string }
	if err := yaml.UnmarshalStrict([]byte(read(t, "../../../deploy/argocd/health.yaml")), &patch); err != nil {
		t.Fatal(err)
	}
	var object any
	if err := yaml.Unmarshal([]byte(manifest), &object); err != nil {
		t.Fatal(err)
	}
	state := lua.NewState(lua.Options{SkipOpenLibs: true})
	defer state.Close()
	lua.OpenBase(state)
	state.SetTop(0)
	state.SetGlobal("obj", toLua(state, object))
	if err := state.DoString(patch.Data["resource.customizations.health.kaas.rs_"+kind]); err != nil {
		t.Fatal(err)
	}
	result, ok := state.Get(-1).(*lua.LTable)
	if !ok {
		t.Fatalf("the check of %s returns %v", kind, state.Get(-1))
	}
	return result.RawGetString("status").String() + " " + result.RawGetString("message").String()
}

func toLua(state *lua.LState, value any) lua.LValue {
	table := state.NewTable()
	switch value := value.(type) {
	case string:
		return lua.LString(value)
	case float64:
		return lua.LNumber(value)
	case []any:
		for _, element := range value {
			table.Append(toLua(state, element))
		}
	case map[string]any:
		for key, element := range value {
			table.RawSetString(key, toLua(state, element))
		}
	default:
		return lua.LNil
	}
	return table
}

func TestArgoCDHealth(t *testing.T) {
	nightlyWithHelm3(t)
	ready := func(status, reason string) string {
		return `conditions: [{type: Ready, status: "` + status + `", reason: ` + reason + `, message: why, observedGeneration: 2},
			{type: Warning, status: "True", reason: Other, observedGeneration: 2}]`
	}
	const all, declared = "KafkaCluster KafkaTopic KafkaUser KafkaMirror", "KafkaTopic KafkaUser KafkaMirror"
	for _, test := range []struct{ kinds, annotations, status, want string }{
		{all, "", "", "Progressing Waiting"},
		{all, "", "listeners: []", "Progressing Waiting"},
		{all, "", ready("True", "Fine"), "Healthy why"},
		{all, "", strings.ReplaceAll(ready("True", "Fine"), ": 2", ": 1"), "Progressing Waiting"},
		{all, "", strings.ReplaceAll(ready("False", "Refused"), ": 2", ": 1"), "Progressing Waiting"},
		{all, "", ready("Unknown", "NoOperator"), "Progressing NoOperator: why"},
		{declared, "", ready("False", "Refused"), "Degraded Refused: why"},
		{declared, `strimzi.io/pause-reconciliation: "true"`, "", "Suspended"},
		{declared, `kaas.rs/pause-reconciliation: "false"`, ready("True", "Fine"), "Healthy why"},
		{declared, `kaas.rs/managed: "false"`, "", "Healthy Not managed"},
		{"KafkaCluster", "", "readyBrokers: 3, brokers: 3/3, " + ready("True", "Fine"), "Healthy"},
		{"KafkaCluster", "", "readyBrokers: 2, brokers: 2/3, " + ready("True", "Fine"), "Progressing 2/3 brokers"},
		{"KafkaCluster", "", ready("False", "BrokersStarting"), "Progressing BrokersStarting"},
		{"KafkaCluster", "", ready("False", "AddressPending"), "Progressing AddressPending"},
		{"KafkaCluster", "", ready("False", "NoBrokerReady"), "Degraded NoBrokerReady: why"},
		{"KafkaCluster", "", ready("False", "PartitionsWithoutLeader"), "Degraded"},
		{"KafkaCluster", "", strings.Replace(ready("True", "Stopped"), "Ready", "Stopped", 1), "Suspended"},
	} {
		manifest := "spec: {replicas: 3}\nmetadata:\n  generation: 2\n"
		if test.annotations != "" {
			manifest += "  annotations: {" + test.annotations + "}\n"
		}
		if test.status != "" {
			manifest += "status: {" + strings.Join(strings.Fields(test.status), " ") + "}\n"
		}
		for kind := range strings.FieldsSeq(test.kinds) {
			if got := health(t, kind, manifest); !strings.HasPrefix(got, test.want) {
				t.Errorf("%s\n%sis %q, want %q", kind, manifest, got, test.want)
			}
		}
	}
}
