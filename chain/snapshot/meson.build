# Snapshots of the state: format, making, checking, loading; and pruning of what they make needless.
chain_snapshot_deps = [chain_blocks]
chain_snapshot_lib = static_library('chain_snapshot',
  'check.c', 'file.c', 'format.c', 'led.c', 'load.c', 'make.c', 'origin.c', 'prune.c', 'sets.c', 'legacy/items.c',
  include_directories: root, dependencies: chain_snapshot_deps, c_args: [glue_args, '-DTD_PCH="chain/blocks/chain.h"'], c_pch: pch)
chain_snapshot = declare_dependency(link_with: chain_snapshot_lib, dependencies: chain_snapshot_deps)
