# Escape batches: making and proving one, and `tandem escape`.
node_escape_deps = [node_era, node_worker]
node_escape_lib = static_library('node_escape',
  'batch.c', 'escape.c', 'proof.c', 'stage.c',
  include_directories: root, dependencies: node_escape_deps)
node_escape = declare_dependency(link_with: node_escape_lib, include_directories: root, dependencies: node_escape_deps)
