name: kaas-broker-tests
on:
  push:
    branches: [main]
    paths: &paths
      - kaas-broker/**
      - kaas-codec/**
      - kaas-storage/**
      - kaas-controller/**
      - kaas-coordinator/**
      - kaas-protocol/**
      - kaas-telemetry/**
      - kaas-k8s/api/**
      - README.md
      - docs/**
      - rigs/kafka/**
      - Makefile
      - kaas-auth/**
      - scripts/**
      - .github/workflows/kaas-broker-tests.yml
  pull_request:
    paths: *paths
permissions:
  contents: read
jobs:
  clients:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # the tests build released commits
      - uses: actions/setup-go@v6
        with:
          go-version-file: kaas-broker/go.mod
          cache-dependency-path: "**/go.sum"
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "17"
      - run: sudo apt-get update -qq && sudo apt-get install -y -qq kcat chromium
      - run: make test-clients
      - run: make kafka-tools
      - run: make test-clients-race
