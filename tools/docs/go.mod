module github.com/kaas-rs/kaas/tools/docs

go 1.27.0

require (
	github.com/kaas-rs/kaas/tools/inventory v0.0.0
	github.com/prometheus/otlptranslator v1.0.0
	github.com/yuin/goldmark v1.8.8
	go.yaml.in/yaml/v3 v3.0.6
	mvdan.cc/sh/v3 v3.15.0
)

replace github.com/kaas-rs/kaas/tools/inventory => ../inventory
