# Follows the migration guides.
name: recipes
on:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:
  pull_request:
    paths:
      - docs/migrate/**
      - scripts/Cutover.java
      - .github/workflows/recipes.yml
permissions:
  contents: read
jobs:
  recipes:
    uses: ./.github/workflows/stages.yml
    with:
      stages: recipes
