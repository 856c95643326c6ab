# golangci-lint, run in each module with the workspace off. Strict where a finding is a bug or a habit of this project,
# silent where it would be taste.
version: "2"
run:
  tests: true
linters:
  default: none
  enable:
    - asciicheck
    - bidichk
    - bodyclose
    - copyloopvar
    - depguard
    - durationcheck
    - errcheck
    - errname
    - errorlint
    - exhaustive
    - fatcontext
    - forbidigo
    - funlen
    - gocheckcompilerdirectives
    - gochecknoinits
    - goprintffuncname
    - govet
    - ineffassign
    - intrange
    - makezero
    - mirror
    - misspell
    - nilerr
    - noctx
    - nolintlint
    - nosprintfhostport
    - perfsprint
    - predeclared
    - revive
    - staticcheck
    - unconvert
    - unparam
    - unused
    - usestdlibvars
    - usetesting
    - wastedassign
    - zerologlint
  settings:
    depguard:
      rules:
        # Each folder of kaas-broker/internal imports only earlier ones: see kaas-broker/DESIGN.md.
        broker-base:
          files: ["**/kaas-broker/internal/base/**", "!$test"]
          list-mode: lax
          deny: &later-broker-layer
            - pkg: github.com/kaas-rs/kaas/kaas-broker/internal/
              desc: a layer imports only earlier layers
          allow: [&base github.com/kaas-rs/kaas/kaas-broker/internal/base]
        broker-settings:
          files: ["**/kaas-broker/internal/settings/**", "!$test"]
          list-mode: lax
          deny: *later-broker-layer
          allow: [*base, &settings github.com/kaas-rs/kaas/kaas-broker/internal/settings]
        broker-adminapi:
          files: ["**/kaas-broker/internal/adminapi/**", "!$test"]
          list-mode: lax
          deny: *later-broker-layer
          allow: [*base, *settings, &adminapi github.com/kaas-rs/kaas/kaas-broker/internal/adminapi]
        broker-disk:
          files: ["**/kaas-broker/internal/disk/**", "!$test"]
          list-mode: lax
          deny: *later-broker-layer
          allow: [*base, *settings, *adminapi, &disk github.com/kaas-rs/kaas/kaas-broker/internal/disk]
        broker-metadata:
          files: ["**/kaas-broker/internal/metadata/**", "!$test"]
          list-mode: lax
          deny: *later-broker-layer
          allow: [*base, *settings, *adminapi, *disk, &metadata github.com/kaas-rs/kaas/kaas-broker/internal/metadata]
        broker-leader:
          files: ["**/kaas-broker/internal/leader/**", "!$test"]
          list-mode: lax
          deny: *later-broker-layer
          allow: [*base, *settings, *adminapi, *disk, *metadata, &leader github.com/kaas-rs/kaas/kaas-broker/internal/leader]
        broker-kafka:
          files: ["**/kaas-broker/internal/kafka/**", "!$test"]
          list-mode: lax
          deny: *later-broker-layer
          allow: [*base, *settings, *adminapi, *disk, *metadata, *leader, &kafka github.com/kaas-rs/kaas/kaas-broker/internal/kafka]
        broker-admin:
          files: ["**/kaas-broker/internal/admin/**", "!$test"]
          list-mode: lax
          deny: *later-broker-layer
          allow: [*base, *settings, *adminapi, *disk, *metadata, *leader, *kafka, &admin github.com/kaas-rs/kaas/kaas-broker/internal/admin]
        broker-cluster:
          files: ["**/kaas-broker/internal/cluster/**", "!$test"]
          list-mode: lax
          deny: *later-broker-layer
          allow: [*base, *settings, *adminapi, *disk, *metadata, *leader, *kafka, *admin, &cluster github.com/kaas-rs/kaas/kaas-broker/internal/cluster]
        broker-status:
          files: ["**/kaas-broker/internal/status/**", "!$test"]
          list-mode: lax
          deny: *later-broker-layer
          allow: [*base, *settings, *adminapi, *disk, *metadata, *leader, *kafka, *cluster, &status github.com/kaas-rs/kaas/kaas-broker/internal/status]
        broker-offline:
          files: ["**/kaas-broker/internal/offline/**", "!$test"]
          list-mode: lax
          deny: *later-broker-layer
          allow: [*base, *settings, *adminapi, *disk, *metadata, &offline github.com/kaas-rs/kaas/kaas-broker/internal/offline]
        broker-cli:
          files: ["**/kaas-broker/internal/cli/**", "!$test"]
          list-mode: lax
          deny: *later-broker-layer
          allow: [*base, *settings, *adminapi, *disk, *metadata, *offline, &cli github.com/kaas-rs/kaas/kaas-broker/internal/cli]
        # The same for the layers of kaas-storage: see kaas-storage/DESIGN.md. Go itself keeps them
        # from importing the root, which imports them all.
        storage-logdir:
          files: ["**/kaas-storage/internal/logdir/**", "!$test"]
          list-mode: lax
          deny:
            - &no-segment {pkg: github.com/kaas-rs/kaas/kaas-storage/internal/segment, desc: &order a layer imports only earlier layers}
            - &no-readahead {pkg: github.com/kaas-rs/kaas/kaas-storage/internal/readahead, desc: *order}
            - &no-producers {pkg: github.com/kaas-rs/kaas/kaas-storage/internal/producers, desc: *order}
            - &no-claim {pkg: github.com/kaas-rs/kaas/kaas-storage/internal/claim, desc: *order}
            - &no-manifest {pkg: github.com/kaas-rs/kaas/kaas-storage/internal/manifest, desc: *order}
            - &no-volume {pkg: github.com/kaas-rs/kaas/kaas-storage/internal/volume, desc: *order}
            - &no-recovery {pkg: github.com/kaas-rs/kaas/kaas-storage/internal/recovery, desc: *order}
        storage-segment:
          files: ["**/kaas-storage/internal/segment/**", "!$test"]
          list-mode: lax
          deny: [*no-readahead, *no-producers, *no-claim, *no-manifest, *no-volume, *no-recovery]
        storage-readahead:
          files: ["**/kaas-storage/internal/readahead/**", "!$test"]
          list-mode: lax
          deny: [*no-producers, *no-claim, *no-manifest, *no-volume, *no-recovery]
        storage-producers:
          files: ["**/kaas-storage/internal/producers/**", "!$test"]
          list-mode: lax
          deny: [*no-claim, *no-manifest, *no-volume, *no-recovery]
        storage-claim:
          files: ["**/kaas-storage/internal/claim/**", "!$test"]
          list-mode: lax
          deny: [*no-manifest, *no-volume, *no-recovery]
        storage-manifest:
          files: ["**/kaas-storage/internal/manifest/**", "!$test"]
          list-mode: lax
          deny: [*no-volume, *no-recovery]
        storage-volume:
          files: ["**/kaas-storage/internal/volume/**", "!$test"]
          list-mode: lax
          deny: [*no-recovery]
    exhaustive:
      default-signifies-exhaustive: true
    forbidigo:
      forbid:
        - pattern: ^panic$
          msg: input and disk data never panic; return an error
        - pattern: ^fmt\.Print.*$
          msg: libraries log through the zerolog.Logger in their options
      analyze-types: false
    funlen:
      lines: 60
      statements: -1
      ignore-comments: true
    govet:
      enable:
        - nilness
        - unusedwrite
    misspell:
      locale: US
      ignore-rules: [exportfs, produse, protocl] # a program, and typos that tests make on purpose
    nolintlint:
      require-explanation: true
      require-specific: true
    perfsprint:
      errorf: false
      strconcat: false
      concat-loop: false
    revive:
      rules:
        - name: context-as-argument
        - name: dot-imports
        - name: error-return
        - name: error-strings
        - name: exported
        - name: package-comments
        - name: receiver-naming
        - name: superfluous-else
        - name: unexported-return
        - name: unreachable-code
        - name: waitgroup-by-value
    staticcheck:
      checks: ["all", "-ST1000", "-ST1003", "-QF1001", "-QF1008", "-QF1010"]
  exclusions:
    generated: strict
    presets:
      - std-error-handling
    rules:
      - path: _test\.go
        linters: [bodyclose, errcheck, exhaustive, forbidigo, funlen, goprintffuncname, noctx, perfsprint, unparam]
      # Conformance tests, which are tables in packages of their own.
      - path: (storagetest|vfstest)/
        linters: [funlen, perfsprint, unparam]
      - path: (^|/)cmd/
        linters: [forbidigo]
issues:
  max-issues-per-linter: 0
  max-same-issues: 0
