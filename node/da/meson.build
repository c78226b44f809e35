# A validium's data committee: a member, and collecting the members' signatures.
node_da_deps = [node_era, node_http, node_l1, node_rebuild, node_snapshot, dependency('threads')]
node_da_lib = static_library('node_da',
  'collect.c', 'daemon.c', 'member.c', 'replica.c', 'server.c', 'snapshot.c', 'store.c', 'wire.c',
  include_directories: root, dependencies: node_da_deps)
node_da = declare_dependency(link_with: node_da_lib, include_directories: root, dependencies: node_da_deps)
