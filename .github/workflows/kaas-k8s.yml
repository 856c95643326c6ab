name: kaas-k8s
on:
  push:
    branches: [main]
    paths:
      - kaas-codec/**
      - kaas-storage/**
      - kaas-controller/**
      - kaas-k8s/**
      - kaas-auth/**
      - scripts/**
      - tools/lint/**
      - .golangci.yml
      - .github/workflows/module.yml
      - .github/workflows/kaas-k8s.yml
  pull_request:
    paths:
      - kaas-codec/**
      - kaas-storage/**
      - kaas-controller/**
      - kaas-k8s/**
      - kaas-auth/**
      - scripts/**
      - tools/lint/**
      - .golangci.yml
      - .github/workflows/module.yml
      - .github/workflows/kaas-k8s.yml
permissions:
  contents: read
jobs:
  module:
    uses: ./.github/workflows/module.yml
    with:
      module: kaas-k8s
