# The settlement daemon.
services_settle_deps = [node_watch, services_attest, services_da, services_escape]
services_settle_lib = static_library('services_settle',
  'settle.c', 'settle_attest.c', 'settle_calls.c', 'settle_chunks.c', 'settle_commit.c',
  'settle_committee.c', 'settle_deadlines.c', 'settle_escape.c', 'settle_evict.c', 'settle_follow.c', 'settle_plan.c',
  'settle_prove.c', 'settle_provers.c', 'settle_rewards.c',
  'settle_status.c', 'settle_trial.c', 'settle_budget.c', 'settle_wrap.c',
  'settle_alerts.c', 'settle_mock.c', 'settle_unsent.c', 'legacy/backfill.c', 'legacy/commit.c', 'settle_guest.c',
  'settle_due.c', 'settle_lag.c', 'settle_money.c', 'settle_pool.c', 'settle_refunds.c',
  include_directories: root, dependencies: services_settle_deps,
  c_args: [command_args, '-DTD_PCH="services/settle/settle_internal.h"'], c_pch: pch)
services_settle = declare_dependency(link_with: services_settle_lib, dependencies: services_settle_deps)
