# `tandem prover`.
cli_prover_deps = [cli_devtools, services_txmgr, services_worker, version_dep]
cli_prover_lib = static_library('cli_prover',
  'legacy/prover.c', 'prover.c', 'prover_bench.c', 'prover_bench_print.c', 'prover_final.c', 'prover_fleet.c',
  'prover_list.c', 'prover_plans.c', 'prover_post.c', 'prover_security.c', 'prover_wrap.c',
  'check/busy.c', 'check/card.c', 'check/check.c', 'check/kernel_tests.c', 'check/latency.c', 'check/network.c',
  'check/process.c', 'check/profile.c', 'check/proof.c', 'check/queue.c', 'check/rate.c', 'check/report.c',
  'check/signer.c', 'check/supervisor.c', 'check/workload.c',
  include_directories: root, dependencies: cli_prover_deps, c_args: command_args)
cli_prover = declare_dependency(link_with: cli_prover_lib, dependencies: cli_prover_deps)
