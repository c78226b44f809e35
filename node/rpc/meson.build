# JSON-RPC: methods over a running node.  node_http_reply and its kind are the server's.
node_rpc_deps = [node_ledger, node_mempool, node_genesis, jansson, version_dep, dependency('threads'),
  dependency('libevent_core')]
node_rpc_lib = static_library('node_rpc',
  'arguments.c', 'batches.c', 'call_trace.c', 'calls.c', 'filters.c', 'format.c', 'load.c', 'logs.c',
  'messages.c', 'methods_call.c', 'methods_chain.c', 'methods_config.c', 'methods_debug.c', 'methods_fee.c',
  'methods_filter.c', 'methods_node.c', 'methods_protocol.c', 'methods_raw.c', 'methods_simulate.c',
  'methods_state.c', 'methods_tandem.c', 'methods_tx.c', 'methods_txpool.c', 'notify.c', 'params.c',
  'methods_request.c', 'methods_withdrawal.c',
  'prestate_trace.c', 'raw.c', 'recover.c', 'replay.c', 'revert.c', 'rpc.c', 'scan.c', 'simulator.c', 'stage.c',
  'state.c', 'stamps.c', 'step_trace.c', 'text.c', 'wait.c', 'workers.c',
  include_directories: root, dependencies: node_rpc_deps)
node_rpc = declare_dependency(link_with: node_rpc_lib, include_directories: root, dependencies: node_rpc_deps)
