test('prover_ptx', find_program('python3'),
  args: [files('test_ptx.py'), nvcc.found() ? nvcc.full_path() : '', meson.get_compiler('c').cmd_array()],
  suite: ['unit', 'prover', 'once'], env: test_env, timeout: 120)

# The comparisons once more, on the PTX of the fatbin: `make gpu-emulated`.  Not built by default:
# another nvcc may emit what the translator does not know, and that must not stop a build.
if nvcc.found()
  ptx_translated = custom_target('translated.c', output: 'translated.c',
    depends: prover_fatbin, depend_files: 'instructions.py',
    command: [find_program('python3'), files('translate.py'), prover_ptx, '@OUTPUT@'])
  # No sanitizer: machine.c checks their accesses, and test_ptx.py has UBSan on each instruction.
  ptx_kernels = static_library('ptx_kernels', ptx_translated, include_directories: root,
    c_args: ['-w', '-fno-strict-aliasing', '-fno-sanitize=all'],
    override_options: ['optimization=1', 'debug=false'], build_by_default: false)
  executable('test_prover_ptx', 'launch.c', 'machine.c', '../emulator.c', '../test_kernels.c',
    '../test_proofs.c', '../twins.c', c_args: '-DTD_PTX="' + prover_ptx + '"', link_with: ptx_kernels,
    dependencies: [prover_cuda, prover_cells, prover_tests], build_by_default: false)
endif
