# Encrypts the transactions that wallets send to /encrypted.
node_payer = declare_dependency(dependencies: node_shell,
  link_with: static_library('node_payer', 'payer.c', include_directories: root, dependencies: node_shell,
    c_args: glue_args))
