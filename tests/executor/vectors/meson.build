# Ethereum's public test suites.  Without the archives each of them is one skip with its reason.
eest_archive = vectors_dir / 'eest_prague.tar.xz'
eest_folder = meson.project_build_root() / 'vectors'
# Parts of similar size, so that every core has work until the end.
statetest_shards = 6

if fs.is_file(eest_archive)
  eest = custom_target('vectors-eest', input: eest_archive, output: 'eest_prague.stamp',
    command: [files('../../../tools/vectors.sh'), '@INPUT@', eest_folder, '@OUTPUT@'],
    build_by_default: true)
  foreach i : range(1, statetest_shards + 1)
    test('executor_statetest_@0@'.format(i), python, args: [files('statetests.py'), tandem,
      eest_folder / 'eest_prague', files('absent_precompiles.txt'),
      '@0@/@1@'.format(i, statetest_shards)],
      depends: eest, suite: ['vectors', 'executor'], env: test_env, timeout: 180)
  endforeach
  # The versions share the EVM: one part shows that version 2 charges the same gas.
  test('executor_statetest_version_2', python, args: [files('statetests.py'), tandem,
    eest_folder / 'eest_prague', files('absent_precompiles.txt'), '1/@0@'.format(statetest_shards), '2'],
    depends: eest, suite: ['vectors', 'executor', 'once'], env: test_env, timeout: 180)
else
  test('executor_statetest', python, args: ['-c',
    'print("SKIP: eest_prague.tar.xz not found in the vectors folder"); raise SystemExit(77)'],
    suite: ['vectors', 'executor'])
endif

test('executor_vectors_transactions', python, args: [files('transactions.py'),
  vectors_dir / 'ethereum_rlp_trie_transaction.tar.xz', meson.current_build_dir(),
  executable('test_executor_vectors_transactions', 'test_vectors_transactions.c',
    dependencies: [executor, criterion])],
  suite: ['vectors', 'executor'], env: test_env, timeout: 120)
