# What takes too long for each change: the jobs of tools/jobs/table.go, each on its own machine.
name: nightly
on:
  schedule:
    - cron: "43 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  table:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      ubuntu: ${{ steps.names.outputs.ubuntu }}
      debian: ${{ steps.names.outputs.debian }}
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-go@v6
        with:
          go-version: 1.27.x
          check-latest: true
          cache: false
      # The jobs overload-* need cgroup v1, which GitHub's machines lack.
      - id: names
        run: |
          GOWORK=off go build -C tools/jobs -o "$RUNNER_TEMP/jobs" .
          "$RUNNER_TEMP/jobs" -list >"$RUNNER_TEMP/names"
          echo "ubuntu=$(grep -Ev '^(nfs|overload)-' "$RUNNER_TEMP/names" | jq -Rnc '[inputs]')" >>"$GITHUB_OUTPUT"
          echo "debian=$(grep '^nfs-' "$RUNNER_TEMP/names" | jq -Rnc '[inputs]')" >>"$GITHUB_OUTPUT"
  ubuntu:
    needs: table
    strategy:
      fail-fast: false
      matrix:
        job: ${{ fromJSON(needs.table.outputs.ubuntu) }}
    uses: ./.github/workflows/stages.yml
    with:
      command: make nightly JOB=${{ matrix.job }}
  debian:
    needs: table
    strategy:
      fail-fast: false
      matrix:
        job: ${{ fromJSON(needs.table.outputs.debian) }}
    uses: ./.github/workflows/nfs.yml
    with:
      command: make nightly JOB=${{ matrix.job }}
      minutes: 60
