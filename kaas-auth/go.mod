module github.com/kaas-rs/kaas/kaas-auth

go 1.27.0

require (
	github.com/go-jose/go-jose/v4 v4.1.9
	github.com/rs/zerolog v1.36.0
	github.com/xdg-go/scram v1.4.1
	golang.org/x/text v0.45.0
)

require (
	github.com/mattn/go-colorable v0.1.16 // indirect
	github.com/mattn/go-isatty v0.0.20 // indirect
	github.com/xdg-go/stringprep v1.0.5 // indirect
	golang.org/x/sys v0.50.0 // indirect
)
