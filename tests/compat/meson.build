# What releases stored, opened by this one.
compat_fixtures = meson.project_source_root() / 'tests/fixtures/release-0.1'
compat_args = ['-DTD_FIXTURES="' + compat_fixtures + '"', '-DTD_GUEST="' + guest_released['3'].full_path() + '"']
test('compat-stored',
  executable('test_compat_stored', 'test_stored.c', c_args: compat_args,
    dependencies: [node_shell, jansson, criterion]),
  suite: ['unit', 'compat'], timeout: 120, env: test_env, depends: guest_released['3'])
test('compat-migration',
  executable('test_compat_migration', 'test_migration.c', '../storage/fault_vfs.c', c_args: compat_args,
    dependencies: [chain_blocks, criterion]),
  suite: ['faults', 'compat', 'long'], timeout: 600, env: test_env)
test('compat-answers', find_program('python3'), args: [files('test_answers.py'), tandem],
  suite: ['unit', 'compat'], timeout: 120, env: test_env)
test('compat-convert', find_program('python3'), args: [files('test_convert.py'), tandem],
  suite: ['unit', 'compat'], timeout: 300, env: test_env)

compat_guests = []
foreach version, image : guest_released
  compat_guests += '"' + image.full_path() + '"'
endforeach
compat_emulates = is_variable('released_fixture')
compat_blocks = executable('test_compat_blocks', 'test_blocks.c',
  c_args: compat_emulates ? ['-DTD_GUESTS=' + ','.join(compat_guests)] : [],
  dependencies: [compat_emulates ? released_fixture : chain_fixture, criterion])
foreach release : ['0.2', '0.3', '0.5']
  blocks = custom_target(input: f'../fixtures/release-@release@/blocks.xz', output: 'blocks-' + release,
    command: [find_program('python3'), '-c', 'import lzma, sys; open(sys.argv[2], "wb").write(lzma.open(sys.argv[1]).read())',
      '@INPUT@', '@OUTPUT@'], build_by_default: true)
  test('compat-blocks-' + release, compat_blocks,
    suite: ['unit', 'compat'], timeout: 120, env: test_env + {'TD_BLOCKS': blocks.full_path()},
    depends: [blocks, guest_released['2'], guest_released['3'], guest_released['4']])
endforeach
# For record.py.
executable('record_blocks', 'record_blocks.c', '../executor/block/random_v3.c', '../executor/program/assemble.c',
  dependencies: chain_fixture)
# The layouts are the compiler's, so that test waits for it, as all do after an edit of a contract.
foreach name, args : {
  'guest': [files('test_guest.py'), tandem, guest_released['2'], guest_released['3'], guest_released['4']],
  'layouts': [files('test_layouts.py'), tandem],
  'released': [files('test_released.py'), tandem],
  'upgrade': [files('test_upgrade.py'), tandem],
  'rollup': [files('test_networks.py'), '0.2', 'rollup', tandem],
  'validium': [files('test_networks.py'), '0.2', 'validium', tandem],
  'volition': [files('test_networks.py'), '0.3', 'volition', tandem],
  'orders': [files('test_networks.py'), '0.4', 'volition', tandem],
  'version-4': [files('test_networks.py'), '0.5', 'volition', tandem],
}
  test('compat-' + name, find_program('python3'), args: args, depends: guest_default,
    suite: ['e2e', 'compat'] + (name == 'layouts' ? ['long'] : []), timeout: 900, env: test_env)
endforeach
