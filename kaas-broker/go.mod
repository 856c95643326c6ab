module github.com/kaas-rs/kaas/kaas-broker

go 1.27.0

require (
	connectrpc.com/connect v1.21.1
	github.com/agnivade/levenshtein v1.2.2
	github.com/google/uuid v1.6.0
	github.com/kaas-rs/kaas/kaas-auth v0.0.0-20270110121844-d91de267d210
	github.com/kaas-rs/kaas/kaas-codec v0.0.0-20270110121844-d91de267d210
	github.com/kaas-rs/kaas/kaas-controller v0.0.0-20270110121844-d91de267d210
	github.com/kaas-rs/kaas/kaas-coordinator v0.0.0-20270110121844-d91de267d210
	github.com/kaas-rs/kaas/kaas-protocol v0.0.0-20270110121844-d91de267d210
	github.com/kaas-rs/kaas/kaas-storage v0.0.0-20270110121844-d91de267d210
	github.com/pavlo-v-chernykh/keystore-go/v4 v4.6.1
	github.com/rs/zerolog v1.36.0
	github.com/spf13/cobra v1.10.2
	github.com/spf13/pflag v1.1.0
	github.com/twmb/franz-go v1.22.6
	github.com/twmb/franz-go/pkg/kadm v1.20.2
	github.com/twmb/franz-go/pkg/kmsg v1.15.3
	github.com/youmark/pkcs8 v0.0.0-20240726163527-a2c0da244d78
	go.opentelemetry.io/otel v1.48.0
	go.opentelemetry.io/otel/metric v1.48.0
	go.opentelemetry.io/otel/trace v1.48.0
	go.yaml.in/yaml/v3 v3.0.6
	golang.org/x/crypto v0.62.0
	golang.org/x/oauth2 v0.38.0
	golang.org/x/sync v0.25.0
	golang.org/x/sys v0.51.0
	golang.org/x/term v0.49.0
	golang.org/x/text v0.45.0
	google.golang.org/protobuf v1.36.12
	software.sslmate.com/src/go-pkcs12 v0.8.0
)

require (
	connectrpc.com/grpcreflect v1.3.1 // indirect
	github.com/cespare/xxhash/v2 v2.3.0 // indirect
	github.com/go-jose/go-jose/v4 v4.1.9 // indirect
	github.com/inconshreveable/mousetrap v1.1.0 // indirect
	github.com/klauspost/compress v1.21.1 // indirect
	github.com/mattn/go-colorable v0.1.16 // indirect
	github.com/mattn/go-isatty v0.0.20 // indirect
	github.com/pierrec/lz4/v4 v4.2.1 // indirect
	golang.org/x/time v0.16.0 // indirect
)

replace (
	github.com/kaas-rs/kaas/kaas-codec => ../kaas-codec
	github.com/kaas-rs/kaas/kaas-controller => ../kaas-controller
	github.com/kaas-rs/kaas/kaas-coordinator => ../kaas-coordinator
	github.com/kaas-rs/kaas/kaas-protocol => ../kaas-protocol
	github.com/kaas-rs/kaas/kaas-storage => ../kaas-storage
)

replace github.com/kaas-rs/kaas/kaas-auth => ../kaas-auth
