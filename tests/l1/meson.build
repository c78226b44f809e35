l1_fixtures_deps = [chain_fixtures, l1_rebuild]
l1_fixtures = declare_dependency(dependencies: l1_fixtures_deps, link_with: static_library('l1_fixtures',
  'l1_fake.c', 'rebuild_bed.c',
  dependencies: [l1_fixtures_deps, criterion]))

# By name: further sources, dependencies, suite, and the timeout in seconds.
foreach name, row : {
  'l1_deployment': [['test_l1_factory.c'], [l1_deploy, chain_blocks], 'unit', 60],
  'rebuild': [[], [l1_fixtures], 'unit', 120],
}
  test('l1-' + name.replace('l1_', ''),
    executable('test_l1_' + name, 'test_' + name + '.c', row[0], dependencies: [row[1], criterion]),
    suite: [row[2], 'l1'], timeout: row[3], env: test_env)
endforeach
