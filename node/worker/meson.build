# The prover worker, and the jobs that it takes.
node_worker_deps = [node_batch, node_home, node_ops, node_http, node_prove, storage, l1, version_dep]
node_worker_lib = static_library('node_worker',
  'prover_batch.c', 'prover_device.c', 'prover_fleet.c', 'prover_jobs.c', 'prover_old.c', 'prover_outlook.c',
  'prover_programs.c', 'prover_take.c', 'prover_work.c', 'proof_cut.c', 'worker.c',
  include_directories: root, dependencies: node_worker_deps)
node_worker = declare_dependency(link_with: node_worker_lib, include_directories: root, dependencies: node_worker_deps)
