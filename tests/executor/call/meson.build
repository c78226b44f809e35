foreach unit : ['call', 'estimate', 'overlay']
  test('executor_call_' + unit,
    executable('test_executor_call_' + unit, 'test_' + unit + '.c', link_with: evm_world,
      dependencies: [executor, criterion]),
    suite: ['unit', 'executor'], env: test_env, timeout: 60)
endforeach
