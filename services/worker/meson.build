# Proofs of guest programs: the graph of jobs, and the worker that takes them.
services_worker_deps = [chain_batch, common_http, home, node_ops, prover_cuda, prover, rv32, l1_calls]
services_worker_lib = static_library('services_worker',
  'aggregator.c', 'claim.c', 'graph.c', 'in_flight.c', 'job.c', 'mappings.c', 'proof_cut.c', 'prover.c', 'prover_batch.c',
  'prover_device.c', 'prover_health.c', 'prover_jobs.c', 'prover_outlook.c',
  'prover_programs.c', 'prover_take.c', 'prover_work.c', 'run_plan.c', 'run_pool.c', 'segments.c', 'setup.c',
  'supervisor.c', 'worker.c', 'wrapper.c', 'legacy/prover_old.c',
  include_directories: root, dependencies: services_worker_deps,
  c_args: [command_args, '-DTD_PCH="services/worker/worker.h"'], c_pch: pch)
services_worker = declare_dependency(link_with: services_worker_lib, dependencies: services_worker_deps)
