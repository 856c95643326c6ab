module github.com/kaas-rs/kaas/kaas-codec

go 1.26.0

require (
	github.com/klauspost/compress v1.20.5
	github.com/pierrec/lz4/v4 v4.1.34
	github.com/twmb/franz-go/pkg/kmsg v1.15.3
)
