node_fixtures_deps = [chain_fixtures, node_shell, node_wallet, services_signer]
node_fixtures = declare_dependency(dependencies: node_fixtures_deps, link_with: static_library('node_fixtures',
  'l1_registry.c', 'relay_cut.c', 'shell_bed.c', 'signer_bed.c', 'snapshot_bed.c',
  dependencies: [node_fixtures_deps, criterion]))

rpc_fixtures_deps = [chain_fixtures, chain_snapshot, node_rpc]
rpc_fixtures = declare_dependency(dependencies: rpc_fixtures_deps, link_with: static_library('rpc_fixtures',
  'rpc_fake.c', 'rpc_world.c',
  dependencies: [rpc_fixtures_deps, criterion]))

# By name: further sources, dependencies, suite, and the timeout in seconds.
foreach name, row : {
  'mempool': [['test_mempool_limits.c'], [node_mempool], 'unit', 30],
  'mempool_arrival': [[], [node_mempool], 'unit', 30],
  'mempool_model': [['mempool_model.c'], [node_mempool], 'unit', 120],
  'index': [[], [node_index], 'unit', 60],
  'yield': [[], [node_shell], 'unit', 30],
  'lookup': [['lookup_bed.c', '../storage/chain_folder.c'], [node_index], 'unit', 240],
  'rpc_lookup': [[], [rpc_fixtures], 'unit', 60],
  'rpc_ots': [[], [rpc_fixtures], 'unit', 60],
  'relay': [[], [node_fixtures], 'unit', 60],
  'l1': [[], [node_watch, l1_data], 'unit', 30],
  'l1_endpoints': [['../cli/test_l1_probe.c'], [cli_verify, l1_fixtures, node_watch], 'unit', 120],
  'l1_watch': [['../storage/chain_folder.c'], [node_watch], 'unit', 120],
  'rpc_random': [['rpc_inline.c'], [rpc_fixtures], 'unit', 120],
  'shell_parts': [[], [node_shell], 'unit', 60],
  'shell_sequencer': [[], [node_fixtures], 'shell', 240],
  'shell_envelopes': [[], [node_fixtures, node_payer], 'shell', 240],
  'shell_page_log': [[], [node_fixtures], 'shell', 240],
  'shell_remote': [[], [node_fixtures], 'shell', 240],
  'relaying': [[], [node_fixtures], 'shell', 240],
  'eras': [[], [node_fixtures, l1_era, l1_fixtures], 'shell', 240],
  'prune': [[], [node_fixtures], ['shell', 'long'], 300],
  'snapshot': [[], [node_fixtures], ['shell', 'long'], 300],
  'snapshot_l1': [[], [node_fixtures], ['shell', 'long'], 300],
  'snapshot_parts': [[], [node_fixtures], ['shell', 'heavy'], 300],
}
  test('node-' + name.replace('shell_sequencer', 'sequencer').replace('_', '-'),
    executable('test_node_' + name, 'test_' + name + '.c', row[0], dependencies: [row[1], criterion]),
    suite: [row[2], 'node'], timeout: row[3], env: test_env)
endforeach

# Whole nodes in one process: half a minute, and minutes under sanitizers.
test('node-shell',
  executable('test_node_shell', 'test_shell.c', 'test_shell_batches.c', 'test_shell_disk.c', 'test_shell_gossip.c',
    'test_shell_backlog.c', 'test_shell_inbound.c', 'test_shell_l1.c', 'test_shell_versions.c', 'test_shell_version_3.c',
    dependencies: [node_fixtures, criterion]),
  suite: ['shell', 'node'], timeout: 240, env: test_env)
test('node-shell-version-4',
  executable('test_node_shell_version_4', 'test_shell_version_4.c', dependencies: [node_fixtures, criterion],
    link_args: '-Wl,--wrap=node_list_root,--wrap=td_payload_root_batch'),
  suite: ['shell', 'node'], timeout: 240, env: test_env)
test('node-ops',
  executable('test_node_ops', 'test_ops.c', 'exposition.c', 'ops_fixture.c',
    dependencies: [node_ops, jansson, criterion],
    c_args: '-DTD_MONITORING="' + meson.project_source_root() / 'docs/monitoring' + '"'),
  suite: ['unit', 'node'], timeout: 30, env: test_env)
foreach unit : ['admission', 'arguments', 'batch', 'bridge', 'calls', 'chain', 'debug', 'loss', 'moments', 'pool',
                'proof', 'run', 'simulate', 'version', 'volition']
  program = executable('test_node_rpc_' + unit, 'test_rpc_' + unit + '.c', dependencies: [rpc_fixtures, criterion])
  test('node-rpc-' + unit, program, suite: ['unit', 'node'], timeout: 60, env: test_env)
  if unit in ['bridge', 'chain'] # these find transactions, logs and withdrawals
    test('node-rpc-' + unit + '-lookup', program,
      suite: ['unit', 'node'], timeout: 60, env: test_env + {'TD_LOOKUP_INDEX': '1'})
  endif
endforeach
foreach unit : ['hashes', 'tracers']
  test('node-rpc-' + unit,
    executable('test_node_rpc_' + unit, 'test_rpc_' + unit + '.c', dependencies: [rpc_fixtures, criterion]),
    suite: ['unit', 'node'], timeout: 120, depends: tandem_js, env: test_env + {'TD_JS_PROGRAM': tandem_js.full_path()})
endforeach
# The real HTTP server, whose functions rpc_fake.c would replace.
test('node-rpc-socket',
  executable('test_node_rpc_socket', 'test_rpc_socket.c', 'rpc_world.c',
    dependencies: [chain_fixtures, common_fixtures, node_rpc, criterion]),
  suite: ['unit', 'node'], timeout: 60, env: test_env)

foreach name, row : {'address_index': ['e2e', 240], 'block_arguments': ['e2e', 120], 'portal': ['e2e', 300],
                     'page_faults': ['e2e', 400],
                     'running': ['e2e', 240], 'remote_signer': ['e2e', 240], 'rpc_served': ['e2e', 240]}
  test('node-' + name.replace('_', '-'), find_program('python3'), args: [files('test_' + name + '.py'), tandem],
    suite: [row[0], 'node'], timeout: row[1], env: test_env, depends: [guest_default, chain_images])
endforeach
test('node-dashboard', find_program('python3'), args: [files('test_dashboard.py'), tandem],
  suite: ['e2e', 'node', 'long'], timeout: 300, env: test_env)
