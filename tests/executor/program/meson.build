program_assembler = static_library('program_assembler', 'assemble.c', dependencies: executor)
test('executor_programs',
  executable('test_executor_programs', 'test_frames.c', 'test_machine.c', link_with: [evm_world, program_assembler],
    dependencies: [executor, criterion]),
  suite: ['unit', 'executor'], env: test_env, timeout: 120)
if guest_images.has_key('tandem-guest')
  test('executor_guest_programs',
    executable('test_guest_programs', 'test_guest.c', link_with: [evm_world, program_assembler],
      dependencies: guest_fixture),
    args: [guest_images['tandem-guest'], '60'], suite: ['unit', 'executor', 'once'], env: test_env, timeout: 120)
  foreach name : ['cli', 'bind']
    test('executor_program_' + name, find_program('python3'), args: [files('test_' + name + '.py'), tandem],
      suite: ['e2e', 'executor'], env: test_env, timeout: 240)
  endforeach
endif
