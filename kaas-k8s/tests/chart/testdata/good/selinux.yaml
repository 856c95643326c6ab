# One SELinux level reaches the brokers, the backups and the storage check.
# expect StatefulSet/kaas {{ .spec.template.spec.securityContext.seLinuxOptions.level }} = s0:c123,c456
# expect CronJob/kaas-backup {{ .spec.jobTemplate.spec.template.spec.securityContext.seLinuxOptions.level }} = s0:c123,c456
# expect Job/kaas-test {{ .spec.template.spec.securityContext.seLinuxOptions.level }} = s0:c123,c456
storage: {className: cephfs}
backup: {schedule: "0 2 * * *", existingSecret: restic}
broker:
  replicaCount: 3
  podSecurityContext:
    seLinuxOptions: {level: "s0:c123,c456"}
