# Proofs that tests of the L1 contracts read; tests/settlement/run.py calls it.
l1_vectors = executable('l1_vectors', 'vectors.c', '../prover/child.c', '../prover/samples.c',
  dependencies: prover_test, link_with: hostile,
  include_directories: root, build_by_default: false)

# Random cases for Routines.t.sol.
l1_routines = executable('l1_routines', 'routines.c', dependencies: prover_test,
  link_with: [prover_samples, wrap_cases])

# What C and Solidity both hash and sign; forge tests read the file.
test('settlement_formats',
  executable('l1_formats', 'formats.c', dependencies: [chain_fixture, chain_blocks],
    include_directories: root),
  args: files('l1/formats.json'), suite: ['unit', 'settlement'], env: test_env, timeout: 60)

test('settlement_outbox',
  executable('test_settlement_outbox', 'test_outbox.c', 'test_pace.c', 'outbox_world.c', dependencies: [l1, criterion]),
  suite: ['unit', 'settlement'], env: test_env, timeout: 120)

test('settlement_tx',
  executable('test_settlement_tx', 'test_tx.c', dependencies: [l1, executor, criterion]),
  suite: ['unit', 'settlement'], env: test_env)
test('settlement_abi', executable('test_settlement_abi', 'test_abi.c', dependencies: [l1, criterion]),
  suite: ['unit', 'settlement'], env: test_env)
test('settlement_bindings', find_program('python3'),
  args: [files('test_bindings.py'), executable('abi_drive', 'abi_drive.c', dependencies: l1)],
  suite: ['e2e', 'settlement'], env: test_env, timeout: 300)
test('settlement_kzg',
  executable('test_settlement_kzg', 'test_kzg.c', dependencies: [l1, criterion],
    c_args: ckzg_args + ['-DTRUSTED_SETUP="' + ckzg_dir / 'c-kzg/trusted_setup.txt' + '"']),
  suite: ['unit', 'settlement'], env: test_env, timeout: 120)
test('settlement_submit',
  executable('test_settlement_submit', 'test_submit.c', dependencies: [l1, criterion]),
  suite: ['unit', 'settlement'], env: test_env)
test('settlement_rpc',
  executable('test_settlement_rpc', 'test_rpc.c', 'test_cause.c',
    dependencies: [l1, dependency('threads'), criterion]),
  suite: ['unit', 'settlement'], env: test_env, timeout: 60)
l1_drive = executable('l1_drive', 'drive.c', dependencies: l1)
test('settlement_client', find_program('python3'),
  args: [files('test_client.py'), l1_drive],
  suite: ['e2e', 'settlement'], env: test_env, timeout: 300)
test('settlement_sending', find_program('python3'),
  args: [files('test_sending.py'), l1_drive],
  suite: ['e2e', 'settlement'], env: test_env, timeout: 300)
test('settlement_governance', find_program('python3'),
  args: [files('test_governance.py'), tandem],
  suite: ['e2e', 'settlement'], env: test_env + {'TD_VECTORS': vectors_dir}, timeout: 300)
test('settlement_freeze', find_program('python3'), args: [files('test_freeze.py'), tandem],
  suite: ['e2e', 'settlement'], env: test_env, timeout: 400,
  depends: guest_images.has_key('tandem-guest') ? [guest_images['tandem-guest']] : [])
test('settlement_commands', find_program('python3'),
  args: [files('test_commands.py'), tandem],
  suite: ['e2e', 'settlement'], env: test_env, timeout: 400,
  depends: guest_images.has_key('tandem-guest') ? [guest_images['tandem-guest']] : [])
# Also for test_daemon.py (`make l1-daemon`).
l1_batches = executable('l1_batches', 'batches.c', dependencies: [l1_data, l1_deploy, node_watch])
test('settlement_shared_account', find_program('python3'),
  args: [files('test_shared_account.py'), tandem, l1_batches],
  suite: ['e2e', 'settlement'], env: test_env, timeout: 400)
test('settlement_geth_endpoint', find_program('python3'), args: [files('test_geth_endpoint.py'), tandem],
  suite: ['e2e', 'geth'], env: test_env, timeout: 400)
test('settlement_geth_faults', find_program('python3'),
  args: [files('test_geth_faults.py'), tandem, l1_batches, '--l1', 'geth'],
  suite: ['e2e', 'geth', 'campaign'], env: test_env, timeout: 1200)
