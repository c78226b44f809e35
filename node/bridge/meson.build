# `tandem bridge` and `tandem force`: a user's way in, across and out; and `tandem relay`.
node_bridge_deps = [node_home, node_http, node_l1, jansson, dependency('threads')]
node_bridge_lib = static_library('node_bridge',
  'asset.c', 'claim.c', 'deposit.c', 'force.c', 'refund.c', 'report.c', 'request.c', 'send.c', 'session.c',
  'withdraw.c', 'transfer.c', 'deliver.c', 'message.c',
  'relayer.c', 'relayer_calls.c', 'relayer_deliver.c', 'relayer_l1.c', 'relayer_ops.c', 'relayer_scan.c',
  include_directories: root, dependencies: node_bridge_deps)
node_bridge = declare_dependency(link_with: node_bridge_lib, include_directories: root, dependencies: node_bridge_deps)
