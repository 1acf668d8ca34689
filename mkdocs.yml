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
      - Serve your own adapters: serving.md
      - Tutorial for a cluster: tutorial.md
  - Guides:
      - Call a model:
          - curl and the SDKs: clients.md
          - Tool calls and structured output: tools.md
          - LangChain and Open WebUI: frameworks.md
      - Manage adapters:
          - Daily commands: kubectl.md
          - Canaries and rollback: rollouts.md
          - Retrain into the same directory: retraining.md
          - Which weights answer: versions.md
          - QLoRA and chat templates: qlora.md
          - Follow a trainer: publishing.md
          - Serve a folder of adapters: folders.md
          - Thousands of adapters: placement.md
      - Manage base models:
          - Base weights: base-weights.md
          - A second base model: second-base-model.md
          - A new base model: new-base-model.md
          - Models that span nodes: multinode.md
      - Deploy:
          - As a service: service.md
          - Manifests on one machine: one-machine.md
          - On a cluster: cluster.md
          - Platforms: platforms.md
          - An existing vLLM or SGLang: plain-engines.md
          - Move from Dynamo's operator: migrating.md
          - A gateway in front of Dynamo: dynamo.md
      - Operate:
          - API keys and tenants: tenants.md
          - Update and drain workers: operations.md
          - Autoscaling: autoscaling.md
          - Stop idle workers: idle.md
          - Monitoring: monitoring.md
          - Security: security.md
          - Upgrades and backups: upgrading.md
      - Find what is wrong:
          - Troubleshooting: troubleshooting.md
          - Slow and failing requests: requests.md
  - Understand:
      - How dynamod works: concepts.md
      - Guarantees and known gaps: guarantees.md
      - Benchmarks: benchmarks.md
  - Reference:
      - Settings:
          - Command line: reference/cli.md
          - DynamoModel: reference/dynamomodel.md
          - DynamoGraphDeployment: reference/dynamographdeployment.md
          - Annotations and labels: reference/annotations.md
          - The keys file: reference/tenants.md
      - Messages:
          - Reasons and events: reference/reasons.md
          - Paths, errors and headers: reference/gateway.md
          - Metrics, logs and traces: reference/metrics.md
      - What is supported:
          - Limits and timeouts: reference/limits.md
          - Sources: reference/sources.md
          - Adapters: reference/adapters.md
          - Engines: reference/engines.md
          - One machine: reference/machine.md
          - Permissions and access: reference/access.md
      - Project:
          - Changelog: repository/CHANGELOG.md
          - Security policy: repository/SECURITY.md
  - Contribute:
      - Contributing: repository/CONTRIBUTING.md
      - Architecture: internals/architecture.md
      - Managing a model: internals/models.md
      - Working with Dynamo: internals/dynamo.md
      - Calls to agents: internals/agent-protocol.md
      - Stored formats: internals/stored-formats.md
      - Embedded API server: internals/api-server.md
      - Tests: repository/tests/README.md
      - Simulation: internals/simulation.md
      - Dependencies: internals/dependencies.md
