#!/usr/bin/env bash
# build-docs.sh: builds the book into .cache/site. It installs MkDocs and Mermaid if they are missing.
# REPOSITORY_URL  where links to source files lead; without it they are plain text
# SITE_URL        where the site will be published, for its sitemap and its page for errors
set -euo pipefail
# This script also runs in bash 3.2, which macOS has.
cd "$(dirname "$0")/.."
mermaid=11.17.2
mermaid_sha256=6ad2f42c3fc26bbf9e45cbb6d11898972573ea52b33a5f4ff51952899f950ffd
cache=.cache/docs

scripts/venv.sh "$cache/python" <tools/docs/site/requirements.txt
if [[ $(cat "$cache/.complete" 2>/dev/null) != "$mermaid" ]]; then
  scripts/dependencies.sh npm=npm
  # The package has a bundle, so its dependencies are not needed.
  archive=$cache/$(npm pack --silent --pack-destination "$cache" "mermaid@$mermaid")
  shasum --algorithm 256 --check --quiet <<<"$mermaid_sha256  $archive"
  tar -xzOf "$archive" package/dist/mermaid.min.js >"$cache/mermaid.min.js"
  echo "$mermaid" >"$cache/.complete"
fi
# MkDocs is pinned to 1.x, so the warning about version 2 does not apply.
export DISABLE_MKDOCS_2_WARNING=true
PYTHONPYCACHEPREFIX=$cache/bytecode exec "$cache/python/bin/mkdocs" build --config-file tools/docs/site/mkdocs.yml
