# The remote signer.  node_signer is what a node needs of it; node_signer_daemon is `tandem signer`.
node_signer_deps = [node_home, consensus, p2p]
node_signer_lib = static_library('node_signer', 'client.c', 'history.c', 'home.c', 'protocol.c',
  include_directories: root, dependencies: node_signer_deps)
node_signer = declare_dependency(link_with: node_signer_lib, include_directories: root, dependencies: node_signer_deps)

node_signer_daemon_deps = [node_signer, node_l1, node_relay]
node_signer_daemon_lib = static_library('node_signer_daemon', 'daemon.c', 'keeper.c', 'server.c',
  include_directories: root, dependencies: node_signer_daemon_deps)
node_signer_daemon = declare_dependency(link_with: node_signer_daemon_lib, include_directories: root,
  dependencies: node_signer_daemon_deps)
