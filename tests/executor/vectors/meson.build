# Ethereum's public test suites.  Without the archives each of them is one skip with its reason.
eest_folder = meson.project_build_root() / 'vectors'
# Parts of similar size, so that every core has work until the end.
statetest_shards = 6

# Prague's run as protocol version 1, Osaka's as version 2.
foreach fork : ['prague', 'osaka']
  eest_archive = vectors_dir / 'eest_' + fork + '.tar.xz'
  if not fs.is_file(eest_archive)
    test('executor_statetest_' + fork, python, args: ['-c',
      'print("SKIP: eest_@0@.tar.xz not found in the vectors folder"); raise SystemExit(77)'.format(fork)],
      suite: ['vectors', 'executor'])
    continue
  endif
  eest = custom_target('vectors-eest-' + fork, input: eest_archive, output: 'eest_' + fork + '.stamp',
    command: [files('../../../tools/vectors.sh'), '@INPUT@', eest_folder, '@OUTPUT@'],
    build_by_default: true)
  foreach i : range(1, statetest_shards + 1)
    test('executor_statetest_@0@_@1@'.format(fork, i), python, args: [files('statetests.py'), tandem,
      eest_folder / 'eest_' + fork, files('absent_precompiles.txt'), '@0@/@1@'.format(i, statetest_shards)],
      depends: eest, suite: ['vectors', 'executor'] + (fork == 'prague' ? ['once'] : []), env: test_env, timeout: 180)
  endforeach
endforeach

test('executor_vectors_transactions', python, args: [files('transactions.py'),
  vectors_dir / 'ethereum_rlp_trie_transaction.tar.xz', meson.current_build_dir(),
  executable('test_executor_vectors_transactions', 'test_vectors_transactions.c',
    dependencies: [executor, criterion])],
  suite: ['vectors', 'executor'], env: test_env, timeout: 120)
