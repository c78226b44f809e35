# The commands that start the node and the services.
cli_daemons_deps = [cli_bridge, cli_doctor, cli_found, cli_verify, node_run, services_filler, services_relayer,
  services_settle, services_signer, version_dep]
cli_daemons_lib = static_library('cli_daemons',
  'fill.c', 'relay.c', 'services.c', 'settle.c', 'signer.c', 'start.c',
  include_directories: root, dependencies: cli_daemons_deps, c_args: command_args)
cli_daemons = declare_dependency(link_with: cli_daemons_lib, dependencies: cli_daemons_deps)
