name: kaas-operator
on:
  push:
    branches: [main]
    paths:
      - kaas-operator/**
      - kaas-k8s/api/**
      - kaas-auth/**
      - kaas-telemetry/**
      - scripts/**
      - tools/lint/**
      - .golangci.yml
      - .github/workflows/module.yml
      - .github/workflows/kaas-operator.yml
  pull_request:
    paths:
      - kaas-operator/**
      - kaas-k8s/api/**
      - kaas-auth/**
      - kaas-telemetry/**
      - scripts/**
      - tools/lint/**
      - .golangci.yml
      - .github/workflows/module.yml
      - .github/workflows/kaas-operator.yml
permissions:
  contents: read
jobs:
  module:
    uses: ./.github/workflows/module.yml
    with:
      module: kaas-operator
