package broker_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// set has a client of a broker set the largest batch of one broker, or of all.
func (f *fixture) set(at *node, name, largest string) {
	f.t.Helper()
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Version = 1
	resource := kmsg.NewIncrementalAlterConfigsRequestResource()
	resource.ResourceType, resource.ResourceName = kmsg.ConfigResourceTypeBroker, name
	resource.Configs = []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "message.max.bytes", Value: &largest}}
	request.Resources = append(request.Resources, resource)
	if row := f.request(at, request).(*kmsg.IncrementalAlterConfigsResponse).Resources[0]; row.ErrorCode != 0 {
		f.t.Fatalf("settings of broker %q: error %d %s", name, row.ErrorCode, *row.ErrorMessage)
	}
}

// A setting is in effect once it is acknowledged, whichever broker is asked or is the controller.
func TestSettingsReachTheBrokersThatTheyAreFor(t *testing.T) {
	withThreeBrokers(t, func(t *testing.T, f *fixture) {
		for _, step := range []struct {
			at            int
			name, largest string
			want          string
		}{
			{0, "", "2000", "[2000 2000 2000]"},
			{1, "2", "3000", "[2000 3000 2000]"},
			{2, "1", "4000", "[4000 3000 2000]"},
			{2, "", "5000", "[4000 3000 5000]"},
		} {
			began := time.Now()
			f.set(f.nodes[step.at], step.name, step.largest)
			if waited := time.Since(began); waited > 100*time.Millisecond { // by the test's own clock
				t.Errorf("setting %q took %s: do brokers say at once that they have applied it?", step.name, waited)
			}
			var got []string
			for _, n := range f.nodes {
				value, _ := n.parts.Settings.Values().Lookup("message.max.bytes")
				got = append(got, value.Text())
			}
			if fmt.Sprint(got) != step.want {
				t.Errorf("after %q was set to %s: %v, want %s", step.name, step.largest, got, step.want)
			}
		}
	})
}
