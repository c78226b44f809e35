# One executable per file; every test of base/core links base_core only.
foreach unit : ['arena', 'assert', 'codec', 'eip712', 'error', 'field', 'hex', 'initializers', 'keccak_words',
    'keccak_x86', 'poseidon2', 'rlp', 'rng', 'trie', 'types']
  test('base_' + unit,
    executable('test_base_' + unit, 'test_' + unit + '.c', dependencies: [base_core, criterion]),
    suite: ['unit', 'base'], env: test_env, timeout: 60)
endforeach
jansson = dependency('jansson') # tests only: an independent reader for the JSON log
foreach unit : ['clock', 'escape', 'draft', 'file', 'keccak_batch', 'limits', 'log', 'log_file', 'mem', 'pool',
    'poseidon2_vector', 'secp', 'secp_lanes']
  test('base_' + unit,
    executable('test_base_' + unit, 'test_' + unit + '.c',
      dependencies: [base_host, criterion, jansson]),
    suite: ['unit', 'base'], env: test_env, timeout: 60)
endforeach
# The sixteen-lane path over emulated operations: see the test.  Optimising those takes minutes.
if host_machine.cpu_family() == 'x86_64'
  test('base_poseidon2_avx512_emulated',
    executable('test_base_poseidon2_avx512_emulated', 'test_poseidon2_avx512_emulated.c',
      include_directories: include_directories('emulated'), dependencies: [base_host, criterion],
      c_args: '-O0'),
    suite: ['unit', 'base'], env: test_env, timeout: 60)
endif

python = find_program('python3')
base_vectors_py = files('vectors.py')

# Reference values: vectors.py writes what the test reads, from a public file (skips without it) or,
# for Keccak, from its own slow implementation that is first held against hashlib's SHA3-256.
foreach v : [
    ['keccak', '', ['unit', 'base']],
    ['rlp', 'ethereum_rlp_trie_transaction.tar.xz', ['vectors', 'base']],
    ['trie', 'ethereum_rlp_trie_transaction.tar.xz', ['vectors', 'base']],
    ['poseidon2', 'poseidon2_koalabear.json', ['vectors', 'base']],
    ['wycheproof', '.', ['vectors', 'base']]]
  test('base_vectors_' + v[0], python,
    args: [base_vectors_py, v[0], vectors_dir / v[1], meson.current_build_dir(),
      executable('test_base_vectors_' + v[0], 'test_vectors_' + v[0] + '.c',
        dependencies: [base_host, criterion])],
    suite: v[2], env: test_env, timeout: 120)
endforeach

test('base_poseidon2_tables', files('../../base/core/gen/poseidon2_tables.py'),
  args: [vectors_dir / 'poseidon2_koalabear.json', '--check',
    files('../../base/core/poseidon2_tables.h')], suite: ['lint', 'base'])

test('base_freestanding', python, args: [files('check_freestanding.py'),
  meson.project_source_root(), base_core_src], suite: ['unit', 'base'])

# Criterion cannot run under TSan, so this one has a plain main and brings its own objects.
if get_option('b_sanitize') == 'none'
  test('base_pool_tsan',
    executable('test_base_pool_tsan', 'test_pool_tsan.c', '../../base/host/pool.c', '../../base/host/scheduling.c',
      '../../base/host/limits.c', '../../base/core/assert.c', include_directories: root,
      dependencies: dependency('threads'), c_args: ['-fsanitize=thread', '-g'], link_args: '-fsanitize=thread'),
    suite: ['unit', 'base'], timeout: 60, env: {'TSAN_OPTIONS': 'halt_on_error=1'})
endif

# A sanitizer brings another malloc.
if get_option('b_sanitize') == 'none'
  test('base_heap', executable('test_base_heap', 'test_heap.c', dependencies: [base_host, criterion]),
    suite: ['unit', 'base'], env: test_env, timeout: 60)
endif
