foreach unit : ['apply', 'check', 'decode', 'receipt']
  test('executor_tx_' + unit,
    executable('test_executor_tx_' + unit, 'test_' + unit + '.c',
      dependencies: [executor, criterion]),
    suite: ['unit', 'executor'], env: test_env, timeout: 60)
endforeach
test('executor_tx_transfer',
  executable('test_executor_tx_transfer', 'test_transfer.c', link_with: evm_world, dependencies: [executor, criterion]),
  suite: ['unit', 'executor'], env: test_env, timeout: 60)
