# base_core: freestanding, all that the guest links from base.  base_host: everything that needs an
# operating system or a library.
base_core_src = files(
  'core/arena.c', 'core/assert.c', 'core/eip712.c', 'core/error.c', 'core/field.c', 'core/hex.c',
  'core/keccak.c', 'core/keccak_x86.c', 'core/payload.c', 'core/poseidon2.c',
  'core/poseidon2_words.c', 'core/poseidon2_x86.c', 'core/rlp.c', 'core/trie.c', 'core/types.c')
base_core_lib = static_library('base_core', base_core_src, include_directories: root,
  c_args: compute_args + fuzz_quiet_args)
base_core = declare_dependency(link_with: base_core_lib, include_directories: root)

base_host_deps = [dependency('libsecp256k1'), dependency('libsodium'), dependency('threads')]
base_host_src = files('host/checksum.c', 'host/clock.c', 'host/csv.c', 'host/dev_keys.c', 'host/disk.c',
  'host/draft.c', 'host/escape.c', 'host/limits.c',
  'host/file.c', 'host/folder.c', 'host/heap.c', 'host/json_cost.c', 'host/keccak_batch.c', 'host/list.c', 'host/log.c',
  'host/log_file.c', 'host/mem.c', 'host/pool.c', 'host/poseidon2_vector.c', 'host/quantity.c',
  'host/secp.c', 'host/secp_scalar.c', 'host/scheduling.c', 'host/secret.c', 'host/text.c')
# Each for its own instructions; the processor is asked before one is called.
base_host_vector = []
if host_machine.cpu_family() == 'x86_64'
  # With 32 registers there is room for gcc to interleave Poseidon2's products, which gains 3 %.
  base_interleave = meson.get_compiler('c').get_supported_arguments('-fschedule-insns', '-fsched-pressure')
  foreach path, flag : {'avx2': '-mavx2', 'avx512': '-mavx512f'}
    base_host_vector += static_library('base_poseidon2_' + path,
      'host/poseidon2_vector_' + path + '.c', include_directories: root,
      c_args: [flag, vector_args, path == 'avx512' ? ['-mavx512bw'] + base_interleave : []])
    base_host_vector += static_library('base_keccak_' + path, 'host/keccak_batch_vector.c',
      include_directories: root, c_args: ['-mno-avx512f', flag, vector_args])
  endforeach
  foreach path, flags : {'avx2': ['-mno-avx512f', '-mavx2'], 'avx512': ['-mno-avx512ifma', '-mavx512f'],
                         'ifma': ['-mavx512f', '-mavx512ifma']}
    base_host_vector += static_library('base_secp_' + path, 'host/secp_lanes.c', include_directories: root,
      c_args: flags + vector_args)
  endforeach
endif
base_host_lib = static_library('base_host', base_host_src, include_directories: root,
  dependencies: [base_core] + base_host_deps, link_with: base_host_vector, c_args: compute_args)
base_host = declare_dependency(link_with: base_host_lib, dependencies: [base_core] + base_host_deps)

# c-kzg and blst, as their npm package builds them.  blst picks its assembly by the processor at run time.
ckzg_dir = meson.current_build_dir() / 'ckzg'
ckzg_fetched = run_command(find_program('python3'), files('../tools/ckzg.py'), ckzg_dir, check: false)
if ckzg_fetched.returncode() != 0
  error(ckzg_fetched.stderr().strip())
endif
ckzg_args = ['-isystem', ckzg_dir / 'c-kzg', '-isystem', ckzg_dir / 'blst/bindings']
ckzg_lib = static_library('ckzg', ckzg_dir / 'c-kzg/ckzg.c', ckzg_dir / 'blst/src/server.c',
  ckzg_dir / 'blst/build/assembly.S', ckzg_dir / 'trusted_setup.c',
  c_args: ckzg_args + ['-std=gnu17', '-D__BLST_PORTABLE__', '-O2', '-w', '-fno-builtin', '-fno-sanitize=all'],
  implicit_include_directories: false, override_options: ['werror=false'])
blst = declare_dependency(link_with: ckzg_lib, compile_args: ['-isystem', ckzg_dir / 'blst/bindings'])
