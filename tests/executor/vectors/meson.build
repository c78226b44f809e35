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
  # Version 1 makes no call of evm_run.
  if fork == 'osaka' and guest_images.has_key('tandem-guest')
    guest_statetests = executable('test_guest_statetests', 'test_guest_statetests.c', 'guest_case.c',
      dependencies: [guest_fixture, cli_devtools])
    guest_case = custom_target('statetest-guest.elf', output: 'statetest-guest.elf',
      input: ['guest_case.c', guest_library], depend_files: [guest_link_script, 'guest_case.h'],
      command: [guest_gcc, guest_cflags, guest_link_flags, '-DTD_CHIPS=1', '-o', '@OUTPUT@', '@INPUT@',
        guest_libgcc], build_by_default: true)
    foreach name, one_in : {'': '128', '_tenth': '10', '_all': '1'}
      test('executor_guest_statetests' + name, guest_statetests,
        args: [guest_case, eest_folder / 'eest_osaka', one_in], depends: eest,
        suite: ['executor', 'once', name == '' ? 'vectors' : 'campaign'], env: test_env, timeout: name == '' ? 300 : 7200)
    endforeach
  endif
  foreach i : range(1, statetest_shards + 1)
    test('executor_statetest_@0@_@1@'.format(fork, i), python, args: [files('statetests.py'), tandem,
      eest_folder / 'eest_' + fork, files('absent_precompiles.txt'), '@0@/@1@'.format(i, statetest_shards)],
      depends: eest, suite: ['vectors', 'executor'] + (fork == 'prague' ? ['once'] : []), env: test_env, timeout: 180)
  endforeach
  if fork == 'osaka'
    # The node has other cryptography than the guest, which must pass these too.
    as_guest = executable('tandem-guest-crypto', '../../../cli/main.c', '../../../executor/evm/precompiles.c',
      '../../../executor/evm/precompiles_v2.c', c_args: '-DTD_PORTABLE_ONLY', dependencies: tandem_deps)
    foreach part : ['cancun/eip4844_blobs', 'prague/eip2537_bls_12_381_precompiles',
      'osaka/eip7951_p256verify_precompiles', 'static/state_tests/stPreCompiledContracts2']
      test('executor_statetest_guest_' + fs.name(part), python, args: [files('statetests.py'), as_guest,
        eest_folder / 'eest_osaka' / part, files('absent_precompiles.txt'), '1/1'],
        depends: eest, suite: ['vectors', 'executor', 'once'], env: test_env, timeout: 180)
    endforeach
  endif
endforeach

test('executor_vectors_transactions', python, args: [files('transactions.py'),
  vectors_dir / 'ethereum_rlp_trie_transaction.tar.xz', meson.current_build_dir(),
  executable('test_executor_vectors_transactions', 'test_vectors_transactions.c',
    dependencies: [executor, criterion])],
  suite: ['vectors', 'executor'], env: test_env, timeout: 120)
