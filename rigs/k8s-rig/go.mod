module github.com/kaas-rs/kaas/rigs/k8s-rig

go 1.26.0
