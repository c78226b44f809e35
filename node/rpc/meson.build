# JSON-RPC: methods over a running node.  node_http_reply and its kind are the server's.
node_rpc_deps = [blst, chain_genesis, chain_twin, l1_loss, node_index, node_mempool, node_ops, version_dep, libevent]
node_rpc_args = '-DTD_PCH="node/rpc/rpc_internal.h"'
node_rpc_glue = static_library('node_rpc_glue',
  'blocks/batches.c', 'blocks/messages.c', 'blocks/raw.c', 'blocks/requests.c', 'blocks/source.c', 'blocks/state.c',
  'dispatch/calls.c',
  'evm/access_list.c', 'evm/arguments.c', 'evm/failure.c', 'evm/precompile_failure.c', 'evm/precompiles.c',
  'evm/replay.c', 'evm/revert.c', 'evm/simulator.c', 'evm/stage.c',
  'filters/filters.c', 'filters/notify.c',
  'methods/loss.c', 'methods/methods_call.c', 'methods/methods_chain.c', 'methods/methods_config.c',
  'methods/methods_debug.c', 'methods/methods_envelope.c', 'methods/methods_fee.c', 'methods/methods_filter.c',
  'methods/methods_node.c', 'methods/methods_ots.c', 'methods/methods_protocol.c', 'methods/methods_raw.c',
  'methods/methods_request.c', 'methods/methods_simulate.c', 'methods/methods_state.c', 'methods/methods_tandem.c',
  'methods/methods_turns.c', 'methods/methods_txpool.c', 'methods/methods_withdrawal.c',
  'tracers/js_process.c',
  include_directories: root, dependencies: node_rpc_deps, c_args: [node_rpc_args, glue_args], c_pch: pch)
# What runs for each transaction, log or traced step.
node_rpc_lib = static_library('node_rpc',
  'rpc.c',
  'blocks/format.c', 'blocks/load.c',
  'dispatch/params.c', 'dispatch/scan.c', 'dispatch/stamps.c', 'dispatch/text.c', 'dispatch/wait.c',
  'dispatch/workers.c',
  'evm/recover.c',
  'filters/logs.c',
  'index/index_keys.c', 'index/indexer.c', 'index/lookups.c',
  'methods/methods_trace.c', 'methods/methods_tx.c',
  'tracers/call_trace.c', 'tracers/erc7562_trace.c', 'tracers/flat_trace.c', 'tracers/js_trace.c',
  'tracers/json_syntax.c', 'tracers/preimage_trace.c', 'tracers/prestate_trace.c', 'tracers/step_trace.c',
  'tracers/trace_map.c', 'tracers/trace_opcode.c', 'tracers/trace_run.c', 'tracers/vm_trace.c',
  objects: node_rpc_glue.extract_all_objects(recursive: false),
  include_directories: root, dependencies: node_rpc_deps, c_args: node_rpc_args, c_pch: pch)
node_rpc = declare_dependency(link_with: node_rpc_lib, dependencies: node_rpc_deps)
