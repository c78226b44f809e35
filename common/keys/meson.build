# Encrypted key files.  libcrypto for PBKDF2 and AES; scrypt is libsodium's; libunistring for NFKC.
common_keys_deps = [base_host, jansson, libcrypto, dependency('p11-kit-1'),
  meson.get_compiler('c').find_library('unistring', has_headers: 'uninorm.h')]
common_keys_lib = static_library('common_keys',
  'group.c', 'key.c', 'keystore.c', 'keystore_file.c', 'password_forms.c', 'secret_file.c', 'token.c',
  include_directories: root, dependencies: common_keys_deps, c_args: command_args)
common_keys = declare_dependency(link_with: common_keys_lib, dependencies: common_keys_deps)
