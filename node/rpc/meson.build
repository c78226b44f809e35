# JSON-RPC: methods over a running node.  node_http_reply and its kind are the server's.
node_rpc_deps = [blst, chain_genesis, chain_twin, l1_loss, node_index, node_mempool, version_dep, libevent]
node_rpc_lib = static_library('node_rpc',
  'erc7562_trace.c', 'flat_trace.c', 'js_process.c', 'js_trace.c', 'json_syntax.c', 'methods_trace.c', 'trace_map.c',
  'trace_opcode.c', 'trace_run.c', 'vm_trace.c',
  'arguments.c', 'batches.c', 'call_trace.c', 'calls.c', 'filters.c', 'format.c', 'load.c', 'logs.c', 'loss.c',
  'messages.c', 'methods_call.c', 'methods_chain.c', 'methods_config.c', 'methods_debug.c', 'methods_envelope.c',
  'methods_fee.c', 'methods_filter.c', 'methods_node.c', 'methods_protocol.c', 'methods_raw.c', 'methods_request.c',
  'methods_simulate.c', 'methods_state.c', 'methods_tandem.c', 'methods_tx.c', 'methods_txpool.c',
  'methods_withdrawal.c', 'notify.c', 'params.c', 'precompiles.c', 'prestate_trace.c', 'raw.c', 'recover.c', 'replay.c',
  'revert.c', 'rpc.c', 'scan.c', 'simulator.c', 'stage.c', 'stamps.c', 'state.c', 'step_trace.c', 'text.c', 'wait.c',
  'workers.c',
  'access_list.c', 'failure.c', 'precompile_failure.c', 'preimage_trace.c',
  'index_keys.c', 'indexer.c', 'lookups.c', 'methods_ots.c', 'requests.c', 'source.c',
  include_directories: root, dependencies: node_rpc_deps)
node_rpc = declare_dependency(link_with: node_rpc_lib, dependencies: node_rpc_deps)
