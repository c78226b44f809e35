# JSON-RPC: methods over a running node.  node_http_reply and its kind are the server's.
node_rpc_deps = [blst, chain_genesis, chain_twin, l1_loss, node_index, node_mempool, node_ops, version_dep, libevent]
node_rpc_args = '-DTD_PCH="node/rpc/rpc_internal.h"'
node_rpc_glue = static_library('node_rpc_glue',
  'access_list.c', 'arguments.c', 'batches.c', 'calls.c', 'failure.c', 'filters.c', 'js_process.c', 'loss.c',
  'messages.c', 'methods_call.c', 'methods_chain.c', 'methods_config.c', 'methods_debug.c', 'methods_envelope.c',
  'methods_fee.c', 'methods_filter.c', 'methods_node.c', 'methods_ots.c', 'methods_protocol.c', 'methods_raw.c',
  'methods_request.c', 'methods_simulate.c', 'methods_state.c', 'methods_tandem.c', 'methods_turns.c',
  'methods_txpool.c',
  'methods_withdrawal.c', 'notify.c', 'precompile_failure.c', 'precompiles.c', 'raw.c', 'replay.c', 'requests.c',
  'revert.c', 'simulator.c', 'source.c', 'stage.c', 'state.c',
  include_directories: root, dependencies: node_rpc_deps, c_args: [node_rpc_args, glue_args], c_pch: pch)
# What runs for each transaction, log or traced step.
node_rpc_lib = static_library('node_rpc',
  'call_trace.c', 'erc7562_trace.c', 'flat_trace.c', 'format.c', 'index_keys.c', 'indexer.c', 'js_trace.c',
  'json_syntax.c', 'load.c', 'logs.c', 'lookups.c', 'methods_trace.c', 'methods_tx.c', 'params.c', 'preimage_trace.c',
  'prestate_trace.c', 'recover.c', 'rpc.c', 'scan.c', 'stamps.c', 'step_trace.c', 'text.c', 'trace_map.c',
  'trace_opcode.c', 'trace_run.c', 'vm_trace.c', 'wait.c', 'workers.c',
  objects: node_rpc_glue.extract_all_objects(recursive: false),
  include_directories: root, dependencies: node_rpc_deps, c_args: node_rpc_args, c_pch: pch)
node_rpc = declare_dependency(link_with: node_rpc_lib, dependencies: node_rpc_deps)
