# The inputs of tools/checker.
transcript_wraps = []
foreach name : ['put', 'put_root', 'work', 'draw_ext', 'draw_index']
  transcript_wraps += '-Wl,--wrap=prv_transcript_' + name
endforeach
checked_export = executable('checked_export', 'export.c', dependencies: prover)
checked_inputs = [
  checked_export,
  executable('checked_samples', 'samples.c', dependencies: prover_cells),
  executable('checked_export_circuit', 'export_circuit.c', dependencies: prover),
  executable('checked_export_wrap', 'export_wrap.c', 'shape.c', '../circuit/toy.c', link_with: wrap_cases,
    dependencies: prover_test),
  executable('checked_contract_key', 'contract_key.c', dependencies: prover),
  executable('checked_plonk_transcript', 'plonk_transcript.c', dependencies: prover,
    link_args: ['-Wl,--wrap=td_keccak_update', '-Wl,--wrap=td_keccak_final']),
  executable('checked_transcripts', 'transcripts.c', 'shape.c', dependencies: prover_test, link_with: prover_samples,
    link_args: transcript_wraps),
]
alias_target('checked-inputs', checked_inputs)

checker = find_program(meson.project_source_root() / 'tools/checker.sh')
checker_args = ['--build', meson.project_build_root(), '--jobs', '1']
# The other parts are the row `checked` of tests/checks.toml.
foreach part, suite : {'faults': [], 'lemmas': ['long']}
  test('checked_' + part, checker, args: checker_args + ['--part', part], depends: checked_inputs,
    suite: ['checked'] + suite, env: test_env, timeout: 600, priority: 1)
endforeach

foreach name, suite : {'premises': [], 'coq': ['long']}
  test('checked_run_' + name, checker, args: ['--python', files('test_run.py'), checked_export, name],
    suite: ['checked'] + suite, env: test_env, timeout: 120)
endforeach
test('checked_checker', checker, args: ['--python', files('test_checker.py'), meson.project_build_root()],
  depends: checked_inputs, suite: 'checked', env: test_env, timeout: 300)

test('checked_manuals', checker, args: ['--python', files('test_manuals.py'), vectors_dir],
  suite: 'checked', env: test_env, timeout: 120)
