# L1 as the configuration has it.
node_l1_deps = [l1, node_attest, node_chain, node_home, node_ops, node_prove]
node_l1_lib = static_library('node_l1',
  'entries.c', 'eras.c', 'watch_era.c',
  'calls.c', 'client.c', 'data.c', 'hub.c', 'page.c', 'plan.c', 'stake.c', 'watch.c',
  'standing.c', 'committee.c', 'factory.c', 'plan_chain.c', 'verify_factory.c', 'tee.c',
  'chunks.c', 'fetch.c', 'fetch_v1.c',
  'op_hashes.c', 'position.c', 'probe.c', 'watch_contracts.c', 'watch_inbox.c', 'watch_report.c',
  'artifact.c', 'deploy.c', 'events.c', 'genesis_file.c', 'governance.c', 'keys.c', 'migration.c', 'plan_contracts.c',
  'plan_steps.c', 'quote.c', 'upgrade.c', 'verify.c', 'verify_code.c', 'verify_history.c',
  'verify_print.c', 'verify_tee.c',
  include_directories: root, dependencies: node_l1_deps)
node_l1 = declare_dependency(link_with: node_l1_lib, include_directories: root, dependencies: node_l1_deps)
