# The files of the address index, and the lookup index of a converted database.
node_index_deps = [chain_blocks, threads]
node_index_lib = static_library('node_index', 'buffer.c', 'index.c', 'lookup.c', 'parts.c', 'segment.c',
  include_directories: root, dependencies: node_index_deps)
node_index = declare_dependency(link_with: node_index_lib, dependencies: node_index_deps)
