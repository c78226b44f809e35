test('home-ports', executable('test_home_ports', 'test_ports.c', dependencies: [home, criterion]),
  suite: ['unit', 'home'], timeout: 60, env: test_env)
foreach name, row : {'home': ['unit', 180], 'inputs': ['unit', 180]}
  test('home-' + name.replace('_', '-'), find_program('python3'), args: [files('test_' + name + '.py'), tandem],
    suite: [row[0], 'home', 'heavy'], timeout: row[1], env: test_env, depends: guest_default)
endforeach
