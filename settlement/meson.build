# The client that drives L1.  outbox.c is pure; libcurl is for L1's nodes, which stand behind TLS.
l1_deps = [base_host, storage, dependency('libcurl', version: '>=7.85'), dependency('jansson')]
l1_lib = static_library('l1', 'client/abi.c', 'client/cause.c', 'client/pace.c', 'client/range.c',
  'client/inputs.c', 'client/outbox.c', 'client/questions.c', 'client/rpc.c',
  'client/proof.c', 'client/sender.c', 'client/tx.c',
  'client/account.c', 'client/checkpoints.c', 'client/inclusion.c',
  'client/outbox_file.c', 'client/sender_step.c', 'client/submit.c',
  include_directories: root, dependencies: l1_deps)
l1 = declare_dependency(link_with: l1_lib, include_directories: root, dependencies: l1_deps)
