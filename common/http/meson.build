# HTTP and WebSocket on libevent's bufferevents; libcrypto for the SHA-1 of a WebSocket's handshake; libcurl for the client.
common_http_deps = [base_host, libevent, libcrypto, dependency('libcurl', version: '>=7.85')]
common_http_lib = static_library('common_http',
  'client.c', 'data_url.c', 'http_conn.c', 'http_parse.c', 'http_peers.c', 'redact.c', 'server.c', 'service.c', 'ws.c',
  'ws_frame.c',
  include_directories: root, dependencies: common_http_deps)
common_http = declare_dependency(link_with: common_http_lib, dependencies: common_http_deps)
