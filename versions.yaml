# The version of every module of the workspace, dependencies first. A tag is `<module>/<version>`,
# for example `kaas-storage/v0.1.0`. The archives, the image and the chart have the version of
# kaas-broker/cmd/kaas. tools/release/README.md says how to release.
modules:
  kaas-codec: v0.1.0
  kaas-auth: v0.1.0
  kaas-storage: v0.1.0
  kaas-s3: v0.1.0
  kaas-protocol: v0.1.0
  kaas-coordinator: v0.1.0
  kaas-controller: v0.1.0
  kaas-k8s/api: v0.1.0
  kaas-k8s: v0.1.0
  kaas-broker: v0.1.0
  kaas-telemetry: v0.1.0
  kaas-storage/examples/journal: v0.1.0
  kaas-storage/cmd/kaas-log: v0.1.0
  kaas-broker/cmd/kaas: v0.1.0
  kaas-operator: v0.1.0
  kaas-broker/tests: v0.1.0
  kaas-k8s/tests: v0.1.0
# Tools for working on kaas. Like the modules below rigs/, they are outside of the workspace.
untagged:
  - tools/actionlint
  - tools/collector
  - tools/controller-gen
  - tools/crds
  - tools/docs
  - tools/inventory
  - tools/jobs
  - tools/lint
  - tools/release
