apiVersion: v2
name: kaas
description: A Kafka broker that keeps its records on a volume which all brokers share
type: application
version: 0.1.0
appVersion: 0.1.0
# The suffix lets versions such as 1.31.2-gke.100 match. 1.27 is the first with unhealthyPodEvictionPolicy.
kubeVersion: ">=1.27.0-0"
keywords: [kafka, broker, streaming]
annotations:
  artifacthub.io/category: streaming-messaging
  artifacthub.io/license: Apache-2.0
