# Builds the Dockerfile, and installs the chart with that image on kind.
name: image
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  chart:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.work
          cache-dependency-path: kaas-k8s/tests/go.sum
      - run: make test-chart
      - run: docker build --build-arg VERSION=devel --build-arg "COMMIT=$GITHUB_SHA" --tag kaas:test .
      - run: docker run --rm kaas:test --version | grep "$GITHUB_SHA"
      - run: docker run --rm --entrypoint kaas-log kaas:test --help
      - run: kind create cluster --wait 2m && kind load docker-image kaas:test
      - run: helm install kaas deploy/helm/kaas --set image.repository=kaas,image.tag=test --wait --timeout 5m
      - run: helm test kaas
      - if: failure()
        run: kubectl describe pods && kubectl logs statefulset/kaas
