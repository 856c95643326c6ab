name: kaas-k8s-tests
on:
  push:
    branches: [main]
    paths: &paths
      - kaas-k8s/**
      - kaas-broker/**
      - kaas-codec/**
      - kaas-storage/**
      - kaas-controller/**
      - kaas-coordinator/**
      - kaas-protocol/**
      - deploy/crds/**
      - tools/controller-gen/**
      - tools/crds/**
      - kaas-auth/**
      - scripts/**
      - .github/workflows/kaas-k8s-tests.yml
  pull_request:
    paths: *paths
permissions:
  contents: read
jobs:
  schema:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-go@v6
        with:
          go-version-file: kaas-k8s/tests/go.mod
          cache-dependency-path: "**/go.sum"
      - run: scripts/generate-crds.sh check
      - run: cd kaas-k8s/tests && GOWORK=off go vet ./...
      - run: cd kaas-k8s/tests && GOWORK=off go test -race ./topics ./users
