# refused: broker.peerPort 8080 is taken by the health server.
# refused: broker.rack would hide the rack from broker.rack.topologyKey.
# refused: storage.annotations: helm.sh/resource-policy must include keep
# refused: storage.pool[0].annotations: argocd.argoproj.io/sync-options must include Prune=false,Delete=false
# refused: there is no alert KaasVolumeAlmostFul. Did you mean KaasVolumeAlmostFull?
# refused: observability.alerts.rules.KaasNoController has no threshold.
broker:
  peerPort: 8080
  rack: {topologyKey: topology.kubernetes.io/zone}
  config: {broker.rack: a}
storage:
  annotations: {helm.sh/resource-policy: delete}
  pool:
    - {name: bulk, size: 1Gi, annotations: {argocd.argoproj.io/sync-options: Delete=false}}
observability:
  alerts:
    rules:
      KaasVolumeAlmostFul: {threshold: 0.2}
      KaasNoController: {threshold: 1}
