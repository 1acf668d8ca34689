# What must pass before a change lands.
name: CI

on:
  pull_request:
  push:
    branches: [main]

permissions: {}

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  checks:
    permissions:
      contents: read
    uses: ./.github/workflows/debian.yml
    with:
      command: .ci/run
      privileged: true

  workflows:
    permissions:
      contents: read
    uses: ./.github/workflows/debian.yml
    with:
      command: tools/lint-workflows
