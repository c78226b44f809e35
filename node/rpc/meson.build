# HTTP and WebSocket on libevent's bufferevents; libcrypto for the SHA-1 of a WebSocket's handshake.
node_http_deps = [base_host, dependency('libevent_core'), dependency('libcrypto')]
node_http_lib = static_library('node_http', 'http_conn.c', 'http_parse.c',
  'http_peers.c', 'server.c', 'ws.c', 'ws_frame.c', include_directories: root,
  dependencies: node_http_deps)
node_http = declare_dependency(link_with: node_http_lib, include_directories: root,
  dependencies: node_http_deps)
# JSON-RPC: methods over a running node.  node_http_reply and its kind are the server's.
node_rpc_deps = [node_ledger, node_mempool, node_genesis, jansson, version_dep,
  dependency('threads'), dependency('libevent_core')]
node_rpc_lib = static_library('node_rpc', 'arguments.c', 'call_trace.c', 'calls.c', 'filters.c',
  'format.c', 'load.c', 'logs.c', 'methods_call.c', 'methods_chain.c', 'methods_debug.c',
  'methods_fee.c', 'methods_filter.c', 'methods_node.c', 'methods_protocol.c', 'methods_state.c',
  'methods_tandem.c', 'methods_tx.c', 'methods_txpool.c', 'params.c',
  'recover.c', 'replay.c', 'revert.c', 'rpc.c', 'scan.c', 'stage.c', 'state.c', 'step_trace.c',
  'batches.c', 'messages.c', 'text.c',
  'workers.c',
  include_directories: root, dependencies: node_rpc_deps)
node_rpc = declare_dependency(link_with: node_rpc_lib, dependencies: node_rpc_deps)
