# The Helm test can run kaas doctor.
# expect Pod/kaas-test {{range .spec.initContainers}}{{.name}} {{end}} = produce consume
# expect Pod/kaas-test {{range .spec.containers}}{{.args}}{{end}} = [doctor --bootstrap-server kaas-bootstrap:9092 --accept=backup --accept=acls]
test:
  doctor:
    enabled: true
    accept: [backup, acls]
