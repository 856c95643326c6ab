package telemetry

import (
	"os"
	"strings"

	"github.com/rs/zerolog"
)

// keyword reads a variable that holds one of a few words, which OpenTelemetry takes in any case.
func keyword(name string) string { return strings.ToLower(strings.TrimSpace(os.Getenv(name))) }

// warnOfValue reports a value that has no effect. The specification forbids failing for one.
func warnOfValue(log zerolog.Logger, name, value, instead string) {
	log.Warn().Str("variable", name).Str("value", value).Msg("this value is ignored; " + instead)
}

// sdkDisabled reports whether all export is turned off.
func sdkDisabled(log zerolog.Logger) bool {
	const name = "OTEL_SDK_DISABLED"
	value := keyword(name)
	if value != "" && value != "true" && value != "false" {
		warnOfValue(log, name, value, "write true or false")
	}
	return value == "true"
}

// byOTLP reports whether the signal's list of exporters has OTLP, which it has by default.
func (s signal) byOTLP(log zerolog.Logger) bool {
	name := "OTEL_" + string(s) + "_EXPORTER"
	list := keyword(name)
	wanted := list == ""
	for exporter := range strings.SplitSeq(list, ",") {
		switch exporter = strings.TrimSpace(exporter); {
		case exporter == "otlp":
			wanted = true
			if variable, endpoint := s.variable("ENDPOINT"); endpoint == "" {
				warnOfValue(log, name, exporter, "set "+variable+" too")
			}
		case exporter == "", exporter == "none", exporter == "prometheus" && s == metrics:
		default:
			warnOfValue(log, name, exporter, "write otlp or none")
		}
	}
	return wanted
}
