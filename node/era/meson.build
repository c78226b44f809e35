# Eras outside a running node: following L1 into one, and what operators sign.
node_era_deps = [node_chain, node_home, node_l1, node_rebuild, node_signer, node_snapshot]
node_era_lib = static_library('node_era',
  'copy.c', 'database.c', 'home.c', 'signatures.c', 'swap.c', 'when.c',
  include_directories: root, dependencies: node_era_deps)
node_era = declare_dependency(link_with: node_era_lib, include_directories: root, dependencies: node_era_deps)
