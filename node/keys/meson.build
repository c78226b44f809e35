# Encrypted key files.  libcrypto for PBKDF2 and AES; scrypt is libsodium's.
node_keys_deps = [base_host, jansson, dependency('libcrypto')]
node_keys_lib = static_library('node_keys',
  'keystore.c', 'keystore_file.c',
  include_directories: root, dependencies: node_keys_deps)
node_keys = declare_dependency(link_with: node_keys_lib, include_directories: root, dependencies: node_keys_deps)
