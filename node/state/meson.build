# The chain's state: accounts, slots, code and their tree.
node_ledger_deps = [executor, consensus, base_host, l1_kzg]
node_ledger_lib = static_library('node_ledger',
  'ledger.c',
  include_directories: root, dependencies: node_ledger_deps)
node_ledger = declare_dependency(link_with: node_ledger_lib, include_directories: root, dependencies: node_ledger_deps)
