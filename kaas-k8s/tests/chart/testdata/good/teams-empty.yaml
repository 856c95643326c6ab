# expect ConfigMap/kaas-teams {{ index .data "teams.json" }} = {"teams":[]}
# expect StatefulSet/kaas {{ range .spec.template.spec.volumes }}{{ .name }} {{ end }} = data kaas-teams
teams: []
