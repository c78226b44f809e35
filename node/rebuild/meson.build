# A chain database from L1 alone.
node_rebuild_deps = [node_chain, node_l1]
node_rebuild_lib = static_library('node_rebuild',
  'escape.c', 'position.c', 'published.c', 'rebuild.c', 'snapshot.c', 'source.c',
  include_directories: root, dependencies: node_rebuild_deps)
node_rebuild = declare_dependency(link_with: node_rebuild_lib, include_directories: root,
  dependencies: node_rebuild_deps)
