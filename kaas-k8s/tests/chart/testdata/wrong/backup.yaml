# refused: backup.existingSecret is missing
# refused: backup.schedule: "0 2 * *" is not in cron's form
# refused: backup.serviceAccount.name: other pods use "kaas"
# refused: backup: its pods need the path of the volume data, /tmp/data
# refused: backup.restore needs remoteStorage.onRepair
# refused: backup.restore excludes storage.repair, storage.rebuildAssignment
backup: {schedule: "0 2 * *", restore: latest, serviceAccount: {name: kaas}}
storage: {mountPath: /tmp/data, rebuildAssignment: true}
remoteStorage: {url: "s3://cold/kaas"}
