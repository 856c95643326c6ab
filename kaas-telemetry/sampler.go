package telemetry

import (
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/rs/zerolog"
	"go.opentelemetry.io/otel/sdk/trace"
)

const (
	samplerVariable = "OTEL_TRACES_SAMPLER"
	ratioVariable   = "OTEL_TRACES_SAMPLER_ARG"
	// defaultRatio counts where no sampler is named. A named one has OpenTelemetry's default, 1.
	defaultRatio = 0.1
)

// newSampler returns the sampler that the variables name.
func newSampler(log zerolog.Logger) (trace.Sampler, error) {
	name := keyword(samplerVariable)
	root, parentBased := strings.CutPrefix(name, "parentbased_")
	var sampler trace.Sampler
	var err error
	switch root {
	case "always_on":
		sampler = trace.AlwaysSample()
	case "always_off":
		sampler = trace.NeverSample()
	case "traceidratio":
		sampler, err = ratioSampler(1)
	default:
		if name != "" {
			warnOfValue(log, samplerVariable, name, "write always_on, always_off or traceidratio, with or without parentbased_ in front")
		}
		parentBased = true
		sampler, err = ratioSampler(defaultRatio)
	}
	if err != nil || !parentBased {
		return sampler, err
	}
	return trace.ParentBased(sampler), nil
}

// ratioSampler keeps the share of traces that the variable gives, or else the fallback.
func ratioSampler(fallback float64) (trace.Sampler, error) {
	text := strings.TrimSpace(os.Getenv(ratioVariable))
	if text == "" {
		return trace.TraceIDRatioBased(fallback), nil
	}
	ratio, err := strconv.ParseFloat(text, 64)
	if err != nil || !(ratio >= 0 && ratio <= 1) { // NaN is no ratio either
		return nil, fmt.Errorf("%s is %q: write a share between 0 and 1, such as 0.1", ratioVariable, text)
	}
	return trace.TraceIDRatioBased(ratio), nil
}
