# What every module must pass, called by the workflow of each module.
name: module
on:
  workflow_call:
    inputs:
      module:
        description: folder of the module
        required: true
        type: string
permissions:
  contents: read
jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    defaults:
      run:
        working-directory: ${{ inputs.module }}
    env:
      CHECK: ${{ github.workspace }}/scripts/module.sh
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-go@v6
        with:
          go-version-file: ${{ inputs.module }}/go.mod
          cache-dependency-path: "**/go.sum"
      - run: make -C "$GITHUB_WORKSPACE" tools
      - run: $CHECK vet build tidy format lint
      - run: $CHECK race
      - run: $CHECK test
      - run: $CHECK cross
      - run: $CHECK fuzz
