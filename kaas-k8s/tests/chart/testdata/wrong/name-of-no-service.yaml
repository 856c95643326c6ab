# refused: The name "1.kaas" cannot be that of a Service.
fullnameOverride: 1.kaas
