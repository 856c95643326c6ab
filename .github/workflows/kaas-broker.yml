name: kaas-broker
on:
  push:
    branches: [main]
    paths:
      - kaas-broker/**
      - kaas-codec/**
      - kaas-storage/**
      - kaas-controller/**
      - kaas-coordinator/**
      - kaas-protocol/**
      - kaas-auth/**
      - scripts/**
      - tools/lint/**
      - .golangci.yml
      - .github/workflows/module.yml
      - .github/workflows/kaas-broker.yml
  pull_request:
    paths:
      - kaas-broker/**
      - kaas-codec/**
      - kaas-storage/**
      - kaas-controller/**
      - kaas-coordinator/**
      - kaas-protocol/**
      - kaas-auth/**
      - scripts/**
      - tools/lint/**
      - .golangci.yml
      - .github/workflows/module.yml
      - .github/workflows/kaas-broker.yml
permissions:
  contents: read
jobs:
  module:
    uses: ./.github/workflows/module.yml
    with:
      module: kaas-broker
