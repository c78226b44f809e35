chain_fixtures_deps = [chain_blocks]
chain_fixtures = declare_dependency(dependencies: chain_fixtures_deps, link_with: static_library('chain_fixtures',
  'chain_bed.c', 'genesis_of.c', 'to_log.c',
  dependencies: [chain_fixtures_deps, criterion]))

envelope_vectors = declare_dependency(
  compile_args: '-DTD_ENVELOPES="' + meson.current_source_dir() / 'envelopes.json' + '"')
chain_args = []
chain_images = []
if guest_images.has_key('tandem-guest')
  chain_images = [guest_released['4'], guest_images['hello-guest']]
  chain_args = ['-DTD_GUEST="' + guest_released['4'].full_path() + '"',
    '-DTD_OTHER_GUEST="' + guest_images['hello-guest'].full_path() + '"']
endif

# By name: further sources, dependencies, suite, and the timeout in seconds.
foreach name, row : {
  'chain': [[], [chain_fixtures], 'unit', 120],
  'chain_archive': [[], [chain_fixtures], 'unit', 60],
  'chain_past': [['past_file.c'], [chain_fixtures], ['unit', 'heavy'], 180],
  'chain_record': [[], [chain_fixtures], 'unit', 30],
  'chain_state': [[], [chain_fixtures], 'unit', 240],
  'chain_threads': [[], [chain_fixtures], 'unit', 120],
  'chain_version': [[], [chain_fixtures], 'unit', 240],
  'committer': [[], [chain_blocks], 'unit', 30],
  'due': [[], [chain_batch], 'unit', 30],
  'envelope': [['envelope_bed.c'], [chain_envelope, envelope_vectors], 'unit', 60],
  'genesis': [[], [chain_fixtures], 'unit', 60],
  'key_cache': [[], [chain_blocks], 'unit', 30],
  'settling': [[], [home], 'unit', 60],
}
  test('chain-' + name.replace('chain_', ''),
    executable('test_chain_' + name, 'test_' + name + '.c', row[0], dependencies: [row[1], criterion],
      c_args: chain_args),
    suite: [row[2], 'chain'], timeout: row[3], env: test_env, depends: chain_images)
endforeach
test('chain-settlement-model', executable('settlement-model', 'settlement_model.c', dependencies: [l1_deploy]),
  suite: ['unit', 'chain'], timeout: 120, env: test_env)
# TD_CUTS=10000 makes a campaign of its power cuts.
test('chain-page-log',
  executable('test_chain_page_log', 'test_page_log.c', 'test_page_log_crash.c', 'log_bed.c', '../storage/fault_vfs.c',
    dependencies: [chain_fixtures, criterion], link_args: '-Wl,--wrap=ftruncate64'),
  suite: ['faults', 'chain'], timeout: 600, env: test_env)
test('chain-store',
  executable('test_chain_store', 'test_chain_store.c', '../storage/fault_vfs.c',
    dependencies: [chain_fixtures, criterion]),
  suite: ['faults', 'chain', 'long'], timeout: 600, env: test_env)
chain_convert = executable('test_chain_convert', 'test_convert.c', '../storage/chain_query.c',
  '../storage/fault_vfs.c', dependencies: [chain_fixtures, criterion])
test('chain-convert', chain_convert, suite: ['faults', 'chain'], timeout: 240, env: test_env)
test('chain-convert-faults', chain_convert,
  suite: ['faults', 'chain', 'long', 'campaign'], timeout: 900, env: test_env + {'TD_THOROUGH': '1'})
