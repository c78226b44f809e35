# The cases themselves run in `make advice`.
test('advice-remedies', find_program('python3'), args: [files('follow.py'), 'every_remedy', 'each_hint', tandem],
  suite: ['unit', 'cli'], timeout: 180, env: test_env)

# The examples themselves run in `make examples`.
test('manual-sections', find_program('python3'), args: files('../manual/sections.py'),
  suite: ['unit', 'cli'], timeout: 60, env: test_env)
