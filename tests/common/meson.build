common_fixtures_deps = [common_http]
common_fixtures = declare_dependency(dependencies: common_fixtures_deps, link_with: static_library('common_fixtures',
  'http_world.c',
  dependencies: [common_fixtures_deps, criterion]))

# By name: further sources, dependencies, suite, and the timeout in seconds.
foreach name, row : {
  'config': [[], [common_config], 'unit', 30],
  'toml': [[], [common_config], 'unit', 30],
  'keystore': [[], [common_keys], 'unit', 30],
  'http_client': [[], [l1], 'unit', 60],
  'http_parse': [[], [common_http], 'unit', 60],
  'http_peers': [[], [common_http], 'unit', 60],
  'ws_frame': [[], [common_http], 'unit', 60],
  'http_server': [[], [common_fixtures], 'unit', 120],
  'ws_server': [[], [common_fixtures], 'unit', 120],
}
  test('common-' + name.replace('_', '-'),
    executable('test_common_' + name, 'test_' + name + '.c', row[0], dependencies: [row[1], criterion]),
    suite: [row[2], 'common'], timeout: row[3], env: test_env)
endforeach

# The server against a client that shares no code with it.
http_server = executable('http_server', 'http_server.c', dependencies: common_http)
test('common-http-foreign-client', find_program('python3'), args: [files('http_client.py'), http_server],
  suite: ['unit', 'common'], timeout: 60, env: test_env)

# Requests a second on loopback, and ten thousand slow connections.
benchmark('http', executable('bench_http', '../bench/http.c'), args: [http_server], timeout: 120)
