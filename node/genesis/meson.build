# The genesis file.
node_genesis_deps = [node_config, node_json, node_ledger, consensus]
node_genesis_lib = static_library('node_genesis',
  'era.c', 'genesis.c', 'genesis_state.c', 'genesis_write.c',
  'parameters.c', 'profile.c', 'read.c', 'read_alloc.c', 'report.c', 'review.c', 'scan.c',
  include_directories: root, dependencies: node_genesis_deps)
node_genesis = declare_dependency(link_with: node_genesis_lib, include_directories: root, dependencies: node_genesis_deps)
