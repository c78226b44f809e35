# The chain's state: accounts, slots, code and their tree.
node_ledger_deps = [executor, consensus, base_host, l1_kzg]
node_ledger_lib = static_library('node_ledger',
  'ledger.c',
  include_directories: root, dependencies: node_ledger_deps)
node_ledger = declare_dependency(link_with: node_ledger_lib, include_directories: root, dependencies: node_ledger_deps)

# The same in the chain database, behind a cache.
node_state_deps = [executor, storage, dependency('threads')]
node_state_lib = static_library('node_state',
  'build.c', 'cache.c', 'delta.c', 'keys.c', 'leaf.c', 'page.c', 'ports.c', 'prefetch.c', 'read.c', 'state.c',
  'verify.c',
  include_directories: root, dependencies: node_state_deps)
node_state = declare_dependency(link_with: node_state_lib, include_directories: root, dependencies: node_state_deps)
