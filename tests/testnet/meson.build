test('testnet-network',
  executable('test_testnet_network', 'test_network.c', dependencies: [testnet, criterion]),
  suite: ['unit', 'testnet'], timeout: 60, env: test_env)
foreach unit : ['fault', 'gateway', 'swarm']
  test('testnet-' + unit,
    executable('test_testnet_' + unit, 'test_' + unit + '.c', dependencies: [testnet, criterion]),
    suite: ['unit', 'testnet'], timeout: 60, env: test_env)
endforeach
test('testnet-scenario',
  executable('test_testnet_scenario', 'test_scenario.c', dependencies: [testnet, criterion],
    c_args: '-DTD_SCENARIOS_PAGE="' + meson.project_source_root() / 'docs/reference/scenarios.md' + '"'),
  suite: ['unit', 'testnet'], timeout: 60, env: test_env)
test('testnet-commands', find_program('python3'), args: [files('test_commands.py'), tandem],
  suite: ['unit', 'testnet'], timeout: 60, env: test_env)
# Real processes on ports of its own: four nodes, a transfer, a kill, a restart, one chain.
test('testnet-up', find_program('python3'), args: [files('up.py'), tandem],
  suite: ['smoke', 'testnet'], timeout: 240, priority: 1, env: test_env)
test('testnet-lost-guard', find_program('python3'), args: [files('lost_guard.py'), tandem],
  suite: ['e2e', 'testnet'], timeout: 480, env: test_env)
test('testnet-sequencer', find_program('python3'), depends: tandem_byz,
  args: [files('sequencer.py'), tandem, executable('test_transfers', '../bench/transfers.c', dependencies: testnet)],
  suite: ['e2e', 'testnet'], timeout: 240, env: test_env)
test('testnet-encrypted', find_program('python3'), args: [files('encrypted.py'), tandem],
  suite: ['e2e', 'testnet'], timeout: 240, env: test_env)
test('testnet-relay', find_program('python3'), args: [files('relay.py'), tandem],
  suite: ['e2e', 'testnet'], timeout: 240, env: test_env)
test('testnet-descriptors', find_program('python3'), args: [files('descriptors.py'), tandem],
  suite: ['e2e', 'testnet'], timeout: 120, env: test_env)
test('testnet-prune', find_program('python3'), args: [files('prune.py'), tandem],
  suite: ['e2e', 'testnet', 'long'], timeout: 300, env: test_env)
test('testnet-convert', find_program('python3'), args: [files('convert.py'), tandem],
  suite: ['e2e', 'testnet'], timeout: 300, env: test_env)
test('testnet-snapshot', find_program('python3'), args: [files('snapshot.py'), tandem],
  suite: ['e2e', 'testnet'], timeout: 300, env: test_env)
# Four short scenarios of faults on ports of their own; the others by `make scenarios`.
test('testnet-scenarios', find_program('python3'), args: [files('scenarios.py'), tandem], depends: tandem_byz,
  suite: ['e2e', 'testnet', 'long'], timeout: 300, env: test_env)
test('testnet-scenario-commands', find_program('python3'), args: [files('scenario_commands.py'), tandem],
  suite: ['e2e', 'testnet'], timeout: 300, env: test_env)
test('testnet-predeploys', find_program('python3'), args: [files('predeploys.py'), tandem],
  suite: ['e2e', 'testnet'], timeout: 400, env: test_env)
# Nodes that get SIGKILL at random moments; `make soak` does it a thousand times.
test('testnet-kill', find_program('python3'), args: [files('kill.py'), tandem],
  suite: ['e2e', 'testnet', 'campaign'], timeout: 600, env: test_env)
test('testnet-exchange', find_program('python3'), args: [files('exchange.py'), tandem],
  suite: ['e2e', 'testnet', 'campaign'], timeout: 1200, env: test_env)
test('testnet-l1-build', find_program('python3'),
  args: [files('l1_build.py'), tandem], depends: guest_default,
  suite: ['e2e', 'testnet'], timeout: 120, env: test_env)
# It mostly waits for blocks, so it runs beside other tests.
test('testnet-old-folder', find_program('python3'),
  args: [files('old_folder.py'), tandem],
  suite: ['e2e', 'testnet', 'long'], timeout: 900, priority: 1, env: test_env)
test('testnet-l1-gateway', find_program('python3'),
  args: [files('l1_gateway.py'), tandem],
  suite: ['e2e', 'testnet'], timeout: 120, env: test_env)
test('testnet-l1', find_program('python3'),
  args: [files('l1.py'), tandem],
  suite: ['e2e', 'testnet'], timeout: 600, env: test_env)
# It mostly waits for the delay between a proof and its settlement.
test('testnet-mock', find_program('python3'), args: [files('mock_proofs.py'), tandem],
  suite: ['e2e', 'testnet'], timeout: 900, priority: 1, env: test_env)
test('testnet-due-proofs', find_program('python3'), args: [files('due_proofs.py'), tandem],
  suite: ['e2e', 'testnet'], timeout: 900, env: test_env)
test('testnet-given-l1', find_program('python3'), args: [files('given_l1.py'), tandem],
  suite: ['e2e', 'testnet', 'campaign'], timeout: 600, env: test_env)
test('testnet-geth-imitations', find_program('python3'), args: [files('geth_imitations.py'), tandem],
  suite: ['e2e', 'geth', 'campaign'], timeout: 300, env: test_env)
test('testnet-l1-kinds', find_program('python3'), args: files('l1_kinds.py'),
  suite: ['e2e', 'geth', 'campaign'], timeout: 600, env: test_env)
test('testnet-l1-on-geth', find_program('python3'), args: [files('l1.py'), '--l1', 'geth', tandem],
  suite: ['e2e', 'geth', 'campaign'], timeout: 900, env: test_env)
test('testnet-transfer', executable('test_testnet_transfer', 'test_transfer.c', dependencies: [node_wallet, criterion]),
  suite: ['unit', 'testnet'], timeout: 60, env: test_env)
test('testnet-light', find_program('python3'), args: [files('light.py'), tandem],
  suite: ['e2e', 'testnet'], timeout: 300, env: test_env)
