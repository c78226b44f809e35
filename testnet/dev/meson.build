# A chain in one process for tests of contracts and applications: `tandem dev`.
testnet_dev_deps = [node_rpc, testnet]
testnet_dev_lib = static_library('testnet_dev',
  'backend.c', 'chain.c', 'dev.c', 'fee_history.c', 'fork.c', 'life.c', 'methods_control.c', 'methods_state.c',
  'methods_wallet.c', 'miner.c', 'numbers.c', 'pool.c', 'serve.c', 'store.c', 'typed_data.c',
  include_directories: root, dependencies: testnet_dev_deps,
  c_args: [glue_args, '-DTD_PCH="testnet/dev/dev_internal.h"'], c_pch: pch)
testnet_dev = declare_dependency(link_with: testnet_dev_lib, dependencies: testnet_dev_deps)
