# Copies to Kafka what only kaas has. The Secret "kafka" has the client properties for Kafka.
# See docs/migrate/go-back.md.
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata:
  name: mirror-push
spec:
  authentication:
    type: scram-sha-512
  authorization:
    type: simple
    acls:
      - {resource: {type: topic, name: "*"}, operations: [Read, DescribeConfigs]}
      - {resource: {type: group, name: "*"}, operations: [Describe]}
      - {resource: {type: cluster}, operations: [Describe]}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: mirror-push
spec:
  backoffLimit: 3
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: push
          image: ghcr.io/kaas-rs/kaas:0.1.0
          imagePullPolicy: Never # remove it for an image of your registry
          args:
            - mirror
            - push
            - --bootstrap-server=$(BROKERS)
            - --command-config=/kaas-user/client.properties
            - --target-config=/kafka/client.properties
            - --timeout=5m
          env:
            - {name: BROKERS, valueFrom: {secretKeyRef: {name: mirror-push, key: bootstrap.servers}}}
          resources:
            requests: {cpu: 500m, memory: 256Mi}
            limits: {memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: kaas-user, mountPath: /kaas-user, readOnly: true}
            - {name: kafka, mountPath: /kafka, readOnly: true}
      volumes:
        - {name: kaas-user, secret: {secretName: mirror-push}}
        - {name: kafka, secret: {secretName: kafka}}
