# The manual as a site that works from a folder, without a server or a network: `make docs`.
site_name: Tandem
site_dir: build/manual/html
strict: true
use_directory_urls: false
hooks: [packaging/manual.py]
extra:
  generated: !ENV [MANUAL_GENERATED, build/manual]
  generator: false
theme:
  name: material
  custom_dir: packaging/theme
  font: false
  features: [navigation.tabs, navigation.sections]
markdown_extensions:
  - sane_lists
  - pymdownx.superfences
  - pymdownx.highlight
  - toc: {permalink: true, toc_depth: 3, slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}}
plugins:
  - search: {separator: '[\s\-.,:=/()`]+'}
nav:
  - Home: index.md
  - Install: start/install.md
  - Run a validator:
      - operate/run-a-validator.md
      - Set up: [operate/hardware.md, operate/home.md, operate/keys.md, operate/peers.md, operate/l1-endpoints.md,
                 operate/services.md, operate/kubernetes.md, operate/join.md, operate/follow.md]
      - Keep it running: [operate/watch.md, operate/dashboard.md, operate/move.md, operate/pruning.md,
                          operate/large-state.md, operate/upgrade.md, operate/troubleshooting.md]
  - Delegate: use/delegate.md
  - Local network: [start/local-network.md, start/tutorial.md, start/local-l1.md]
  - Inject faults: [use/simulator.md, use/swarm.md, reference/scenarios.md]
  - Build a dapp:
      - use/dev.md
      - Tools: [use/tools.md, use/typescript.md, use/libraries.md, use/light-client.md, use/programs.md]
      - Move money: [use/bridge.md, use/portal.md, use/chains.md, use/fast.md, use/own-tokens.md, use/volition.md,
                     use/exchanges.md, use/other-rollups.md]
      - Transactions: [use/fees.md, use/ordering.md, use/encrypted.md]
  - Launch a chain:
      - operate/found.md
      - operate/costs.md
      - Modes: [start/modes.md, operate/sequencer.md, operate/validium.md, operate/volition.md, operate/pairing.md,
                operate/tee.md]
      - Provers: [operate/capacity.md, operate/proving.md, operate/gpu.md, operate/gpu-check.md]
      - Services for users: [operate/explorer.md, operate/filler.md]
      - Govern and recover: [use/verify.md, use/governance.md, use/escape.md, operate/rebuild.md]
  - Reference:
      - Interfaces: [reference/commands.md, reference/options.md, reference/configuration.md, reference/genesis.md,
                     reference/rpc.md, reference/tracing.md, {Metrics and alerts: monitoring/README.md},
                     reference/codes.md, reference/l1-sending.md]
      - Costs and limits: [reference/limits.md, reference/native_costs.md, tests/executor/costs/prices.md,
                           reference/benchmarks.md]
      - Background: [reference/threat-model.md, reference/glossary.md, CHANGELOG.md, reference/earlier-releases.md,
                     SECURITY.md]
  - Internals:
      - internals/architecture.md
      - internals/terms.md
      - Consensus: [internals/protocol.md, internals/protocol-messages.md, internals/protocol-snapshots.md,
                    internals/protocol-versions.md, internals/protocol-eras.md, internals/protocol-envelopes.md,
                    internals/protocol-skipping.md, internals/envelopes.md, model/README.md]
      - Execution: [internals/executor.md, internals/state.md, internals/lookup.md,
                    internals/prices.md, internals/data.md, internals/programs.md,
                    internals/volition.md, internals/version-1.md]
      - Proofs and L1: [internals/prover.md, internals/machine.md, internals/user-mode.md, internals/evm-tables.md,
                        internals/segments.md, internals/packing.md,
                        internals/aggregation.md, internals/gpu.md,
                        internals/wrap.md, internals/checked.md, internals/settlement.md, internals/transfers.md,
                        internals/audit.md]
      - Development: [CONTRIBUTING.md, internals/testing.md, internals/simulator.md, internals/geth.md, internals/style.md]
  - Decisions: adr/
