# Shards of big frames.  ISA-L for the code: vector instructions by what the machine has.
node_shards_deps = [base_core, dependency('libisal')]
node_shards_lib = static_library('node_shards',
  'code.c', 'relay.c', 'tree.c',
  include_directories: root, dependencies: node_shards_deps)
node_shards = declare_dependency(link_with: node_shards_lib, dependencies: node_shards_deps)
