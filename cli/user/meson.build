# `tandem encrypt` and `tandem escape`, which need no validator's help.
cli_user_deps = [l1_loss, services_escape]
cli_user_lib = static_library('cli_user',
  'encrypt.c', 'escape.c',
  include_directories: root, dependencies: cli_user_deps, c_args: command_args)
cli_user = declare_dependency(link_with: cli_user_lib, dependencies: cli_user_deps)
