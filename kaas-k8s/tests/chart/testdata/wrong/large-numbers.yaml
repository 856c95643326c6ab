# refused: broker.config.log.retention.ms: Helm cannot keep a number this large exactly. Put it in quotes
# refused: broker.fsyncMaxLatencyMs: Helm cannot keep a number this large exactly.
broker:
  fsyncMaxLatencyMs: 9007199254740993
  config: {log.retention.ms: 9223372036854775807}
