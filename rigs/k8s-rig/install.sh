#!/usr/bin/env bash
# install.sh: installs the packages of conda.txt from conda-forge into $KAAS_RIG_HOME/conda, with
# micromamba. build.sh then links those programs instead of compiling them.
set -euo pipefail
# shellcheck source=lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

need flock micromamba
lock
cmp -s "$HERE/conda.txt" "$CONDA/.installed" && exit
say "installing $(grep -v '^#' "$HERE/conda.txt" | xargs)"
rm -rf "$CONDA"
micromamba create --yes --quiet --prefix "$CONDA" --override-channels --channel conda-forge \
	--file "$HERE/conda.txt" >&2 9>&- || {
	rm -rf "$CONDA"
	die "micromamba has failed"
}
cp "$HERE/conda.txt" "$CONDA/.installed"
