# The arithmetic twice: natively, and with the limbs and the paths of the guest.
foreach u : [['u256', []], ['u256_portable', ['-DTD_PORTABLE_ONLY']]]
  test('executor_' + u[0],
    executable('test_executor_' + u[0], 'test_u256.c', '../../../executor/evm/u256.c',
      c_args: compute_args + u[1], dependencies: [base_core, criterion]),
    suite: ['unit', 'executor'], env: test_env, timeout: 180)
endforeach

evm_world = static_library('evm_world', 'world.c', dependencies: [executor])
foreach unit : ['fused', 'interpreter', 'runner', 'precompiles']
  test('executor_' + unit,
    executable('test_executor_' + unit, 'test_' + unit + '.c', link_with: evm_world,
      dependencies: [executor, criterion]),
    suite: ['unit', 'executor'], env: test_env, timeout: 180)
endforeach

executable('bench_evm', 'bench_evm.c', link_with: evm_world, dependencies: [executor])
