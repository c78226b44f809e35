# Founding a chain and making a home for it.
node_found_deps = [node_home, node_json, node_l1, node_rebuild]
node_found_lib = static_library('node_found',
  'check.c', 'draft.c', 'draft_new.c', 'from_l1.c', 'init.c', 'init_genesis.c', 'init_keys.c', 'registration.c',
  'settings.c',
  include_directories: root, dependencies: node_found_deps)
node_found = declare_dependency(link_with: node_found_lib, include_directories: root, dependencies: node_found_deps)
