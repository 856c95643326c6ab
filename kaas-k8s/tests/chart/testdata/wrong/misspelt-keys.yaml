# refused: broker.config: auto.create.topic.enable is not a key of a broker. Did you mean auto.create.topics.enable?
# refused: retention.ms is not a key of a broker. Did you mean log.retention.ms?
# refused: kaas.storage.alow.unsafe is not a key of a broker. Did you mean kaas.storage.allow.unsafe?
# refused: xyzzy is not a key of a broker. Remove it
# refused: Did you mean listener.name.plain.max.connections?
# refused: listener.name.plian.max.connections names no listener. The listeners are plain,
broker:
  config:
    auto.create.topic.enable: false
    retention.ms: 1000
    kaas.storage.alow.unsafe: true
    xyzzy: 1
    listener.name.plain.max.conections: 5
    listener.name.plian.max.connections: 5
