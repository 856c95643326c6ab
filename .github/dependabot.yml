# Each entry makes one pull request a week. Security updates come at once, in a group of their own.
version: 2
updates:
  # One group, because the modules of go.work must agree on their versions.
  - package-ecosystem: gomod
    directories:
      - /kaas-codec
      - /kaas-auth
      - /kaas-storage
      - /kaas-s3
      - /kaas-protocol
      - /kaas-coordinator
      - /kaas-controller
      - /kaas-k8s/api
      - /kaas-k8s
      - /kaas-broker
      - /kaas-telemetry
      - /kaas-storage/examples/journal
      - /kaas-storage/cmd/kaas-log
      - /kaas-broker/cmd/kaas
      - /kaas-operator
      - /kaas-broker/tests
      - /kaas-k8s/tests
    schedule:
      interval: weekly
    commit-message:
      prefix: build
    ignore:
      - dependency-name: github.com/kaas-rs/kaas/* # make pin moves these
    groups:
      modules:
        patterns: ["*"]
      modules-security:
        applies-to: security-updates
        patterns: ["*"]

  - package-ecosystem: gomod
    directories:
      - /tools/*
      - /rigs/*
    schedule:
      interval: weekly
    commit-message:
      prefix: build
    allow:
      - dependency-type: all # go.mod marks the module of a tool as indirect
    ignore:
      - dependency-name: github.com/kaas-rs/kaas/*
    groups:
      tools:
        patterns: ["*"]
      tools-security:
        applies-to: security-updates
        patterns: ["*"]

  # The Kubernetes that rigs/k8s-rig builds. Tests choose its minor versions.
  - package-ecosystem: gomod
    directories:
      - /rigs/k8s-rig/mods/*
    schedule:
      interval: weekly
    commit-message:
      prefix: build
    ignore:
      - dependency-name: "*"
        update-types: [version-update:semver-major, version-update:semver-minor]
    groups:
      rig:
        patterns: ["*"]

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: weekly
    commit-message:
      prefix: ci
    groups:
      workflows:
        patterns: ["*"]

  - package-ecosystem: docker
    directory: /
    schedule:
      interval: weekly
    commit-message:
      prefix: build
    groups:
      images:
        patterns: ["*"]
