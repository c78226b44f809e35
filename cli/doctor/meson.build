# `tandem doctor` and `tandem config check`: whether a home will work.
cli_doctor_deps = [cli_found, cli_verify, l1_era, node_rpc, node_run, node_shell, node_signer, services_filler]
cli_doctor_lib = static_library('cli_doctor',
  'blobs.c', 'doctor.c', 'files.c', 'filler.c', 'form.c', 'l1.c', 'machine.c', 'network.c', 'rules.c', 'stores.c',
  include_directories: root, dependencies: cli_doctor_deps,
  c_args: [command_args, '-DTD_PCH="cli/doctor/doctor_internal.h"'], c_pch: pch)
cli_doctor = declare_dependency(link_with: cli_doctor_lib, dependencies: cli_doctor_deps)
