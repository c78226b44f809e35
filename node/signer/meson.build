# What a node needs of the remote signer.
node_signer_deps = [chain_batch, home, node_shards]
node_signer_lib = static_library('node_signer',
  'client.c', 'halt.c', 'history.c', 'home.c', 'pace.c', 'protocol.c',
  include_directories: root, dependencies: node_signer_deps, c_args: glue_args)
node_signer = declare_dependency(link_with: node_signer_lib, dependencies: node_signer_deps)
