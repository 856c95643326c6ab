#!/usr/bin/env bash
# precommit.sh: generates and formats, lints the changed packages, and tests them and those that
# depend on them. `make precommit` builds the linters first.
# BASE  the branch or commit that the change is compared with (default: origin/main, else main)
set -euo pipefail
# This script also runs in bash 3.2, which macOS has.
cd "$(dirname "$0")/.."
base=${BASE:-$(git rev-parse --quiet --verify origin/main || echo main)}
base=$(git merge-base "$base" HEAD)

changed() { git diff --name-only --no-renames "$base" && git ls-files --others --exclude-standard; }
# touches PATTERN: whether a changed file matches.
touches() { grep -qE "$1" <<<"$(changed)"; }
# edits PATTERN: whether the product's Go code matches, in a new file or near a changed line.
edits() {
  local code=('kaas-*.go' ':!*_test.go' ':!*/tests/*')
  grep -qE "$1" <<<"$(git diff "$base" -- "${code[@]}" && git ls-files -z --others --exclude-standard "${code[@]}" | xargs -0 cat /dev/null)"
}

if [[ -z $(changed) ]]; then
  echo "nothing has changed since $(git log -1 --format='%h (%s)' "$base"); BASE=COMMIT compares with another commit"
  exit 0
fi

# A generator runs when its usual inputs have changed. The stage static checks the results of all.
if touches '\.proto$|^scripts/generate-protos'; then make generate-protos; fi
if touches '^kaas-k8s/api/|/settings/topicconfig/|^tools/controller-gen/|^scripts/generate-crds'; then make generate-crds; fi
if touches '^docs/benchmarks/|^kaas-broker/tests/bench/'; then make generate-tables; fi
if touches '/testtier/'; then make generate-testtier; fi
if touches '^kaas-broker/config/'; then make generate-chart; fi
# Settings, commands and APIs have their folders. Metrics, variables and routes can be anywhere.
declaring='^(deploy|docs/reference|tools/(docs|inventory)|kaas-protocol)/|\.proto$|metric|/cmd/'
declaring+='|^kaas-broker/(command|config|internal/(kafka/api|cli|settings|adminapi/health|status/observe))/'
if touches "$declaring" || edits '[Mm]etric|\b[Mm]eter|"(kaas[._]|(KAAS|KAFKA|OTEL|POD)_)|\.Handle(Func)?\('; then
  make reference
fi

while read -r file; do
  if [[ $file == *.go && $file != */testdata/* && -f $file ]]; then "$TOOLS/gofumpt" -w "$file"; fi
done < <(changed)

steps=(check-docs)
if touches '^(scripts|rigs|tools|deploy)/.*\.(py|go)$|\.sh$|^\.ci/|/statuspage/assets/'; then steps+=(lint-support); fi
if touches '^\.(github|ci)/|^versions\.yaml|^tools/jobs/|_test\.go$'; then steps+=(check-workflows); fi
# The list of settings is generated, and generate-chart has checked it.
if changed | grep -v '/broker-keys\.yaml$' | grep '^deploy/helm/' >/dev/null; then steps+=(suite-chart); fi
MODULES=$(changed | scripts/modules.sh affected | xargs)
if [[ -n $MODULES ]] && touches '(^|/)go\.(mod|sum)$'; then steps+=(check-modules); fi
packages=$(changed | scripts/packages.sh holding)

check() {
  local status=0
  [[ -z $packages ]] || PACKAGES=$packages nice -n 19 scripts/timed.sh lint scripts/module.sh lint || status=1
  nice -n 19 make --keep-going --old-file=tools "${steps[@]}" MODULES="$MODULES" || status=1
  return "$status"
}

# The checks use the processor time that the tests leave. In bash 3.2, Ctrl-C cannot reach a
# background job, so they get a process group that the trap ends.
log=$(mktemp) tested=$(mktemp)
trap 'rm -f "$log" "$tested"' EXIT
set -m
check </dev/null >"$log" 2>&1 &
checks=$! status=0
set +m
trap 'kill -- "-$checks" 2>/dev/null || true; exit 130' INT TERM HUP
if [[ -n $packages ]]; then
  affected=$(xargs scripts/packages.sh importing <<<"$packages")
  # These tests start a Kubernetes API server.
  touches '^kaas-k8s/' || affected=$(grep -v '^\./kaas-k8s/tests/' <<<"$affected")
  PACKAGES=$affected scripts/timed.sh test scripts/module.sh test 2>&1 | tee "$tested" || status=1
fi
echo "waiting for: lint ${steps[*]}"
wait "$checks" || status=1
cat "$log"
if ((status != 0)); then
  echo "precommit FAILED after $SECONDS s:" >&2
  grep -hE '^(--- FAIL|<== .*FAILED|make.*\*\*\*)' "$tested" "$log" >&2 || true
  exit 1
fi
echo "precommit passed after $SECONDS s"
git status --short
