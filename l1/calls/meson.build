# Addresses that follow from code, transfers and orders.
l1_pinned = declare_dependency(dependencies: l1,
  link_with: static_library('l1_pinned', 'create2.c', 'order.c', 'pinned.c', 'transfer.c',
    include_directories: root, dependencies: l1, c_args: [command_args, embed_args]))

# Calls and events of the chain's contracts.
l1_calls_deps = [chain_batch, chain_genesis, common_keys, l1, l1_pinned, home, prover]
l1_calls_lib = static_library('l1_calls',
  'calls.c', 'committee.c', 'double_certificate.c', 'earnings.c', 'entries.c', 'eras.c', 'events.c', 'guest.c', 'mock.c',
  'payers.c',
  'operation.c', 'operations.c', 'pool.c', 'stake.c', 'tee.c', 'timelock.c', 'wrap.c', 'optional_views.c',
  include_directories: root, dependencies: l1_calls_deps,
  c_args: [command_args, '-DTD_PCH="l1/calls/calls.h"'], c_pch: pch)
l1_calls = declare_dependency(link_with: l1_calls_lib, dependencies: l1_calls_deps)

# Apart, because JSON-RPC needs nothing else of this folder.
l1_loss_deps = [chain_genesis, chain_twin, l1, l1_pinned]
l1_loss = declare_dependency(dependencies: l1_loss_deps,
  link_with: static_library('l1_loss', 'loss.c', include_directories: root, dependencies: l1_loss_deps,
    c_args: glue_args))
