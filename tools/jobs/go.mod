module github.com/kaas-rs/kaas/tools/jobs

go 1.27.0
