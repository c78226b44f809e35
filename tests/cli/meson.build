foreach unit : ['bridge_amount', 'commands', 'db', 'exec', 'exec_block', 'guard_import', 'prover_advice', 'top']
  test('cli-' + unit.replace('_', '-'),
    executable('test_cli_' + unit, 'test_' + unit + '.c', dependencies: [cli, criterion, version_dep],
      c_args: '-DTD_CASES="' + meson.current_source_dir() + '"'),
    suite: ['unit', 'cli'], timeout: 60, env: test_env)
endforeach
test('cli-rebuild',
  executable('test_cli_rebuild', 'test_rebuild.c', '../l1/rebuild_server.c', '../services/rpc_stub.c',
    dependencies: [cli, l1_fixtures, criterion, version_dep]),
  suite: ['unit', 'cli'], timeout: 120, env: test_env)

# The binary as a shell sees it.  manual.py, which needs network namespaces, is `make found-job`.
foreach unit : ['binary', 'doctor', 'genesis', 'init', 'operations', 'secrets']
  test('cli-' + unit, find_program('python3'), args: [files('test_' + unit + '.py'), tandem],
    suite: ['unit', 'cli'], timeout: 180, env: test_env, depends: guest_default)
endforeach
test('cli-failing-calls', find_program('python3'), args: [files('test_failing_calls.py'), failure_lib, tandem],
  suite: ['e2e', 'cli'], timeout: 300, env: test_env, depends: guest_default)
test('cli-bench', find_program('python3'), args: [files('test_bench.py'), tandem],
  suite: ['e2e', 'cli'], timeout: 240, is_parallel: false, env: test_env)

# The files are what their maker, which shares no code with us, still says.
foreach kind : ['transfer', 'refused']
  test('cli-exec-' + kind, find_program('python3'), args: ['-c', '''
import subprocess, sys
made = subprocess.run([sys.executable, *sys.argv[1:3]], capture_output=True, check=True).stdout
sys.exit("not what transfer.py makes" if made != open(sys.argv[3], "rb").read() else 0)
''', files('transfer.py'), kind, files(kind + '.json')], suite: ['unit', 'cli'], timeout: 60, env: test_env)
endforeach

exec_block_args = [files('exec_block.py'), tandem, files('block.json')]
if guest_images.has_key('tandem-guest')
  exec_block_args += [guest_images['tandem-guest'], guest_images['tandem-guest-soft']]
endif
test('cli-exec-block-guest', find_program('python3'), args: exec_block_args,
  suite: ['unit', 'cli'], timeout: 120, env: test_env)
