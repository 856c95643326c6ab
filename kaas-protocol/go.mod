module github.com/kaas-rs/kaas/kaas-protocol

go 1.27.0

require (
	github.com/kaas-rs/kaas/kaas-auth v0.0.0-20270110121844-d91de267d210
	github.com/kaas-rs/kaas/kaas-codec v0.0.0-20270110121844-d91de267d210
	github.com/rs/zerolog v1.36.0
	github.com/twmb/franz-go/pkg/kmsg v1.15.3
	go.opentelemetry.io/otel v1.48.0
	go.opentelemetry.io/otel/metric v1.48.0
	go.opentelemetry.io/otel/trace v1.48.0
	golang.org/x/sys v0.51.0
	golang.org/x/time v0.16.0
)

require (
	github.com/cespare/xxhash/v2 v2.3.0 // indirect
	github.com/mattn/go-colorable v0.1.16 // indirect
	github.com/mattn/go-isatty v0.0.20 // indirect
	golang.org/x/text v0.45.0 // indirect
)

replace github.com/kaas-rs/kaas/kaas-codec => ../kaas-codec

replace github.com/kaas-rs/kaas/kaas-auth => ../kaas-auth
