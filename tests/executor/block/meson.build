foreach unit : ['batch', 'genesis', 'header', 'inbox', 'messages']
  test('executor_' + unit,
    executable('test_executor_' + unit, 'test_' + unit + '.c',
      dependencies: [executor, consensus, criterion]),
    suite: ['unit', 'executor'], env: test_env, timeout: 60)
endforeach
chain_fixture = declare_dependency(
  link_with: static_library('chain_fixture', 'chain.c', 'scatter.c', 'random.c', include_directories: root,
    dependencies: chain_state),
  dependencies: chain_state)
test('executor_block',
  executable('test_executor_block', 'test_block.c', dependencies: [chain_fixture, criterion]),
  suite: ['unit', 'executor'], env: test_env, timeout: 120)

test('executor_version_2',
  executable('test_executor_version_2', 'test_upgrade.c', 'test_gas_v2.c', 'test_filling.c', 'test_fee.c',
    'test_entries.c', 'test_data.c', 'test_escape.c', 'test_version_3.c', 'test_plaintexts.c', 'bed_v2.c',
    '../program/assemble.c',
    link_with: evm_world, dependencies: [chain_fixture, criterion]),
  suite: ['unit', 'executor'], env: test_env, timeout: 120)

if guest_images.has_key('tandem-guest')
  guest_fixture = declare_dependency(dependencies: [chain_fixture, rv32],
    link_with: static_library('guest_fixture', 'guest.c', dependencies: [chain_fixture, rv32]))

  volition = executable('test_executor_volition', 'test_volition.c', 'bed_v2.c', '../program/assemble.c',
    link_with: evm_world, dependencies: [guest_fixture, criterion])
  test('executor_volition', volition, suite: ['unit', 'executor'], env: test_env, timeout: 120)
  test('executor_guest_volition', volition, suite: ['unit', 'executor', 'once'], timeout: 120,
    env: {'TD_GUEST': guest_images['tandem-guest'].full_path()}, depends: guest_images['tandem-guest'])

  test('executor_guest_volition_newest', volition, suite: ['unit', 'executor', 'once'], timeout: 120,
    env: {'TD_GUEST': guest_images['tandem-guest'].full_path(), 'TD_NEWEST': '1'}, depends: guest_images['tandem-guest'])

  run_codes = executable('test_executor_run_codes', 'test_run_codes.c', 'bed_v2.c', link_with: evm_world,
    dependencies: [guest_fixture, criterion])
  test('executor_run_codes', run_codes, suite: ['unit', 'executor'], env: test_env, timeout: 120)
  test('executor_guest_run_codes', run_codes, suite: ['unit', 'executor', 'once'], timeout: 120,
    env: {'TD_GUEST': guest_images['tandem-guest'].full_path()}, depends: guest_images['tandem-guest'])

  test('executor_guest_version_4',
    executable('test_executor_version_4', 'test_execution_hash.c', 'test_hints.c', 'test_shared_reads.c',
      'edited_run.c', 'bed_v2.c', link_with: evm_world, dependencies: [guest_fixture, criterion]),
    suite: ['unit', 'executor', 'once'], timeout: 120,
    env: {'TD_GUEST': guest_images['tandem-guest'].full_path()}, depends: guest_images['tandem-guest'])

  # Each meter's worst case, in blocks of 2 M gas; `make worst-cases` has 100 M.
  guest_meters = executable('test_guest_meters', 'test_guest_meters.c', link_with: evm_world,
    dependencies: guest_fixture)
  test('executor_guest_meters', guest_meters, args: [guest_images['tandem-guest'], '2000000'],
    suite: ['unit', 'executor', 'once'], env: test_env, timeout: 300)

  test('executor_guest_data',
    executable('test_guest_data', 'test_guest_data.c', link_with: evm_world, dependencies: guest_fixture),
    args: [guest_images['tandem-guest']], suite: ['unit', 'executor', 'once'], env: test_env, timeout: 120)

  test('executor_guest_evm',
    executable('test_guest_evm', 'test_guest_evm.c', link_with: evm_world, dependencies: guest_fixture),
    args: [guest_images['tandem-guest']], suite: ['unit', 'executor', 'once'], env: test_env, timeout: 120)

  # The fuzz target of whole runs on its corpus and on changes of it, natively and in the guest.
  test('executor_run_changed',
    executable('test_run_changed', 'test_run_changed.c', 'changed_run.c', dependencies: guest_fixture),
    args: [guest_images['tandem-guest'], meson.project_source_root() / 'tests/fuzz/corpus/fuzz_executor_run', '600'],
    suite: ['unit', 'executor'], env: test_env, timeout: 300)

  # 1,000 blocks natively and in the emulator, in runs of ten.
  guest_blocks = executable('test_guest_blocks', 'test_guest_blocks.c', dependencies: guest_fixture)
  test('executor_guest_blocks', guest_blocks,
    args: [guest_images['tandem-guest'], '1000', '10', '1', '4'], suite: ['unit', 'executor'],
    env: test_env, timeout: 300)
  # Two listed guests that differ on a version would let anybody freeze a chain.
  foreach version, image : guest_released
    test('executor_released_guest_blocks_' + version, guest_blocks, args: [image, '1000', '10', '1', version],
      suite: ['unit', 'executor', 'once'], env: test_env, timeout: 300)
  endforeach

  # Instructions of a transfer, on the benchmarks' ledger.
  test('executor_guest_costs',
    executable('test_guest_costs', 'test_guest_costs.c', '../evm/world.c',
      '../../bench/executor_ledger.c', '../../bench/executor_token.c', '../../bench/guest_runs.c',
      '../../bench/timing.c', dependencies: [chain_state, rv32, version_dep]),
    args: [guest_images['tandem-guest-soft'], guest_images['tandem-guest']],
    suite: ['unit', 'executor', 'once'], env: test_env, timeout: 120)
endif
