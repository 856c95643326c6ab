module github.com/kaas-rs/kaas/kaas-storage

go 1.27.0

require (
	github.com/google/uuid v1.6.0
	github.com/kaas-rs/kaas/kaas-codec v0.0.0-20270110121844-d91de267d210
	github.com/rs/zerolog v1.36.0
	go.opentelemetry.io/otel v1.48.0
	go.opentelemetry.io/otel/metric v1.48.0
	golang.org/x/sync v0.25.0
	golang.org/x/sys v0.51.0
)

require (
	github.com/cespare/xxhash/v2 v2.3.0 // indirect
	github.com/klauspost/compress v1.21.1 // indirect
	github.com/mattn/go-colorable v0.1.16 // indirect
	github.com/mattn/go-isatty v0.0.20 // indirect
	github.com/pierrec/lz4/v4 v4.2.1 // indirect
)

replace github.com/kaas-rs/kaas/kaas-codec => ../kaas-codec
