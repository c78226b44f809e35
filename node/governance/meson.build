# `tandem council`, `tandem gov` and `tandem rewards`.
node_governance_deps = [node_attest, node_bridge, node_era, node_l1, jansson]
node_governance_lib = static_library('node_governance',
  'contracts.c', 'council.c', 'operations.c', 'proposal.c', 'rewards.c', 'run.c', 'schedule.c', 'tee.c',
  include_directories: root, dependencies: node_governance_deps)
node_governance = declare_dependency(link_with: node_governance_lib, include_directories: root,
  dependencies: node_governance_deps)
