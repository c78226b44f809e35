# HTTP and WebSocket on libevent's bufferevents; libcrypto for the SHA-1 of a WebSocket's handshake.
node_http_deps = [base_host, dependency('libevent_core'), dependency('libcrypto'),
  dependency('libcurl', version: '>=7.85')]
node_http_lib = static_library('node_http',
  'client.c', 'http_conn.c', 'http_parse.c', 'http_peers.c', 'server.c', 'service.c', 'ws.c', 'ws_frame.c',
  include_directories: root, dependencies: node_http_deps)
node_http = declare_dependency(link_with: node_http_lib, include_directories: root, dependencies: node_http_deps)
