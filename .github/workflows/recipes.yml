# Follows the migration guides when they change. These jobs also run each night.
name: recipes
on:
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
      command: make nightly JOB="recipes-migration recipes-others"
