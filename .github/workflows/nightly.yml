# What takes too long for each change.
name: nightly
on:
  schedule:
    - cron: "43 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  nightly:
    uses: ./.github/workflows/stages.yml
    with:
      stages: nightly
      minutes: 300
  # The stage nightly includes this matrix, but cannot run it on Ubuntu.
  nfs:
    uses: ./.github/workflows/nfs.yml
    with:
      tier: nightly
      minutes: 300
