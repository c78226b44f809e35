# The TEE factor off L1: quotes, the attester and its client.  libcrypto for P-256 and X.509.
node_attest_deps = [node_batch, node_home, node_http, dependency('libcrypto')]
node_attest_lib = static_library('node_attest',
  'attester.c', 'certificates.c', 'client.c', 'daemon.c', 'quote.c', 'tsm.c',
  include_directories: root, dependencies: node_attest_deps)
node_attest = declare_dependency(link_with: node_attest_lib, include_directories: root, dependencies: node_attest_deps)
