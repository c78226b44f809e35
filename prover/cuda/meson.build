# The host's part is always built; without nvcc it has no kernels, and says so.
prover_cuda_src = files('attempt.c', 'bundles.c', 'check.c', 'columns.c', 'commit.c', 'device.c', 'driver.c',
  'forms.c', 'fri.c', 'gpu.c', 'host.c',
  'leases.c', 'measure.c', 'mirror.c', 'packed.c', 'plan.c', 'program.c', 'regions.c', 'trace.c')
prover_cuda_args = []
if nvcc.found()
  # One PTX serves all architectures, later ones too.
  nvcc_code = get_option('gpu_code') == 'all' ? 'sm_75,sm_80,sm_90' : 'sm_80,sm_90'
  if get_option('gpu_code') == 'all' and nvcc_release.version_compare('>=12.8')
    nvcc_code += ',sm_100,sm_120'
  endif
  nvcc_command = [nvcc, nvcc_host, nvcc_release.version_compare('>=12.0') ? ['-std=c++20'] : [], '-fatbin',
    '-gencode', 'arch=compute_75,code=[@0@,compute_75]'.format(nvcc_code),
    get_option('werror') ? ['-Werror', 'all-warnings'] : [],
    '-I', meson.project_source_root(), '-MMD', '-MF', '@DEPFILE@', '-o', '@OUTPUT@', '@INPUT@']
  # No fast kernel may spill or use local memory.
  prover_fatbin = custom_target('kernels.fatbin', input: 'kernels.cu', output: 'kernels.fatbin',
    depfile: 'kernels.d',
    command: [nvcc_command, '-Xptxas', '--warn-on-spills,--warn-on-local-memory-usage'])
  prover_cuda_src += [prover_fatbin, configure_file(input: 'fatbin.c.in', output: 'kernels_fatbin.c',
    configuration: {'NAME': 'gpu_fatbin', 'FILE': 'kernels.fatbin'})]
  prover_cuda_args = ['-DGPU_FATBIN=gpu_fatbin', '-DGPU_TOOLKIT="this build\'s nvcc @0@"'.format(nvcc_release)]
  if get_option('gpu_code') == 'all'
    plain_fatbin = custom_target('plain.fatbin', input: 'kernels.cu', output: 'plain.fatbin',
      depfile: 'plain.d', command: [nvcc_command, '-DGPU_PLAIN', '-Xptxas', '-O1'])
    prover_cuda_src += [plain_fatbin, configure_file(input: 'fatbin.c.in', output: 'plain_fatbin.c',
      configuration: {'NAME': 'gpu_fatbin_plain', 'FILE': 'plain.fatbin'})]
    prover_cuda_args += '-DGPU_FATBIN_PLAIN=gpu_fatbin_plain'
  endif
endif

# Goes with `prover` or `prover_test`.
prover_cuda = declare_dependency(dependencies: dependency('dl'),
  link_with: static_library('prover_cuda', prover_cuda_src, include_directories: root, dependencies: blst,
    c_args: [prover_cuda_args, compute_args, nvcc.found() ? embed_args : command_args]))
