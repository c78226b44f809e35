# The genesis file.
chain_genesis_deps = [chain_state, common_config, common_json]
chain_genesis_lib = static_library('chain_genesis',
  'era.c', 'accounts_csv.c', 'brief.c', 'capacity.c', 'commitment.c',
  'genesis.c', 'genesis_state.c', 'genesis_write.c', 'parameters.c',
  'profile.c', 'read.c', 'read_alloc.c', 'report.c', 'reserved.c', 'review.c', 'scan.c',
  include_directories: root, dependencies: chain_genesis_deps,
  c_args: [glue_args, '-DTD_PCH="chain/genesis/genesis.h"'], c_pch: pch)
chain_genesis = declare_dependency(link_with: chain_genesis_lib, dependencies: chain_genesis_deps)
