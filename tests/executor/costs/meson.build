# What operations cost the proof machine against what they are charged; needs the guest image.
native_costs_doc = files('prices.md')
if guest_images.has_key('tandem-guest')
  costs = declare_dependency(dependencies: [chain_fixture, prover], link_with: [evm_world, program_assembler,
    static_library('costs', 'cost.c', 'rows_ops.c', 'rows_calls.c', 'rows_precompiles.c',
      'rows_txs.c', 'rows_blocks.c', 'rows_programs.c', dependencies: [chain_fixture, prover])])
  native_costs = executable('test_native_costs', 'test_native_costs.c',
    dependencies: costs)
  test('executor_native_costs', native_costs,
    args: [guest_images['tandem-guest'], '--doc', native_costs_doc],
    suite: ['unit', 'executor', 'once'], env: test_env, timeout: 300)
  executable('bench_slowest_block', 'slowest_block.c', '../../bench/timing.c',
    dependencies: [costs, version_dep, meson.get_compiler('c').find_library('m')])
endif
test('executor_native_costs_doc', find_program('python3'),
  args: [files('doc.py'), 'check', native_costs_doc,
    files('../../../executor/rv32/units.h', '../../../executor/evm/native_costs.h',
      '../../../executor/evm/native_costs_v2.h', '../../../executor/tx/tx_internal.h', '../../../executor/block/costs.h',
      '../../../executor/program/costs.h')],
  suite: ['unit', 'executor'], timeout: 60)
