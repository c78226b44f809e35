# What commands share, with `tandem testnet` too: options and the home folder.
node_home_deps = [consensus, node_batch, node_config, node_keys, node_genesis, storage, p2p, jansson]
node_home_lib = static_library('node_home',
  'argument.c', 'companion.c', 'guard_file.c', 'key_transfer.c', 'password.c',
  'anvil.c', 'assets.c', 'credentials.c', 'descriptors.c', 'notify.c',
  'home.c', 'image.c', 'log.c', 'npm.c', 'options.c', 'ports.c',
  include_directories: root, dependencies: node_home_deps)
node_home = declare_dependency(link_with: node_home_lib, include_directories: root, dependencies: node_home_deps)
