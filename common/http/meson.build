# HTTP and WebSocket on libevent's bufferevents; libcrypto for the SHA-1 of a WebSocket's handshake; libcurl for the client.
common_http_deps = [base_host, libevent, libcrypto, dependency('libcurl', version: '>=7.85')]
common_http_client = static_library('common_http_client', 'client.c', 'data_url.c', 'redact.c', 'service.c',
  include_directories: root, dependencies: common_http_deps, c_args: command_args)
common_http_lib = static_library('common_http',
  'http_conn.c', 'http_parse.c', 'http_peers.c', 'server.c', 'ws.c', 'ws_frame.c',
  objects: common_http_client.extract_all_objects(recursive: false),
  include_directories: root, dependencies: common_http_deps)
common_http = declare_dependency(link_with: common_http_lib, dependencies: common_http_deps)
