test('differential', find_program('python3'), args: [files('test_differential.py'), tandem], depends: tandem_js,
  suite: ['e2e', 'geth'], timeout: 600, env: test_env)
