#!/usr/bin/env bash
# install.sh [addons]: installs the packages of conda.txt from conda-forge into $KAAS_RIG_HOME/conda, with
# micromamba. build.sh then links those programs instead of compiling them. With "addons" it
# installs those of addons.txt, which only the nightly tests run, into $KAAS_RIG_HOME/addons.
# KAAS_RIG_KUBERNETES  another version of Kubernetes than that of conda.txt, such as 1.29.4
set -euo pipefail
# shellcheck source=lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

need flock micromamba
lock
list=conda.txt
[[ ${1:-} != addons ]] || list=addons.txt CONDA=$RIG/addons
wanted=$RIG/$list
sed -E "s/^(kubernetes-(client|node|server))==(.*)/\1==${KAAS_RIG_KUBERNETES:-\\3}/" "$HERE/$list" >"$wanted"
cmp -s "$wanted" "$CONDA/.installed" && exit
say "installing $(grep -v '^#' "$wanted" | xargs)"
rm -rf "$CONDA"
micromamba create --yes --quiet --prefix "$CONDA" --override-channels --channel conda-forge \
	--file "$wanted" >&2 9>&- || {
	rm -rf "$CONDA"
	die "micromamba has failed"
}
cp "$wanted" "$CONDA/.installed"
