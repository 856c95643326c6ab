name: Bug report
description: Report that kaas fails, or behaves differently from Apache Kafka. For a vulnerability, follow SECURITY.md.
body:
  - type: textarea
    id: observed
    attributes:
      label: What happened
      description: What you did, what you expected, and when it failed.
    validations:
      required: true
  - type: textarea
    id: report
    attributes:
      label: Report
      description: >-
        Attach the archive of `kaas doctor --report report.tar.gz`, or say why you cannot.
        `docs/operate/troubleshooting.md#report-a-bug` has the
        command for Kubernetes. The archive has no records or credentials, but it names hosts, topics,
        groups and users: read it before you publish it.
    validations:
      required: true
  - type: textarea
    id: client
    attributes:
      label: Client
      description: The library, its version, its error, and its settings without passwords.
  - type: textarea
    id: logs
    attributes:
      label: Logs
      description: The brokers' logs from that time. The archive does not contain them.
      render: text
