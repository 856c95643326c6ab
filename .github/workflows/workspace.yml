name: workspace
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  workspace:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-go@v6
        with:
          go-version-file: tools/actionlint/go.mod
          cache-dependency-path: "tools/**/go.sum"
      - run: cd tools/actionlint && GOWORK=off go build -o "$GITHUB_WORKSPACE/.cache/bin/" tool
      - run: .cache/bin/actionlint
      - run: scripts/check-workflows.sh
      - run: scripts/check-designs.sh
      - run: scripts/lint-scripts.sh
      - run: scripts/lint-web.sh
  compatibility:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.work
          cache-dependency-path: "**/go.sum"
      - run: make check-api
