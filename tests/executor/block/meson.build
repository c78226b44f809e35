foreach unit : ['batch', 'genesis', 'header', 'inbox', 'messages']
  test('executor_' + unit,
    executable('test_executor_' + unit, 'test_' + unit + '.c',
      dependencies: [executor, consensus, criterion]),
    suite: ['unit', 'executor'], env: test_env, timeout: 60)
endforeach
chain_fixture = declare_dependency(
  link_with: static_library('chain_fixture', 'chain.c', include_directories: root,
    dependencies: node_ledger),
  dependencies: node_ledger)
test('executor_block',
  executable('test_executor_block', 'test_block.c', dependencies: [chain_fixture, criterion]),
  suite: ['unit', 'executor'], env: test_env, timeout: 120)

# 1,000 blocks natively and in the emulator, in runs of ten.
if guest_images.has_key('tandem-guest')
  guest_blocks = executable('test_guest_blocks', 'test_guest_blocks.c', 'random.c',
    dependencies: [chain_fixture, rv32])
  test('executor_guest_blocks', guest_blocks,
    args: [guest_images['tandem-guest'], '1000', '10', '1'], suite: ['unit', 'executor'],
    env: test_env, timeout: 300)

  # Instructions of a transfer, on the benchmarks' ledger.
  test('executor_guest_costs',
    executable('test_guest_costs', 'test_guest_costs.c', '../evm/world.c',
      '../../bench/executor_ledger.c', '../../bench/executor_token.c', '../../bench/guest_runs.c',
      '../../bench/timing.c', dependencies: [node_ledger, rv32, version_dep]),
    args: [guest_images['tandem-guest-soft'], guest_images['tandem-guest']],
    suite: ['unit', 'executor', 'once'], env: test_env, timeout: 120)
endif
