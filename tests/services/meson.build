# By name: further sources, dependencies, suite, and the timeout in seconds.
foreach name, row : {
  'attest': [[], [services_attest, chain_fixtures], 'unit', 120],
  'da': [[], [services_da, l1_fixtures], 'unit', 120],
  'da_collect': [['rpc_stub.c'], [services_settle], 'unit', 120],
  'da_snapshot': [['rpc_stub.c'], [services_da, l1_fixtures], 'unit', 240],
  'deadlines': [['rpc_stub.c', '../storage/chain_folder.c'], [services_settle], 'unit', 60],
  'escape': [[], [services_escape, l1_fixtures], 'unit', 60],
  'filler': [[], [services_filler], 'unit', 60],
  'range': [['../storage/chain_folder.c'], [services_settle], 'unit', 60],
  'provers': [['../storage/chain_folder.c'], [services_settle], 'unit', 60],
  'run_pool': [[], [services_worker], 'unit', 120],
  'signer': [[], [node_fixtures], 'unit', 240],
}
  test('services-' + name.replace('_', '-'),
    executable('test_services_' + name, 'test_' + name + '.c', row[0], dependencies: [row[1], criterion]),
    suite: [row[2], 'services'], timeout: row[3], env: test_env + {'TD_VECTORS': vectors_dir})
endforeach
test('services-daemons',
  executable('test_services_daemons', 'test_daemons.c', dependencies: [services_settle, chain_fixtures, criterion],
    c_args: guest_images.has_key('hello-guest') ? ['-DTD_GUEST="' + guest_images['hello-guest'].full_path() + '"'] : []),
  suite: ['unit', 'services'], timeout: 120, env: test_env, depends: chain_images)
if guest_images.has_key('tandem-guest')
  test('services-graph',
    executable('test_services_graph', 'test_graph.c', dependencies: [services_worker, cli_devtools, criterion],
      c_args: '-DTD_GUEST="' + guest_released['4'].full_path() + '"',
      link_args: '-Wl,--wrap=node_claim_run,--wrap=td_secp_recover_many'),
    suite: ['unit', 'services'], timeout: 300, env: test_env, depends: chain_images)
endif

relayer_fakes = []
foreach name : ['td_clock_system', 'nanosleep', 'node_l1_connect', 'l1_txmgr_open', 'node_l1_read_status',
    'l1_rpc_new', 'l1_rpc_free', 'l1_rpc_why', 'l1_rpc_cause', 'l1_rpc_wake', 'l1_rpc_chain_id',
    'l1_rpc_head', 'l1_rpc_read', 'l1_rpc_any', 'l1_rpc_estimate', 'l1_sender_close', 'l1_sender_add',
    'l1_sender_poll', 'l1_sender_state']
  relayer_fakes += '-Wl,--wrap=' + name
endforeach
test('services-relayer',
  executable('test_services_relayer', 'test_relayer.c', 'relayer_world.c', dependencies: [cli, criterion],
    link_args: relayer_fakes),
  suite: ['unit', 'services'], timeout: 120, env: test_env)
