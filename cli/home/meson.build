# Commands that make a home and look after its keys and databases.
cli_home_deps = [cli_doctor, cli_found]
cli_home_lib = static_library('cli_home',
  'db.c', 'guard.c', 'init.c', 'keys.c', 'rebuild.c', 'snapshot.c',
  include_directories: root, dependencies: cli_home_deps, c_args: command_args)
cli_home = declare_dependency(link_with: cli_home_lib, dependencies: cli_home_deps)
