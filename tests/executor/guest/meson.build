# Functions that only a guest with chips has in this form, in an image of the guest's own objects.
if guest_images.has_key('tandem-guest')
  guest_job = custom_target('job-guest.elf', output: 'job-guest.elf',
    input: ['job.c', guest_library], depend_files: [guest_link_script, 'job.h'],
    command: [guest_gcc, guest_cflags, guest_link_flags, '-DTD_CHIPS=1', '-o', '@OUTPUT@', '@INPUT@', guest_libgcc])
  test('executor_guest_functions',
    executable('test_guest_functions', 'test_signatures.c', 'test_arithmetic.c', 'job.c', 'job_run.c',
      dependencies: [guest_fixture, criterion]),
    env: {'TD_GUEST': guest_job.full_path()}, depends: guest_job, suite: ['unit', 'executor', 'once'], timeout: 120)
endif
