# What release 0.1 stored, opened by this one.
compat_fixtures = meson.project_source_root() / 'tests/fixtures/release-0.1'
compat_args = ['-DTD_FIXTURES="' + compat_fixtures + '"']
compat_images = []
if guest_images.has_key('tandem-guest')
  compat_images = [guest_images['tandem-guest']]
  compat_args += '-DTD_GUEST="' + guest_images['tandem-guest'].full_path() + '"'
endif
test('compat-stored',
  executable('test_compat_stored', 'test_stored.c', c_args: compat_args,
    dependencies: [node_shell, jansson, criterion]),
  suite: ['unit', 'compat'], timeout: 120, env: test_env, depends: compat_images)
test('compat-migration',
  executable('test_compat_migration', 'test_migration.c', '../storage/fault_vfs.c', c_args: compat_args,
    dependencies: [chain_blocks, criterion]),
  suite: ['faults', 'compat', 'long'], timeout: 600, env: test_env)
test('compat-answers', find_program('python3'), args: [files('test_answers.py'), compat_fixtures / 'network', tandem],
  suite: ['unit', 'compat'], timeout: 120, env: test_env)
