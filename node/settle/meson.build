# The settlement daemon.
node_settle_deps = [node_attest, node_da, node_escape, node_l1, node_worker]
node_settle_lib = static_library('node_settle',
  'settle.c', 'settle_calls.c', 'settle_escape.c', 'settle_evict.c',
  'settle_follow.c', 'settle_plan.c', 'settle_prove.c',
  'settle_backfill.c', 'settle_chunks.c', 'settle_commit.c', 'settle_rewards.c',
  'settle_attest.c', 'settle_committee.c', 'settle_status.c', 'settle_trial.c',
  include_directories: root, dependencies: node_settle_deps)
node_settle = declare_dependency(link_with: node_settle_lib, include_directories: root, dependencies: node_settle_deps)
