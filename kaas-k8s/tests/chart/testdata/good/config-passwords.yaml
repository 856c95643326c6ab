# Passwords are in a Secret, unless they refer to a variable.
# expect Secret/kaas-config {{ .data }} = map[listener.name.plain.plain.sasl.jaas.config:YSRi ssl.key.password:aHVudGVyMg==]
# expect StatefulSet/kaas {{ (index .spec.template.spec.containers 0).args }} = [--override=listener.name.plain.plain.sasl.jaas.config=$(LISTENER_NAME_PLAIN_PLAIN_SASL_JAAS_CONFIG) --override=listener.name.plain.ssl.key.password=$(OWN)]
# expect StatefulSet/kaas {{ len (index .spec.template.metadata.annotations "kaas.rs/config-checksum") }} = 64
# expect StatefulSet/kaas {{ range (index .spec.template.spec.containers 0).env }}{{ if eq .name "KAAS_SSL_KEY_PASSWORD" }}{{ or .value .valueFrom }}{{ end }}{{ end }} = map[secretKeyRef:map[key:ssl.key.password name:kaas-config]]
# expect StatefulSet/kaas {{ range (index .spec.template.spec.containers 0).env }}{{ if eq .name "LISTENER_NAME_PLAIN_PLAIN_SASL_JAAS_CONFIG" }}{{ or .value .valueFrom }}{{ end }}{{ end }} = map[secretKeyRef:map[key:listener.name.plain.plain.sasl.jaas.config name:kaas-config]]
broker:
  config:
    ssl.key.password: hunter2
    listener.name.plain.plain.sasl.jaas.config: a$$b
    listener.name.plain.ssl.key.password: $(OWN)
