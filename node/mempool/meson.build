# Transactions that wait for a block.
node_mempool_deps = [executor, base_host]
node_mempool_lib = static_library('node_mempool',
  'account.c', 'arrival.c', 'hold.c', 'index.c', 'journal.c', 'mempool.c', 'order.c', 'take.c',
  include_directories: root, dependencies: node_mempool_deps)
node_mempool = declare_dependency(link_with: node_mempool_lib, dependencies: node_mempool_deps)
