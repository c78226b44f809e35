foreach unit : ['frame', 'noise', 'proxy', 'record']
  test('p2p_' + unit,
    executable('test_p2p_' + unit, 'test_' + unit + '.c', dependencies: [p2p, criterion, jansson]),
    suite: ['unit', 'p2p'], env: test_env, timeout: 60)
endforeach

p2p_nets = static_library('p2p_nets', 'nets.c', include_directories: root,
  dependencies: [p2p, criterion])
foreach unit : ['addresses', 'net', 'relay', 'rogue']
  test('p2p_' + unit,
    executable('test_p2p_' + unit, 'test_' + unit + '.c', link_with: p2p_nets,
      dependencies: [p2p, criterion]),
    suite: ['unit', 'p2p'], env: test_env, timeout: 120)
endforeach
