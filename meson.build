project('tandem', 'c',
  version: '0.6.0-dev',
  license: 'Apache-2.0',
  meson_version: '>=1.0',
  default_options: ['warning_level=3', 'buildtype=release', 'b_ndebug=false'])

compiler = meson.get_compiler('c')
if not compiler.version().version_compare(compiler.get_id() == 'clang' ? '>=22' : '>=16')
  error('Tandem needs GCC 16 or clang 22, and this is @0@ @1@: see docs/start/install.md'.format(
    compiler.get_id(), compiler.version()))
endif
# Not by c_std: Debian 12's Meson knows no c23, and an existing build folder keeps its value.  Meson would
# warn of the spelling with one dash.
add_project_arguments('--std=c23', language: 'c')

# docs/internals/style.md explains the choice; warning_level=3 adds -Wall -Wextra -Wpedantic.
add_project_arguments('-Wconversion', '-Wshadow', '-Wstrict-prototypes', '-Wmissing-prototypes',
  '-Wswitch-enum', '-Wvla', '-Wformat=2', '-Wundef', language: 'c')
# A table's column is often the sum of two enums' values.
add_project_arguments(compiler.get_id() == 'clang' ? ['-Wno-enum-enum-conversion'] : [], language: 'c')
add_project_arguments('-pipe', language: 'c')
# An initializer clears a whole union, as with clang and with the guest's compiler, and not only the member it names.
add_project_arguments(compiler.get_id() == 'gcc' ? ['-fzero-init-padding-bits=unions'] : [], language: 'c')

fs = import('fs')
root = include_directories('.')

# libFuzzer wants every object instrumented, not only the target that holds the entry point.
fuzz_link_args = []
fuzz_quiet_args = []
if get_option('fuzz')
  if compiler.get_id() != 'clang'
    error('-Dfuzz=true needs clang: CC=clang-22 meson setup build-fuzz -Dfuzz=true (or `make fuzz`)')
  endif
  lists = meson.project_source_root() / 'tests/fuzz'
  add_project_arguments('-fsanitize=fuzzer-no-link',
    '-fsanitize-ignorelist=' + lists / 'uninstrumented.txt',
    '-fsanitize-coverage-ignorelist=' + lists / 'uninstrumented.txt',
    '-fsanitize-coverage-ignorelist=' + lists / 'uncovered.txt', language: 'c')
  fuzz_link_args = ['-fsanitize=fuzzer']
  # For code whose comparisons hide no magic number: gas, digits, counters.  Reporting each of them
  # to libFuzzer was half of a run; branches are still reported.
  fuzz_quiet_args = ['-fno-sanitize-coverage=trace-cmp']
elif get_option('b_sanitize') == 'address,undefined' and compiler.get_id() == 'clang'
  # A check that does not return compiles faster, and fails a test whatever its environment.
  add_project_arguments('-fno-sanitize-recover=all',
    '-fsanitize-ignorelist=' + meson.project_source_root() / 'tests/unsanitized.txt', language: 'c')
endif

# With sanitizers, -O2 compiles four times slower than -O0.  Only these parts repay that in the tests.
compute_args = get_option('optimize_compute') ? ['-O2'] : []
# These keep a first build short.  Commands mostly wait for people, files or L1.  Glue does run often, but spends its
# time in what it calls: SQLite, libsodium, the executor or the prover.
# Without inlining, gcc takes a view of a buffer that is filled later for a read of it.
command_args = get_option('optimization') == '3' ? ['-O0'] : []
command_args += compiler.get_supported_arguments('-Wno-maybe-uninitialized')
glue_args = get_option('optimization') == '3' ? ['-O1'] : []
# For a target that uses #embed.  In its direct mode, Debian's ccache overlooks a change of an embedded file, and
# -Xpreprocessor turns that mode off.
embed_args = ['--embed-dir=' + meson.project_source_root(), '-Xpreprocessor', '-DTD_EMBED']
pch = compiler.get_id() == 'gcc' ? [meson.project_source_root() / 'tools/pch/library.h'] : []
# The vector kernels keep ASan there.  UBSan makes their unrolled code compile for minutes; `make fuzz` has it.
vector_args = ['-O3'] + (get_option('optimize_compute') ? ['-fno-sanitize=undefined'] : [])

# td_version.h: TD_VERSION and TD_COMMIT.  A simulator failure is reported as seed + commit.
guest_release = {}
foreach version : ['2', '3', '4']
  foreach key, value : import('keyval').load(f'executor/guest/released/version-@version@.txt')
    guest_release += {f'@key@_@version@': value}
  endforeach
endforeach
# Ninja's output, since in a build folder of release 0.4 Meson would else delete it as a dead one.
version_header = custom_target(output: 'td_version.h', command: ['cp', '@INPUT@', '@OUTPUT@'],
  input: configure_file(input: 'tools/td_version.h.in', output: 'td_version.h.in',
    configuration: guest_release + {'VERSION': meson.project_version()}))
# Not in the header: Meson would renew the precompiled headers, and all that has them, after each commit.
commit_source = vcs_tag(command: ['git', 'describe', '--always', '--dirty', '--abbrev=12'],
  input: 'tools/td_commit.c.in', output: 'td_commit.c', fallback: 'unknown')
version_dep = declare_dependency(sources: version_header, include_directories: root,
  link_with: static_library('commit', commit_source, version_header))

vectors_dir = meson.project_source_root() / get_option('vectors')
criterion = dependency('criterion', required: get_option('tests'))
if criterion.found()
  # Every unit test finds the public vectors the same way; a test without its data skips and says so.
  # At -O3 the tests' own code takes longer to compile than to run; the libraries they test keep it.
  criterion = declare_dependency(dependencies: criterion,
    compile_args: ['-DTD_VECTORS_DIR="' + vectors_dir + '"'] + (get_option('optimization') == '3' ? ['-O1'] : []))
endif

# For the `env:` of every test: Criterion 2.4.1 prints a leak that ASan found and still exits 0 unless
# the sanitizer aborts.
test_env = {
  'ASAN_OPTIONS': 'abort_on_error=1:detect_leaks=1',
  'UBSAN_OPTIONS': 'halt_on_error=1:print_stacktrace=1',
  'PYTHONPATH': meson.project_source_root(),  # for tests.lib
  'PYTHONDONTWRITEBYTECODE': '1',
}

# Optional parts.  An nvcc before 11.8 knows no sm_90, and counts as none.  tools/compilers.sh installs the third.
nvcc = find_program('nvcc', '/usr/local/cuda/bin/nvcc', 'build-tools/conda/bin/nvcc', required: get_option('cuda'))
if nvcc.found()
  nvcc_release = run_command(nvcc, '--version', check: false).stdout().split('release ')[-1].split(',')[0]
  # nvcc refuses a g++ that is newer than itself.  It only preprocesses with it, since the kernels have no host code.
  nvcc_host = []
  foreach name : ['g++', 'g++-15', 'g++-14', 'g++-13', 'g++-12', 'g++-11']
    if run_command(nvcc, '-ccbin', name, '-E', '-x', 'cu', '/dev/null', check: false).returncode() == 0
      nvcc_host = ['-ccbin', name]
      break
    endif
  endforeach
  nvcc_why = ''
  if not nvcc_release.version_compare('>=11.8')
    nvcc_why = '@0@ is of release "@1@"; 11.8 or later is needed'.format(nvcc.full_path(), nvcc_release)
  elif nvcc_host == []
    nvcc_why = '@0@ accepts no g++ on PATH; install g++-12'.format(nvcc.full_path())
  endif
  if nvcc_why != ''
    message(nvcc_why)
    nvcc = find_program('nvcc', required: get_option('cuda').require(false, error_message: nvcc_why))
  endif
endif
libpq = dependency('libpq', required: get_option('queue'))

# Layer order: a folder may use only what stands above it (tools/lint/layers.py checks the includes).
subdir('base') # base_core, base_host
subdir('consensus') # consensus, consensus_src
subdir('p2p') # p2p
subdir('storage') # storage
subdir('executor') # executor, executor_src
subdir('prover') # prover, prover_test
subdir('prover/cuda') # prover_cuda
subdir('sim') # sim
subdir('common')
subdir('settlement') # l1
foreach layer : ['chain', 'home', 'l1', 'node', 'services', 'cli']
  subdir(layer)
endforeach
subdir('testnet')
subdir('testnet/dev')
tandem_deps = [cli, testnet, testnet_dev, sim]
tandem = executable('tandem', 'cli/main.c', dependencies: tandem_deps)
# Validators that lie, for `tandem testnet fault byz`; it looks for them beside `tandem`.  Their shell
# takes the place of the library's.
tandem_byz = executable('tandem-byz', testnet_byz_src,
  c_args: ['-DTD_BYZ=1', glue_args], dependencies: [cli, testnet])
# The sandbox of JavaScript tracers, also found beside `tandem`.  Its limits leave no room for a sanitizer.
tandem_js = executable('tandem-js', node_js_src, dependencies: dependency('duktape'),
  c_args: [glue_args, embed_args, '-fno-sanitize=all'], link_args: '-fno-sanitize=all')
# What `tandem guest` and `tandem prover` take by default.
guest_default = []
foreach name, image : guests_shipped
  guest_default += custom_target('top-' + name, input: image, output: name,
    build_by_default: true, command: ['cp', '-f', '@INPUT@', '@OUTPUT@'])
endforeach
# `make testnet` builds these alone.
programs = [tandem, tandem_js] + guest_default + sim_preloaded
alias_target('network', programs)
programs += tandem_byz
alias_target('programs', programs)
# What `make install` and `make deb` take from the build; packaging/layout.py says where it goes.
payload = programs
foreach name, image : guest_images
  payload += name == 'tandem-guest' ? [] : [image]
endforeach
alias_target('payload', payload)
subdir('packaging')
meson.add_install_script('packaging/install.py', 'install')
if get_option('tests').allowed()
  subdir('tests')
endif

# The documented path is build/tandem-sim-planted, wherever the target lives.
custom_target('top-tandem-sim-planted', input: tandem_sim_planted, output: 'tandem-sim-planted',
  build_by_default: true, command: ['cp', '-f', '@INPUT@', '@OUTPUT@'])

summary({
  'compiler': compiler.get_id() + ' ' + compiler.version(),
  'build type': get_option('buildtype'),
  'sanitizers': get_option('b_sanitize'),
}, section: 'Build')
summary({
  'unit tests (Criterion)': criterion.found(),
  'fuzz targets': get_option('fuzz'),
  'test vectors': fs.is_dir(vectors_dir) ? vectors_dir : 'not found; their tests skip',
  'CUDA': nvcc.found() ? nvcc.full_path() : 'no',
  'guest image': get_option('guest'),
  'PostgreSQL queue': libpq.found(),
}, section: 'Parts', bool_yn: true)
