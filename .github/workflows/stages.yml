# Runs stages of .ci/run on one machine. The other workflows call it.
name: stages
on:
  workflow_call:
    inputs:
      stages:
        description: stages of .ci/run, separated by spaces
        required: true
        type: string
      modules:
        description: folders of the modules to check; all if empty
        default: ""
        type: string
      minutes:
        description: time limit
        default: 60
        type: number
permissions:
  contents: read
jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.minutes }}
    env:
      STAGES: ${{ inputs.stages }}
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
          java-version: "17"
      # Root installs packages and mounts file systems. Git trusts only a clone of its own user.
      - run: |
          sudo chown -R root .
          read -ra stages <<<"$STAGES"
          sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" .ci/run "${stages[@]}"
      # The runner saves Go's caches as its own user. A stage need not have created them.
      - if: always()
        run: |
          sudo chown -R "$USER" .
          for cache in "$(go env GOCACHE)" "$(go env GOMODCACHE)"; do
            sudo mkdir -p "$cache"
            sudo chown -R "$USER" "$cache"
          done
