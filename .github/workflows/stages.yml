# Runs stages of .ci/run, or nightly jobs, as root on one machine. The other workflows call it.
name: stages
on:
  workflow_call:
    inputs:
      command:
        description: a call of .ci/run or of make nightly
        required: true
        type: string
      modules:
        description: folders of the modules to check; all if empty
        default: ""
        type: string
permissions:
  contents: read
jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    env:
      COMMAND: ${{ inputs.command }}
      MODULES: ${{ inputs.modules }}
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # tests and checks build released commits
      - uses: actions/setup-go@v6
        with:
          go-version: 1.27.x
          check-latest: true
          cache-dependency-path: "**/go.sum"
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
      - uses: actions/setup-node@v6
        with:
          node-version: "26"
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      # Root installs packages and mounts file systems. Git trusts only a clone of its own user.
      - run: |
          sudo chown -R root .
          sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" bash -c "$COMMAND"
      # The runner saves Go's caches as its own user. A stage need not have created them.
      - if: always()
        run: |
          sudo chown -R "$USER" .
          for cache in "$(go env GOCACHE)" "$(go env GOMODCACHE)"; do
            sudo mkdir -p "$cache"
            sudo chown -R "$USER" "$cache"
          done
