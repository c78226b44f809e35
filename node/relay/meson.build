# Shards of big frames.  ISA-L for the code: vector instructions by what the machine has.
node_relay_deps = [base_core, dependency('libisal')]
node_relay_lib = static_library('node_relay',
  'code.c', 'relay.c', 'tree.c',
  include_directories: root, dependencies: node_relay_deps)
node_relay = declare_dependency(link_with: node_relay_lib, include_directories: root, dependencies: node_relay_deps)
