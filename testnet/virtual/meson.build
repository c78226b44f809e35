# The simulator of whole processes: a library that each of them preloads, and their supervisor.  A sanitizer's
# runtime would have to be loaded before that library, and makes system calls of its own.
sim_preloaded = []
sim_supervisor_src = files('supervisor/unavailable.c')
if host_machine.cpu_family() == 'x86_64' and get_option('b_sanitize') == 'none'
  sim_shared_src = files('kernel/executable.c', 'kernel/format.c', 'kernel/scheduler.c', 'kernel/unsynced.c')
  sim_supervisor_src = sim_shared_src + files(
    'supervisor/fingerprint.c', 'supervisor/launch.c', 'supervisor/mounts.c', 'supervisor/output.c',
    'supervisor/power.c', 'supervisor/stops.c', 'supervisor/supervisor.c')
  # With symbols, since gdb unwinds through it.  Its start and its turns come before and between the C library's.
  sim_preloaded = shared_module('tandem-sim', sim_shared_src,
    'kernel/clock.c', 'kernel/copies.c', 'kernel/descriptors.c', 'kernel/dispatch.c', 'kernel/entry.c',
    'kernel/faults.c', 'kernel/fifos.c', 'kernel/files.c', 'kernel/folders.c', 'kernel/futex.c', 'kernel/loader.c',
    'kernel/machine.c', 'kernel/poll.c', 'kernel/ports.c', 'kernel/processes.c', 'kernel/programs.c',
    'kernel/signals.c', 'kernel/sockets.c', 'kernel/status.c', 'kernel/tcp_connect.c', 'kernel/tcp_options.c',
    'kernel/tcp_transfer.c', 'kernel/timers.c', 'kernel/transfer.c', 'kernel/turns.c', 'kernel/vdso.c',
    'kernel/wrappers.c',
    include_directories: root, gnu_symbol_visibility: 'hidden',
    # The stack protector reads through the register fs, which a static program changes in the middle of a call.
    c_args: ['-O2', '-g1', '-fno-strict-aliasing', '-fno-stack-protector', '-UTD_COVERAGE'],
    override_options: ['b_coverage=false'], link_args: '-Wl,-z,initfirst,-z,now,-z,defs')
endif
sim_supervisor = declare_dependency(dependencies: [base_core, base_host],
  link_with: static_library('sim_supervisor', sim_supervisor_src, c_args: glue_args,
    dependencies: [base_core, base_host, version_dep]))
