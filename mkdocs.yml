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
  - Start: [start/install.md, start/tutorial.md, start/local-network.md, start/local-l1.md, start/modes.md]
  - Use: [use/bridge.md, use/fees.md, use/verify.md, use/escape.md, use/governance.md, use/chains.md, use/fast.md,
          use/own-tokens.md, use/ordering.md, use/encrypted.md, use/volition.md,
          use/programs.md, use/dev.md, use/tools.md, use/portal.md, use/typescript.md, use/light-client.md,
          use/other-rollups.md, use/libraries.md, use/exchanges.md, use/simulator.md]
  - Operate:
      - operate/operations.md
      - operate/run-a-validator.md
      - Set up: [operate/hardware.md, operate/home.md, operate/keys.md, operate/tokens.md, operate/signer.md,
                 operate/peers.md, operate/systemd.md, operate/containers.md, operate/proxy.md]
      - Take part in a chain: [operate/follow.md, operate/found.md, operate/sequencer.md, operate/join.md,
                               operate/validators.md, operate/filler.md]
      - Settle and prove: [operate/l1-endpoints.md, operate/l1-sending.md, operate/capacity.md, operate/proving.md,
                           operate/pairing.md, operate/fleet.md, operate/gpu.md, operate/validium.md, operate/volition.md,
                           operate/tee.md]
      - Keep it running: [operate/watch.md, operate/alerts.md, operate/report.md, operate/dashboard.md, operate/explorer.md,
                          {Metrics and alerts: monitoring/README.md},
                          operate/backup.md, operate/rebuild.md, operate/pruning.md, operate/large-state.md,
                          operate/move.md,
                          operate/upgrade.md, operate/troubleshooting.md]
  - Reference:
      - Interfaces: [reference/commands.md, reference/options.md, reference/configuration.md, reference/genesis.md,
                     reference/rpc.md, reference/tracing.md, reference/scenarios.md, reference/codes.md]
      - Costs and limits: [reference/limits.md, reference/native_costs.md, tests/executor/costs/prices.md,
                           reference/benchmarks.md]
      - Background: [reference/threat-model.md, reference/glossary.md, CHANGELOG.md, SECURITY.md]
  - Internals:
      - internals/architecture.md
      - Consensus: [internals/protocol.md, internals/protocol-messages.md, internals/protocol-snapshots.md,
                    internals/protocol-versions.md, internals/protocol-eras.md, internals/protocol-envelopes.md,
                    internals/protocol-skipping.md, internals/envelopes.md, model/README.md]
      - Execution: [internals/executor.md, internals/state.md, internals/lookup.md,
                    internals/data.md, internals/programs.md,
                    internals/volition.md, internals/version-1.md]
      - Proofs and L1: [internals/prover.md, internals/machine.md, internals/user-mode.md, internals/evm-tables.md,
                        internals/segments.md, internals/packing.md,
                        internals/aggregation.md,
                        internals/wrap.md, internals/checked.md, internals/settlement.md, internals/transfers.md,
                        internals/audit.md]
      - Development: [CONTRIBUTING.md, internals/testing.md, internals/simulator.md, internals/style.md]
  - Decisions: adr/
