foreach name : ['dev', 'beside_anvil']
  test(name == 'dev' ? name : 'dev-' + name.replace('_', '-'), find_program('python3'),
    args: [files('test_' + name + '.py'), tandem], suite: ['unit', 'dev'], timeout: 240, env: test_env)
endforeach
