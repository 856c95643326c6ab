# Runs tests on the NFS rig, which takes packages from Debian and so needs a container.
name: nfs
on:
  workflow_call:
    inputs:
      command:
        description: a call of .ci/run or of make nightly
        required: true
        type: string
      minutes:
        description: time limit
        default: 30
        type: number
permissions:
  contents: read
jobs:
  run:
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      # --init reaps the virtual machines that tests power off. The other options let tests
      # mount the simulated file server with FUSE.
      options: --init --device /dev/fuse --cap-add SYS_ADMIN --security-opt apparmor=unconfined
    timeout-minutes: ${{ inputs.minutes }}
    env:
      COMMAND: ${{ inputs.command }}
    steps:
      # Without git, the checkout would be no clone.
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v6
      - uses: actions/setup-go@v6
        with:
          go-version: 1.27.x
          check-latest: true
          cache-dependency-path: "**/go.sum"
      - run: |
          git config --global --add safe.directory "$PWD"
          bash -c "$COMMAND"
