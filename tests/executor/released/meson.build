# The released guest images against the node, and against each other.
if guest_images.has_key('tandem-guest')
  l1_contracts = []
  foreach name : ['Capacity', 'ChainFactory', 'ChainState', 'CommitLib', 'FeeFloor', 'Inbox', 'Load']
    l1_contracts += files(f'../../../settlement/contracts/chain/@name@.sol')
  endforeach
  l1_limits = custom_target('l1_limits.h', input: ['l1_limits.py', l1_contracts], output: 'l1_limits.h',
    command: [python, '@INPUT0@', '@OUTPUT@', l1_contracts])
  released_fixture = declare_dependency(sources: l1_limits, dependencies: guest_fixture,
    link_with: [evm_world, program_assembler,
      static_library('released_fixture', 'released.c', '../costs/rows_precompiles.c', dependencies: guest_fixture)])
  released_images = [guest_released['2'], guest_released['3'], guest_released['4']]

  released_fuzz = executable('test_released_fuzz', 'test_fuzz.c', 'random_chain.c', 'random_evm.c', 'reached.c',
    'thresholds.c', '../block/changed_run.c', '../block/random_v3.c', dependencies: [released_fixture, chain_twin])
  test('executor_released_fuzz', released_fuzz, args: ['3', released_images],
    suite: ['unit', 'executor', 'once'], env: test_env, timeout: 300)
  test('executor_released_fuzz_long', released_fuzz, args: ['32', released_images],
    suite: ['checked-long', 'campaign', 'once'], env: test_env, timeout: 7200)

  released_requests = executable('test_released_requests', 'test_requests.c', 'request_bed.c', 'request_forms.c',
    'request_loads.c', dependencies: released_fixture)
  test('executor_released_requests', released_requests, args: ['32', released_images],
    suite: ['unit', 'executor', 'once'], env: test_env, timeout: 300)
  foreach name, one_in : {'tenth': '10', 'long': '1'}
    test('executor_released_requests_' + name, released_requests, args: [one_in, released_images],
      suite: ['checked-long', 'campaign', 'once'], env: test_env, timeout: 7200)
  endforeach
endif
