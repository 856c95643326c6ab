//go:build !kubernetes

package main

import "testing"

// A developer's shell or a CI pod may have POD_NAME and the variables of Kafka's images.
func TestPlainBuildIsNeverAPod(t *testing.T) {
	p := platform([]string{"POD_NAME=kaas-0", "POD_NAMESPACE=data"})
	if p.Environ != nil || p.Prepare != nil || p.Beside != nil || p.KafkaImage {
		t.Errorf("the plain build acts as the image: %+v", p)
	}
	if p.Telemetry == nil {
		t.Error("the plain build exports no metrics")
	}
}
