# A chain in memory: for `tandem exec block`, tests and benchmarks.
node_ledger_lib = static_library('node_ledger', 'ledger.c', include_directories: root,
  dependencies: [executor, consensus, base_host])
node_ledger = declare_dependency(link_with: node_ledger_lib, include_directories: root,
  dependencies: [executor, consensus, base_host])

# What `tandem exec` does: Ethereum's test files against the executor.
jansson = dependency('jansson')
node_exec_lib = static_library('node_exec', 'blockcheck.c', 'blockfile.c', 'json.c',
  'sample.c', 'statetest.c', 'trace.c', 'world.c', include_directories: root,
  dependencies: [node_ledger, jansson], c_args: fuzz_quiet_args)
node_exec = declare_dependency(link_with: node_exec_lib, include_directories: root,
  dependencies: [node_ledger, jansson])
