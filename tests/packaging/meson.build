test('packaging-manual', find_program('python3'), args: files('test_manual.py'), suite: ['e2e', 'packaging'],
  timeout: 240, env: test_env)
# Installations of this build in temporary prefixes; `make installed-job` takes them through to L1.
if guest_images.has_key('tandem-guest')
  foreach unit : ['install', 'completions', 'services']
    test('packaging-' + unit, find_program('python3'), args: [files('test_' + unit + '.py'), tandem],
      depends: payload + portable, suite: ['e2e', 'packaging'], timeout: 240,
      env: test_env + {'PYTHONPATH': '@0@:@0@/packaging'.format(meson.project_source_root())})
  endforeach
endif
