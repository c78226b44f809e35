l1_kzg_deps = [base_host, dependency('threads')]
l1_kzg = declare_dependency(include_directories: root, dependencies: l1_kzg_deps,
  link_with: static_library('l1_kzg', 'client/kzg.c', c_args: ckzg_args, link_with: ckzg_lib,
    include_directories: root, dependencies: l1_kzg_deps))

# The contracts' bindings.  This step fails once the Solidity sources differ from abi/contracts.abi.
bindings = custom_target('bindings', input: '../tools/bindings.py', output: ['bindings.h', 'bindings.c'],
  depfile: 'bindings.d', command: [find_program('python3'), '@INPUT@', 'generate', '@OUTDIR@'])

# The client that drives L1.  outbox.c and outbox_fees.c are pure.
l1_deps = [base_host, storage, l1_kzg, common_http, jansson]
l1_lib = static_library('l1', bindings, 'client/abi.c', 'client/cause.c', 'client/pace.c', 'client/range.c',
  'client/inputs.c', 'client/outbox.c', 'client/outbox_fees.c', 'client/questions.c', 'client/rpc.c',
  'client/proof.c', 'client/sender.c', 'client/tx.c', 'client/freshness.c',
  'client/account.c', 'client/any_method.c', 'client/checkpoints.c', 'client/inclusion.c',
  'client/nonces.c', 'client/outbox_file.c', 'client/sender_gas.c', 'client/sender_step.c', 'client/submit.c',
  'client/blobs.c', 'client/history.c', 'client/inspect.c', 'client/revert.c', 'client/scan.c', 'client/sidecar.c',
  include_directories: root, dependencies: l1_deps,
  c_args: [command_args, '-DTD_PCH="settlement/client/rpc_internal.h"'], c_pch: pch)
l1 = declare_dependency(link_with: l1_lib, sources: bindings[0], include_directories: root, dependencies: l1_deps)
