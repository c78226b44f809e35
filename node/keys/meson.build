# Encrypted key files.  libcrypto for PBKDF2 and AES; scrypt is libsodium's; libunistring for NFKC.
node_keys_deps = [base_host, jansson, dependency('libcrypto'),
  meson.get_compiler('c').find_library('unistring', has_headers: 'uninorm.h')]
node_keys_lib = static_library('node_keys',
  'key.c', 'keystore.c', 'keystore_file.c', 'password_forms.c', 'secret_file.c',
  include_directories: root, dependencies: node_keys_deps)
node_keys = declare_dependency(link_with: node_keys_lib, include_directories: root, dependencies: node_keys_deps)
