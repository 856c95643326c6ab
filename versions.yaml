# The one list of module versions. A tag is `<module>/<version>`, for example `kaas-storage/v0.1.0`.
# A module is released when its line here changes and its CHANGELOG.md has a heading for that version.
modules:
  kaas-codec: v0.1.0
  kaas-auth: v0.1.0
  kaas-storage: v0.1.0
  kaas-protocol: v0.1.0
  kaas-coordinator: v0.1.0
  kaas-controller: v0.1.0
  kaas-k8s/api: v0.1.0
  kaas-broker: v0.1.0
  kaas-telemetry: v0.1.0
# Never tagged: they hold programs, examples, tests and tools only.
untagged:
  - kaas-broker/cmd/kaas
  - kaas-storage/cmd/kaas-log
  - kaas-k8s
  - kaas-operator
  - kaas-storage/examples/journal
  - kaas-broker/tests
  - kaas-k8s/tests
  - tools/lint
  - tools/actionlint
  - tools/controller-gen
  - tools/crds
  - tools/design
  - tools/collector
