# Calls and events of the chain's contracts.
l1_calls_deps = [chain_batch, chain_genesis, common_keys, l1, home, prover]
l1_calls_lib = static_library('l1_calls',
  'calls.c', 'committee.c', 'double_certificate.c', 'entries.c', 'eras.c', 'events.c', 'guest.c', 'mock.c',
  'operation.c', 'stake.c', 'tee.c', 'timelock.c', 'wrap.c', 'legacy/contracts.c', 'legacy/guest.c',
  include_directories: root, dependencies: l1_calls_deps, c_args: command_args)
l1_calls = declare_dependency(link_with: l1_calls_lib, dependencies: l1_calls_deps)

# Apart, because JSON-RPC needs nothing else of this folder.
l1_loss_deps = [chain_genesis, chain_twin, l1]
l1_loss = declare_dependency(dependencies: l1_loss_deps,
  link_with: static_library('l1_loss', 'loss.c', include_directories: root, dependencies: l1_loss_deps))
