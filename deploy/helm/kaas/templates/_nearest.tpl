{{/*
nearest takes (list WANTED NAMES) and gives the name that shares the most pairs and triples of letters with WANTED, or
nothing if none shares half. An edit distance would take Helm seconds for each key.
*/}}
{{- define "kaas.nearest" -}}
{{- $wanted := printf "^%s$" (index . 0 | lower | trunc 100 | replace "-" ".") -}}
{{- $parts := list -}}
{{- range $size := list 2 3 -}}
{{- range until (int (sub (add1 (len $wanted)) $size)) -}}
{{- $parts = append $parts (substr . (int (add . $size)) $wanted) -}}
{{- end -}}
{{- end -}}
{{- $best := "" -}}
{{- $bestScore := 499 -}}
{{- range index . 1 -}}
{{- $name := printf "^%s$" (lower .) -}}
{{- $shared := 0 -}}
{{- range $parts }}{{ if contains . $name }}{{ $shared = add1 $shared }}{{ end }}{{ end -}}
{{- $own := sub (mul 2 (len $name)) 3 -}}
{{- $score := div (mul 2000 (min $shared $own)) (add (len $parts) $own) -}}
{{- if gt $score $bestScore }}{{ $best = . }}{{ $bestScore = $score }}{{ end -}}
{{- end -}}
{{- $best -}}
{{- end -}}
