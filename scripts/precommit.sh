#!/usr/bin/env bash
# precommit.sh: generates and formats, and then lints and tests the changed modules and those that
# depend on them. `make precommit` builds the linters first.
# BASE  the branch or commit that the change is compared with (default: origin/main, else main)
set -euo pipefail
cd "$(dirname "$0")/.."
base=${BASE:-$(git rev-parse --quiet --verify origin/main || echo main)}
base=$(git merge-base "$base" HEAD)

changed() { git diff --name-only --no-renames "$base" && git ls-files --others --exclude-standard; }
# touches PATTERN: whether a changed file matches.
touches() { grep -qE "$1" <<<"$(changed)"; }

if [[ -z $(changed) ]]; then
  echo "nothing has changed since $(git log -1 --format='%h (%s)' "$base"); BASE=COMMIT compares with another commit"
  exit 0
fi

# These generators are slow or need protoc, and have few inputs.
if touches '\.proto$|^scripts/generate-protos'; then make generate-protos; fi
if touches '^kaas-k8s/api/|^tools/controller-gen/|^scripts/generate-crds'; then make generate-crds; fi
if touches '^docs/benchmarks/|^kaas-broker/tests/bench/'; then make generate-tables; fi
if touches '^kaas-broker/config/'; then make generate-chart; fi
if touches '^(kaas-|deploy/|tools/(api|docs|inventory)/|releases\.txt)'; then make reference update-api; fi

changed | while read -r file; do
  if [[ $file == *.go && $file != */testdata/* && -f $file ]]; then "$TOOLS/gofumpt" -w "$file"; fi
done

MODULES=$(changed | scripts/modules.sh affected | xargs)
export MODULES
steps=(check-docs)
if touches '^(scripts|rigs|tools|deploy)/.*\.(sh|py|go)$|^\.ci/|/statuspage/assets/'; then steps+=(lint-support); fi
if touches '^\.(github|ci)/|^versions\.yaml'; then steps+=(check-workflows); fi
# The list of settings is generated, and generate-chart has checked it.
if changed | grep -v '/broker-keys\.yaml$' | grep '^deploy/helm/' >/dev/null; then steps+=(test-chart); fi
if [[ -n $MODULES ]]; then
  echo "modules to check: $MODULES"
  if touches '(^|/)go\.(mod|sum)$'; then steps+=(check-modules); fi
  steps+=(lint-modules)
fi

# The checks use the processor time that the tests leave. The trap lets Ctrl-C reach them.
log=$(mktemp) tested=$(mktemp)
trap 'rm -f "$log" "$tested"' EXIT
(trap - INT && exec nice -n 19 make --keep-going --old-file=tools "${steps[@]}") >"$log" 2>&1 &
checks=$! status=0
[[ -z $MODULES ]] || make test 2>&1 | tee "$tested" || status=1
echo "waiting for: ${steps[*]}"
wait "$checks" || status=1
cat "$log"
if ((status != 0)); then
  echo "precommit FAILED after $SECONDS s:" >&2
  grep -hE '^(--- FAIL|failed:|make.*\*\*\*)' "$tested" "$log" >&2 || true
  exit 1
fi
echo "precommit passed after $SECONDS s"
git status --short
