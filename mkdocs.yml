# The manual as a site. `make docs` builds it into build/site.
site_name: dynamod
site_description: Serve many LoRA adapters from shared vLLM, SGLang or Dynamo workers.
site_dir: build/site
dev_addr: 127.0.0.1:8001  # `dynamod serve` has port 8000
use_directory_urls: false  # so that the pages also open from disk; only search needs a server
hooks: [tools/site/hooks.py]
extra_css: [assets/site.css]
extra: {generator: false}

validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

theme:
  name: material
  font: false  # the system's fonts, because Material's come from another host
  logo: assets/logo.svg
  favicon: assets/logo.svg
  features:
    - content.code.copy
    - navigation.footer
    - navigation.sections
    - navigation.tabs
    - search.highlight
    - toc.follow
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      primary: indigo
      toggle: {icon: material/weather-night, name: Use the dark theme}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: indigo
      toggle: {icon: material/weather-sunny, name: Use the light theme}

markdown_extensions:
  - pymdownx.highlight: {pygments_lang_class: true}
  - pymdownx.superfences
  - toc:
      permalink: true
      toc_depth: 3
      # GitHub's rule for anchors, so that one link works in both places.
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}

nav:
  - Start:
      - Overview: index.md
      - Manage models with DynamoModel: models.md
      - Install: install.md
      - Run the demo: demo.md
      - Serve your own model: serving.md
      - Tutorial for a cluster: tutorial.md
      - Call a model: clients.md
  - Guides:
      - Manage adapters:
          - The kubectl plugin: kubectl.md
          - Canaries and rollback: rollouts.md
          - Publish from a trainer: publishing.md
          - Serve thousands of adapters: placement.md
          - The dashboard: dashboard.md
      - Deploy:
          - On a cluster: cluster.md
          - Manage a base model's weights: base-weights.md
          - Move from Dynamo's operator: migrating.md
          - Plain vLLM or SGLang: plain-engines.md
          - Models that span nodes: multinode.md
          - On one machine: one-machine.md
          - Platforms: platforms.md
      - Operate:
          - Tenants and API keys: tenants.md
          - Slow and failing requests: requests.md
          - Troubleshooting: troubleshooting.md
          - Monitoring: monitoring.md
          - Restarts, drains and backups: operations.md
          - Security: security.md
          - Upgrading: upgrading.md
  - Concepts:
      - How dynamod works: concepts.md
      - Benchmarks: benchmarks.md
  - Reference:
      - Settings:
          - DynamoModel: reference/dynamomodel.md
          - DynamoGraphDeployment: reference/dynamographdeployment.md
          - Annotations and labels: reference/annotations.md
          - Command line: reference/cli.md
      - Status:
          - Conditions, reasons and events: reference/reasons.md
          - Metrics and logs: reference/metrics.md
      - Requests:
          - Gateway: reference/gateway.md
          - In front of Dynamo: reference/dynamo-gateway.md
          - Generations of workers: reference/generations.md
          - Routing: reference/routing.md
          - Failing workers: reference/failures.md
          - Overload: reference/overload.md
          - Keys, limits and usage: reference/tenants.md
          - Fair queue: reference/fair-queue.md
      - Loading:
          - Adapters: reference/adapters.md
          - Base weights: reference/base-weights.md
          - Sources: reference/sources.md
          - Publishing: reference/publishing.md
          - Agent: reference/agent.md
          - Slots: reference/agent-slots.md
          - Injection: reference/injection.md
          - Tokens and access rules: reference/access.md
      - Project:
          - Changelog: repository/CHANGELOG.md
          - Security policy: repository/SECURITY.md
  - Contribute:
      - Contributing: repository/CONTRIBUTING.md
      - Architecture: internals/architecture.md
      - Calls to agents: internals/agent-protocol.md
      - Stored formats: internals/stored-formats.md
      - Embedded API server: internals/api-server.md
      - Tests: repository/tests/README.md
      - Simulation: internals/simulation.md
      - Dependencies: internals/dependencies.md
