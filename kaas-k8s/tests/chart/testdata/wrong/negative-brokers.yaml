# refused: at '/broker/replicaCount': minimum: got -1, want 0
broker:
  replicaCount: -1
