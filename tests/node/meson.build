foreach unit : ['commands', 'db']
  test('node-' + unit,
    executable('test_node_' + unit, 'test_' + unit + '.c', dependencies: [cli, criterion]),
    suite: ['unit', 'node'], timeout: 30, env: test_env)
endforeach

foreach unit, parts : {'config': common_config, 'keystore': common_keys, 'mempool': node_mempool,
  'toml': common_config, 'mempool_arrival': node_mempool, 'committer': chain_blocks}
  test('node-' + unit,
    executable('test_node_' + unit, 'test_' + unit + '.c', dependencies: [parts, criterion]),
    suite: ['unit', 'node'], timeout: 30, env: test_env)
endforeach

test('node-relay',
  executable('test_node_relay', 'test_relay.c', 'relay_cut.c', dependencies: [node_shards, criterion]),
  suite: ['unit', 'node'], timeout: 60, env: test_env)

# Whole nodes in one process: half a minute, and minutes under sanitizers, so of CI's other builds one runs it.
test('node-shell',
  executable('test_node_shell', 'test_shell.c', 'test_shell_batches.c', 'test_shell_l1.c', 'test_shell_versions.c',
    'test_shell_disk.c',
    'test_shell_gossip.c', 'shell_bed.c', 'genesis_of.c',
    dependencies: [node_shell, node_wallet, criterion]),
  suite: ['shell', 'node'], timeout: 240, env: test_env)
test('node-sequencer',
  executable('test_node_sequencer', 'test_shell_sequencer.c', 'shell_bed.c', 'genesis_of.c',
    dependencies: [node_shell, node_wallet, criterion]),
  suite: ['shell', 'node'], timeout: 240, env: test_env)
foreach unit : ['signer', 'shell_remote']
  test('node-' + unit.replace('_', '-'),
    executable('test_node_' + unit, 'test_' + unit + '.c', 'signer_bed.c', 'shell_bed.c', 'genesis_of.c',
      dependencies: [node_shell, services_signer, node_wallet, criterion]),
    suite: [unit == 'signer' ? 'unit' : 'shell', 'node'], timeout: 240, env: test_env)
endforeach
test('node-relaying',
  executable('test_node_relaying', 'test_relaying.c', 'relay_cut.c', 'shell_bed.c', 'genesis_of.c',
    dependencies: [node_shell, node_wallet, criterion]),
  suite: ['shell', 'node'], timeout: 240, env: test_env)
test('node-eras',
  executable('test_node_eras', 'test_eras.c', 'l1_fake.c', 'l1_registry.c', 'shell_bed.c', 'signer_bed.c',
    'snapshot_bed.c', 'genesis_of.c', dependencies: [l1_era, node_shell, services_signer, node_wallet, criterion]),
  suite: ['shell', 'node'], timeout: 240, env: test_env)
test('node-escape',
  executable('test_node_escape', 'test_escape.c', 'l1_fake.c', dependencies: [services_escape, criterion]),
  suite: ['unit', 'node'], timeout: 60, env: test_env)
relayer_fakes = []
foreach name : ['td_clock_system', 'nanosleep', 'node_l1_connect', 'node_l1_open_as', 'node_l1_read_status',
    'l1_outbox_file_find', 'l1_rpc_new', 'l1_rpc_free', 'l1_rpc_why', 'l1_rpc_cause', 'l1_rpc_wake', 'l1_rpc_chain_id',
    'l1_rpc_head', 'l1_rpc_read', 'l1_rpc_any', 'l1_rpc_estimate', 'l1_sender_open', 'l1_sender_close', 'l1_sender_add',
    'l1_sender_poll', 'l1_sender_state']
  relayer_fakes += '-Wl,--wrap=' + name
endforeach
test('node-relayer',
  executable('test_node_relayer', 'test_relayer.c', 'relayer_world.c', dependencies: [cli, criterion],
    link_args: relayer_fakes),
  suite: ['unit', 'node'], timeout: 120, env: test_env)
test('node-shell-parts',
  executable('test_node_shell_parts', 'test_shell_parts.c', dependencies: [node_shell, criterion]),
  suite: ['unit', 'node'], timeout: 60, env: test_env)
foreach unit : ['prune', 'snapshot', 'snapshot_l1', 'snapshot_parts']
  test('node-' + unit.replace('_', '-'),
    executable('test_node_' + unit, 'test_' + unit + '.c', 'snapshot_bed.c', 'shell_bed.c',
      'genesis_of.c', 'l1_registry.c', dependencies: [node_shell, node_wallet, criterion]),
    suite: ['shell', 'node'], timeout: 300, env: test_env)
endforeach
foreach unit, parts : {'bridge_amount': cli_bridge,
    'guard_import': [cli, consensus], 'http_client': common_http, 'ports': home,
    'settling': home, 'transfer': node_wallet}
  test('node-' + unit.replace('_', '-'),
    executable('test_node_' + unit, 'test_' + unit + '.c', dependencies: [parts, criterion]),
    suite: ['unit', 'node'], timeout: 60, env: test_env)
endforeach

test('node-genesis',
  executable('test_node_genesis', 'test_genesis.c', 'genesis_of.c',
    dependencies: [chain_genesis, jansson, criterion]),
  suite: ['unit', 'node'], timeout: 60, env: test_env)

chain_args = []
chain_images = []
if guest_images.has_key('tandem-guest')
  chain_images = [guest_images['tandem-guest'], guest_images['hello-guest']]
  chain_args = ['-DTD_GUEST="' + guest_images['tandem-guest'].full_path() + '"',
    '-DTD_OTHER_GUEST="' + guest_images['hello-guest'].full_path() + '"']
endif
test('node-chain',
  executable('test_node_chain', 'test_chain.c', 'chain_bed.c', 'genesis_of.c',
    dependencies: [chain_blocks, criterion], c_args: chain_args),
  suite: ['unit', 'node'], timeout: 120, env: test_env, depends: chain_images)
test('node-chain-version',
  executable('test_node_chain_version', 'test_chain_version.c', 'chain_bed.c', 'genesis_of.c',
    dependencies: [chain_blocks, criterion], c_args: chain_args),
  suite: ['unit', 'node'], timeout: 240, env: test_env, depends: chain_images)
test('node-chain-past',
  executable('test_node_chain_past', 'test_chain_past.c', 'chain_bed.c', 'genesis_of.c',
    dependencies: [chain_blocks, criterion]),
  suite: ['unit', 'node'], timeout: 60, env: test_env)
test('node-chain-archive',
  executable('test_node_chain_archive', 'test_chain_archive.c', 'chain_bed.c', 'genesis_of.c',
    dependencies: [chain_blocks, criterion]),
  suite: ['unit', 'node'], timeout: 60, env: test_env)
test('node-chain-store',
  executable('test_node_chain_store', 'test_chain_store.c', 'chain_bed.c', 'genesis_of.c',
    '../storage/fault_vfs.c', dependencies: [chain_blocks, criterion]),
  suite: ['faults', 'node', 'long'], timeout: 600, env: test_env)
test('node-chain-state',
  executable('test_node_chain_state', 'test_chain_state.c', 'chain_bed.c', 'genesis_of.c',
    dependencies: [chain_blocks, criterion]),
  suite: ['unit', 'node'], timeout: 240, env: test_env)
test('node-rebuild',
  executable('test_node_rebuild', 'test_rebuild.c', 'rebuild_bed.c', 'genesis_of.c',
    dependencies: [l1_rebuild, criterion]),
  suite: ['unit', 'node'], timeout: 120, env: test_env)
test('node-da',
  executable('test_node_da', 'test_da.c', 'rebuild_bed.c', 'genesis_of.c',
    dependencies: [services_da, criterion]),
  suite: ['unit', 'node'], timeout: 120, env: test_env)
test('node-da-collect',
  executable('test_node_da_collect', 'test_da_collect.c', 'rpc_stub.c', dependencies: [services_settle, criterion]),
  suite: ['unit', 'node'], timeout: 120, env: test_env)
test('node-da-snapshot',
  executable('test_node_da_snapshot', 'test_da_snapshot.c', 'rebuild_bed.c', 'genesis_of.c', 'rpc_stub.c',
    dependencies: [services_da, criterion]),
  suite: ['unit', 'node'], timeout: 240, env: test_env)
test('node-attest',
  executable('test_node_attest', 'test_attest.c', 'chain_bed.c', 'genesis_of.c',
    dependencies: [services_attest, chain_blocks, criterion]),
  suite: ['unit', 'node'], timeout: 120, env: test_env + {'TD_VECTORS': vectors_dir})
test('node-chain-record',
  executable('test_node_chain_record', 'test_chain_record.c', 'genesis_of.c',
    dependencies: [chain_blocks, criterion]),
  suite: ['unit', 'node'], timeout: 30, env: test_env)

test('node-mempool-model',
  executable('test_node_mempool_model', 'test_mempool_model.c', 'mempool_model.c',
    dependencies: [node_mempool, criterion]),
  suite: ['unit', 'node'], timeout: 120, env: test_env)
test('node-ops',
  executable('test_node_ops', 'test_ops.c', 'exposition.c', 'ops_fixture.c',
    dependencies: [node_ops, jansson, criterion],
    c_args: '-DTD_MONITORING="' + meson.project_source_root() / 'docs/monitoring' + '"'),
  suite: ['unit', 'node'], timeout: 30, env: test_env)

test('node-l1', executable('test_node_l1', 'test_l1.c', dependencies: [cli, criterion]),
  suite: ['unit', 'node'], env: test_env)
test('node-l1-endpoints',
  executable('test_node_l1_endpoints', 'test_l1_endpoints.c', 'test_l1_probe.c', 'l1_fake.c',
    dependencies: [cli, dependency('threads'), criterion]),
  suite: ['unit', 'node'], timeout: 120, env: test_env)
test('node-l1-deployment',
  executable('test_node_l1_deployment', 'test_l1_deployment.c', 'test_l1_factory.c', dependencies: [cli, criterion]),
  suite: ['unit', 'node'], timeout: 60, env: test_env)
test('node-l1-watch',
  executable('test_node_l1_watch', 'test_l1_watch.c', dependencies: [cli, dependency('threads'), criterion]),
  suite: ['unit', 'node'], timeout: 120, env: test_env)

# The binary itself: what a shell sees.
test('node-binary', find_program('python3'), args: [files('test_binary.py'), tandem],
  suite: ['unit', 'node'], timeout: 60, env: test_env)
test('node-inputs', find_program('python3'), args: [files('test_inputs.py'), tandem],
  suite: ['unit', 'node'], timeout: 180, env: test_env)
test('node-home', find_program('python3'), args: [files('test_home.py'), tandem],
  suite: ['unit', 'node'], timeout: 180, env: test_env)
test('node-bench', find_program('python3'), args: [files('test_bench.py'), tandem],
  suite: ['e2e', 'node'], timeout: 240, is_parallel: false, env: test_env)
test('node-running', find_program('python3'), args: [files('test_running.py'), tandem],
  suite: ['e2e', 'node'], timeout: 240, env: test_env)
test('node-remote-signer', find_program('python3'), args: [files('test_remote_signer.py'), tandem],
  suite: ['e2e', 'node'], timeout: 240, env: test_env)
test('node-operations', find_program('python3'), args: [files('test_operations.py'), tandem],
  suite: ['unit', 'node'], timeout: 60, env: test_env)

test('node-daemons',
  executable('test_node_daemons', 'test_daemons.c', 'genesis_of.c', dependencies: [services_settle, criterion],
    c_args: guest_images.has_key('hello-guest') ? ['-DTD_GUEST="' + guest_images['hello-guest'].full_path() + '"'] : []),
  suite: ['unit', 'node'], timeout: 120, env: test_env, depends: chain_images)
test('node-top', executable('test_node_top', 'test_top.c', dependencies: [cli, criterion]),
  suite: ['unit', 'node'], timeout: 30, env: test_env)
test('node-exec',
  executable('test_node_exec', 'test_exec.c', dependencies: [cli, criterion],
    c_args: '-DTD_CASES="' + meson.current_source_dir() + '"'),
  suite: ['unit', 'node'], timeout: 60, env: test_env)
# The files are what their maker, which shares no code with us, still says.
foreach kind : ['transfer', 'refused']
  test('node-exec-' + kind, find_program('python3'), args: ['-c', '''
import subprocess, sys
made = subprocess.run([sys.executable, *sys.argv[1:3]], capture_output=True, check=True).stdout
sys.exit("not what transfer.py makes" if made != open(sys.argv[3], "rb").read() else 0)
''', files('transfer.py'), kind, files(kind + '.json')], suite: ['unit', 'node'], timeout: 60)
endforeach

test('node-exec-block',
  executable('test_node_exec_block', 'test_exec_block.c', dependencies: [cli, criterion],
    c_args: '-DTD_CASES="' + meson.current_source_dir() + '"'),
  suite: ['unit', 'node'], timeout: 60, env: test_env)
exec_block_args = [files('exec_block.py'), tandem, files('block.json')]
if guest_images.has_key('tandem-guest')
  exec_block_args += [guest_images['tandem-guest'], guest_images['tandem-guest-soft']]
endif
test('node-exec-block-guest', find_program('python3'), args: exec_block_args,
  suite: ['unit', 'node'], timeout: 120, env: test_env)

foreach unit : ['batch', 'bridge', 'calls', 'chain', 'debug', 'moments', 'pool', 'proof', 'run', 'simulate', 'version']
  test('node-rpc-' + unit,
    executable('test_node_rpc_' + unit, 'test_rpc_' + unit + '.c', 'rpc_fake.c', 'rpc_world.c',
      'chain_bed.c', 'genesis_of.c', dependencies: [node_rpc, chain_snapshot, criterion]),
    suite: ['unit', 'node'], timeout: 60, env: test_env)
endforeach
# HTTP and WebSocket: the pure parsers, the server in one process with its clients, and a client
# that shares no code with it.
foreach unit : ['http_parse', 'http_peers', 'ws_frame']
  test('node-' + unit,
    executable('test_node_' + unit, 'test_' + unit + '.c', dependencies: [common_http, criterion]),
    suite: ['unit', 'node'], timeout: 60, env: test_env)
endforeach
foreach unit : ['http_server', 'ws_server']
  test('node-' + unit,
    executable('test_node_' + unit, 'test_' + unit + '.c', 'http_world.c',
      dependencies: [common_http, criterion]),
    suite: ['unit', 'node'], timeout: 120, env: test_env)
endforeach
http_server = executable('http_server', 'http_server.c', dependencies: common_http)
test('node-http-client', find_program('python3'), args: [files('http_client.py'), http_server],
  suite: ['unit', 'node'], timeout: 60, env: test_env)

# Requests a second on loopback, and ten thousand slow connections.
benchmark('http', executable('bench_http', '../bench/http.c'), args: [http_server], timeout: 120)
test('node-rpc-socket',
  executable('test_node_rpc_socket', 'test_rpc_socket.c', 'rpc_world.c', 'chain_bed.c',
    'genesis_of.c', 'http_world.c', dependencies: [node_rpc, common_http, chain_blocks, criterion]),
  suite: ['unit', 'node'], timeout: 60, env: test_env)
test('node-rpc-served', find_program('python3'), args: [files('test_rpc_served.py'), tandem],
  suite: ['e2e', 'node'], timeout: 240, env: test_env)
test('node-rpc-random',
  executable('test_node_rpc_random', 'test_rpc_random.c', 'rpc_inline.c', 'rpc_fake.c',
    'rpc_world.c', 'chain_bed.c', 'genesis_of.c', dependencies: [node_rpc, chain_blocks, criterion]),
  suite: ['unit', 'node'], timeout: 120, env: test_env)
test('node-dashboard', find_program('python3'), args: [files('test_dashboard.py'), tandem],
  suite: ['e2e', 'node', 'long'], timeout: 300, env: test_env)
