#!/usr/bin/env bash
# check-embedding.sh: fails when
#   - kaas without the build tag kubernetes, or brokertest, compiles in a Kubernetes package
#   - kaas-broker requires a Kubernetes module, or kaas-k8s requires kaas-broker
#   - a module whose tests use brokertest would get Kubernetes, the exporters of metrics and traces,
#     cobra or kadm into its go.mod
set -euo pipefail
source "$(dirname "$0")/require-bash.sh" 4.4
cd "$(dirname "$0")/.."
root=$PWD
kubernetes='k8s\.io/|github\.com/kaas-rs/kaas/kaas-k8s'

# forbid PATTERN MESSAGE TEXT: fails when a line of the text matches.
forbid() {
  grep -E "$1" <<<"$3" >&2 || return 0
  echo "check-embedding.sh: $2" >&2
  exit 1
}

packages=$(GOWORK=auto go list -C kaas-broker/cmd/kaas -deps .)
forbid "$kubernetes" "the plain kaas compiles these in; put their importer behind the build tag kubernetes" "$packages"
packages=$(GOWORK=off go list -C kaas-broker -deps ./brokertest)
forbid "$kubernetes" "brokertest compiles these in" "$packages"
forbid "$kubernetes" "kaas-broker must not require these" "$(<kaas-broker/go.mod)"
forbid 'kaas/kaas-broker' "kaas-k8s must not require kaas-broker; shared types belong in kaas-controller/declare" "$(<kaas-k8s/go.mod)"

# Nothing is compiled here, so the check need not depend on the checksum database.
export GOWORK=off GOSUMDB=off GOFLAGS="${GOFLAGS:-} -mod=mod"
outside=$(mktemp -d)
trap 'rm -rf "$outside"' EXIT
cd "$outside"
go mod init example.com/outside 2>/dev/null
cp "$root/kaas-broker/go.sum" .
cat >orders_test.go <<'END'
package outside

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
)

func TestOrders(t *testing.T) { brokertest.Start(t) }
END
"$root/scripts/use-checkout.sh" &>tidy.log || {
  cat tidy.log >&2
  exit 1
}
programs='(sigs\.)?k8s\.io/|github\.com/kaas-rs/kaas/kaas-(k8s|telemetry)|go\.opentelemetry\.io/otel/(sdk|exporters)|google\.golang\.org/grpc|github\.com/prometheus/'
programs+='|github\.com/spf13/cobra|github\.com/twmb/franz-go/pkg/kadm'
forbid "^\s*($programs)[^=]* v[^=]*$" "these come with brokertest; only programs may need them (go mod why -m MODULE tells who does)" "$(<go.mod)"
