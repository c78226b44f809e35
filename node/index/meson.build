# The files of the address index.
node_index_deps = [base_host, threads]
node_index_lib = static_library('node_index', 'index.c', 'segment.c',
  include_directories: root, dependencies: node_index_deps)
node_index = declare_dependency(link_with: node_index_lib, dependencies: node_index_deps)
