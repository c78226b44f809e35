# `tandem bridge` and `tandem force`: a user's way in and out.
node_bridge_deps = [node_home, node_l1, jansson]
node_bridge_lib = static_library('node_bridge',
  'asset.c', 'claim.c', 'deposit.c', 'force.c', 'refund.c', 'report.c', 'request.c', 'send.c', 'session.c',
  'withdraw.c',
  include_directories: root, dependencies: node_bridge_deps)
node_bridge = declare_dependency(link_with: node_bridge_lib, include_directories: root, dependencies: node_bridge_deps)
