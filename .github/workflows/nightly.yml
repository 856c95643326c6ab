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
