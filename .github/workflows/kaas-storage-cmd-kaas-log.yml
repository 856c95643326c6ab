name: kaas-storage/cmd/kaas-log
on:
  push:
    branches: [main]
    paths:
      - kaas-storage/**
      - kaas-codec/**
      - scripts/**
      - tools/lint/**
      - .golangci.yml
      - .github/workflows/module.yml
      - .github/workflows/kaas-storage-cmd-kaas-log.yml
  pull_request:
    paths:
      - kaas-storage/**
      - kaas-codec/**
      - scripts/**
      - tools/lint/**
      - .golangci.yml
      - .github/workflows/module.yml
      - .github/workflows/kaas-storage-cmd-kaas-log.yml
permissions:
  contents: read
jobs:
  module:
    uses: ./.github/workflows/module.yml
    with:
      module: kaas-storage/cmd/kaas-log
