# Founding and joining from outside.  manual.py, which needs network namespaces, is `make found-job`.
foreach unit : ['genesis', 'init', 'doctor']
  test('found-' + unit, find_program('python3'), args: [files('test_' + unit + '.py'), tandem],
    suite: ['unit', 'node'], timeout: 180, env: test_env)
endforeach
