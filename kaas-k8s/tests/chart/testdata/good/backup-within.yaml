# A shorter minimum age, and no download from the repository.
# expect CronJob/kaas-backup {{ with .spec.jobTemplate.spec.template.spec }}{{ slice (index .containers 0).args 8 16 }}{{ end }} = [--read-back 0 --keep-daily 7 --keep-weekly 4 --keep-within 0h]
backup:
  schedule: "@daily"
  existingSecret: restic
  scrub: {percent: 0, readBack: "0"}
  keep: {within: 0h}
