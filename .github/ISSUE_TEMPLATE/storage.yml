name: Storage report
description: Share how kaas runs on your file system, or report that it is slow or unsafe there.
title: "storage: "
body:
  - type: input
    id: storage
    attributes:
      label: File system
      description: The product, its tier or size, and any provisioned throughput or IOPS.
    validations:
      required: true
  - type: input
    id: version
    attributes:
      label: Version
      description: The output of `kaas --version`.
    validations:
      required: true
  - type: textarea
    id: report
    attributes:
      label: Report
      description: >-
        The output of `kaas check-storage DIR --speed --json`, or of `helm test` with the values
        `test.speed` and `test.json`. It contains host names, paths and mount options, such as the
        server's address: remove what you do not want to publish.
      render: json
    validations:
      required: true
  - type: textarea
    id: observed
    attributes:
      label: What you observed
      description: Your workload, and what was slower than you expected, if anything.
