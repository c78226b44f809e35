# tests of executor/crypto

# Hashes, modexp and bn254 against reference.py.  What has two limb paths is built twice: as the
# library has it, and with the guest's 32-bit limbs; bn254 a third time as a guest with chips has it.
#  Sources compiled into a test take -O2, as the guest's largest do.
crypto_reference_py = files('reference.py')
crypto_python = find_program('python3')
crypto_modexp = files('../../../executor/crypto/modexp.c')
crypto_bn254 = files('../../../executor/crypto/bn254_field.c',
  '../../../executor/crypto/bn254_tower.c', '../../../executor/crypto/bn254_curve.c',
  '../../../executor/crypto/bn254_pairing.c')
crypto_portable = {'modexp': crypto_modexp, 'bn254': crypto_bn254}
crypto_curves = []
foreach part : ['modular', 'gf', 'gf12', 'curve', 'curve_map', 'curve_tables', 'pairing', 'bls12_381', 'kzg', 'p256']
  crypto_curves += files('../../../executor/crypto' / part + '.c')
endforeach
# What a guest with chips has, with the emulator's arithmetic for its calls.
crypto_as_guest = declare_dependency(compile_args: ['-O2', '-DTD_PORTABLE_ONLY', '-DTD_CHIPS'],
  link_whole: static_library('crypto_as_guest', 'modular_calls.c', '../../../executor/rv32/modular.c',
    modular_chips_src, crypto_curves, crypto_modexp,
    c_args: ['-O2', '-DTD_PORTABLE_ONLY', '-DTD_CHIPS'], include_directories: root, build_by_default: false))
foreach unit : ['sha256', 'ripemd160', 'blake2f', 'modexp', 'bn254']
  programs = [executable('test_executor_' + unit, 'test_' + unit + '.c',
    dependencies: [executor, criterion])]
  if unit in crypto_portable
    programs += executable('test_executor_' + unit + '_portable', 'test_' + unit + '.c',
      crypto_portable[unit], c_args: ['-O2', '-DTD_PORTABLE_ONLY'], dependencies: [executor, criterion])
  endif
  if unit in crypto_portable
    programs += executable('test_executor_' + unit + '_chips', 'test_' + unit + '.c',
      dependencies: [crypto_as_guest, executor, criterion])
  endif
  test('executor_' + unit, crypto_python,
    args: [crypto_reference_py, unit, meson.current_build_dir(), programs],
    suite: ['unit', 'executor'], env: test_env, timeout: 120)
endforeach
test('executor_bn254_constants', files('../../../executor/crypto/gen/bn254_constants.py'),
  args: ['--check', files('../../../executor/crypto/bn254_tables.h')], suite: ['lint', 'executor'])
test('executor_curve_tables', files('../../../executor/crypto/gen/curve_tables.py'),
  args: ['--check', files('../../../executor/crypto/curve_tables.c')], suite: ['lint', 'executor'])

test('executor_host',
  executable('test_executor_host', 'test_host.c', 'host_cases.c', dependencies: [executor, blst, criterion]),
  suite: ['unit', 'executor'], env: test_env, timeout: 120)

# BLS12-381 against blst, P-256 against OpenSSL and Wycheproof: as the node has them, and in both forms of the guest.
foreach variant : ['', '_portable', '_chips']
  test('executor_curves' + variant,
    executable('test_executor_curves' + variant, 'test_bls12_381.c', 'test_p256.c',
      variant == '_portable' ? crypto_curves : [], link_with: ckzg_lib,
      c_args: ckzg_args + (variant == '_portable' ? ['-O2', '-DTD_PORTABLE_ONLY'] : []),
      dependencies: [variant == '_chips' ? crypto_as_guest : [], executor, dependency('libcrypto'), criterion]),
    suite: ['unit', 'executor'], env: test_env, timeout: 300)
endforeach
foreach variant, form : {'': [], '_chips': crypto_as_guest}
  program = executable('test_executor_vectors_p256' + variant, 'test_vectors_p256.c',
    dependencies: [form, executor, criterion])
  # Each unpacks the vectors in its own folder of objects, since both may run at once.
  test('executor_vectors_p256' + variant, python,
    args: [base_vectors_py, 'wycheproof_p256', vectors_dir / '.', program.full_path() + '.p', program],
    suite: ['vectors', 'executor'], env: test_env, timeout: 120)
endforeach

# secp256k1 three times: as the library has it, with the guest's limbs, and along the chips' route.
crypto_dir = meson.project_source_root() / 'executor/crypto'
secp_sources = []
foreach part : ['chips', 'secp', 'secp_check', 'secp_field', 'secp_hint', 'secp_jacobian', 'secp_point', 'secp_scalar', 'secp_sum',
  'secp_tables']
  secp_sources += crypto_dir / part + '.c'
endforeach
secp_sources += meson.project_source_root() / 'executor/evm/u256.c'
secp_variants = {'': [], '_portable': ['-DTD_PORTABLE_ONLY'],
  '_via_chips': ['-DTD_PORTABLE_ONLY', '-DEXEC_SECP_VIA_CHIPS']}
foreach variant, defines : secp_variants
  form = variant == '' ? executor : declare_dependency(link_with: static_library('secp' + variant, secp_sources,
    include_directories: root, c_args: ['-O2', defines], build_by_default: false))
  foreach unit : ['secp', 'secp_field']
    test('executor_' + unit + variant,
      executable('test_executor_' + unit + variant, 'test_' + unit + '.c',
        include_directories: root, c_args: ['-O2', defines], dependencies: [form, base_host, criterion]),
      suite: ['unit', 'executor'] + (unit + variant == 'secp_via_chips' ? ['long'] : []), env: test_env, timeout: 600)
  endforeach
endforeach
test('executor_chips',
  executable('test_executor_chips', 'test_chips.c', dependencies: [executor, criterion]),
  suite: ['unit', 'executor'], env: test_env, timeout: 60)
test('executor_vectors_secp', python,
  args: [base_vectors_py, 'wycheproof', vectors_dir / '.', meson.current_build_dir(),
    executable('test_executor_vectors_secp', 'test_vectors_secp.c',
      include_directories: root, c_args: compute_args, dependencies: [executor, base_host, criterion])],
  suite: ['vectors', 'executor'], env: test_env, timeout: 300)
test('executor_secp_tables', files('../../../executor/crypto/gen/secp_tables.py'),
  args: ['--check', crypto_dir / 'secp_tables.c'], suite: ['lint', 'executor'])
