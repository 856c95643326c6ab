#!/usr/bin/env bash
# import.sh NAME:TAG ARCHIVE: imports an OCI image archive, of one platform or several, into the
# cluster under that name. Pods use it with imagePullPolicy IfNotPresent or Never.
set -euo pipefail
# shellcheck source=lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

[ $# = 2 ] || die "usage: import.sh NAME:TAG ARCHIVE"
[ -f "$2" ] || die "$2 is not a file"
built rigtool ctr
import_image --index-name "$("$BIN/rigtool" reference "$1")" <"$2"
