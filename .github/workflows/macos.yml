# The portable backend of kaas-storage on APFS. `.ci/run portable` runs the same code on Linux.
name: macos
on:
  push:
    branches: [main]
    paths: ["kaas-storage/**", scripts/cluster.sh, .github/workflows/macos.yml]
  schedule:
    - cron: "13 3 * * 1"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  apfs:
    runs-on: macos-15
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-go@v6
        with:
          go-version: 1.27.x
          check-latest: true
          cache-dependency-path: "**/go.sum"
      - run: make test SUITE=portable
      - name: A broker keeps a record through a kill
        run: |
          go build -o bin/ ./kaas-broker/cmd/kaas
          start() {
            bin/kaas --data-dir "$RUNNER_TEMP/data" &
            until nc -z 127.0.0.1 9092; do kill -0 $!; sleep 1; done
          }
          start
          bin/kaas produce --topic greetings hello
          kill -9 $!
          wait
          start
          bin/kaas consume --topic greetings --from-beginning --max-messages 1 | grep -x hello
          kill $!
          wait
      - name: make cluster works with the bash of macOS, and leaves no broker
        run: |
          make cluster DIR="$RUNNER_TEMP/cluster" &
          for port in 9092 9192 9292; do
            until nc -z 127.0.0.1 "$port"; do kill -0 $!; sleep 1; done
          done
          kill $!
          wait
          for port in 9092 9192 9292; do
            if nc -z 127.0.0.1 "$port"; then exit 1; fi
          done
