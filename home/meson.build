# What commands share, with `tandem testnet` too: options and the home folder.
home_deps = [chain_genesis, common_keys, chain_batch, l1, p2p]
home_lib = static_library('home',
  'anvil.c', 'argument.c', 'artifacts.c', 'assets.c', 'companion.c', 'credentials.c', 'descriptors.c', 'guard_file.c',
  'home.c', 'image.c', 'key_transfer.c', 'l1_client.c', 'log.c', 'notify.c', 'npm.c', 'options.c', 'password.c',
  'ports.c', 'scope.c', 'token.c', 'waiting.c',
  include_directories: root, dependencies: [home_deps, version_dep], c_args: command_args)
home = declare_dependency(link_with: home_lib, dependencies: home_deps)
