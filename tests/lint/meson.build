# Each gate is one test; test_gates.py proves that each gate bites, test_tools.py tests the tools.
python = find_program('python3')
lint = files('../../tools/lint/run.py')
lint_gates = ['layers', 'purity', 'format', 'spelling', 'citations', 'length', 'width', 'asserts', 'paths', 'links', 'codes', 'signatures', 'harness', 'versions', 'replay', 'metrics', 'figures']
foreach gate : lint_gates
  test('lint-' + gate, python, args: [lint, '--root', meson.project_source_root(), gate],
    suite: 'lint', timeout: 120)
endforeach
foreach unit : ['test_gates', 'test_runner', 'test_tools']
  test(unit, python, args: files(unit + '.py'), suite: 'lint', timeout: 180,
    env: test_env + {'PYTHONPATH': '@0@:@0@/tools/lint'.format(meson.project_source_root())})
endforeach
