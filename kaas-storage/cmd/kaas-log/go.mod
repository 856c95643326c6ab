module github.com/kaas-rs/kaas/kaas-storage/cmd/kaas-log

go 1.27.0

require (
	github.com/kaas-rs/kaas/kaas-codec v0.0.0-20270105184109-265cb729cd86
	github.com/kaas-rs/kaas/kaas-storage v0.0.0-20270105184109-265cb729cd86
)

require (
	github.com/cespare/xxhash/v2 v2.3.0 // indirect
	github.com/google/uuid v1.6.0 // indirect
	github.com/klauspost/compress v1.20.5 // indirect
	github.com/mattn/go-colorable v0.1.14 // indirect
	github.com/mattn/go-isatty v0.0.20 // indirect
	github.com/pierrec/lz4/v4 v4.1.34 // indirect
	github.com/rs/zerolog v1.35.1 // indirect
	go.opentelemetry.io/otel v1.47.0 // indirect
	go.opentelemetry.io/otel/metric v1.47.0 // indirect
	golang.org/x/sync v0.23.0 // indirect
	golang.org/x/sys v0.50.0 // indirect
)
