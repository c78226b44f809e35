# The TEE factor off L1: quotes, the attester and its client.  libcrypto for P-256 and X.509.
services_attest_deps = [chain_batch, common_http, home, libcrypto]
services_attest_lib = static_library('services_attest',
  'attester.c', 'certificates.c', 'client.c', 'daemon.c', 'quote.c', 'tsm.c',
  include_directories: root, dependencies: services_attest_deps, c_args: command_args)
services_attest = declare_dependency(link_with: services_attest_lib, dependencies: services_attest_deps)
