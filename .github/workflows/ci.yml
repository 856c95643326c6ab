# What a change must pass. `.ci/run STAGE` repeats a job in a clone.
name: ci
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
jobs:
  modules:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      list: ${{ steps.modules.outputs.list }}
    steps:
      - uses: actions/checkout@v6
      - id: modules
        run: echo "list=$(scripts/modules.sh all | jq -Rnc '[inputs]')" >>"$GITHUB_OUTPUT"
  module:
    needs: modules
    strategy:
      fail-fast: false
      matrix:
        module: ${{ fromJSON(needs.modules.outputs.list) }}
    uses: ./.github/workflows/stages.yml
    with:
      command: .ci/run module
      modules: ${{ matrix.module }}
  repository:
    strategy:
      fail-fast: false
      matrix:
        include:
          - stages: static
          - stages: portable
          - stages: simulation
          - stages: clients
          - stages: apache
          - stages: cluster
          - stages: kubernetes
          - stages: image
    uses: ./.github/workflows/stages.yml
    with:
      command: .ci/run ${{ matrix.stages }}
  nfs:
    uses: ./.github/workflows/nfs.yml
    with:
      command: .ci/run nfs
