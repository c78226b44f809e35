# The simulator.  `tandem sim` links `sim`; tandem-sim-planted compiles the same sources together
# with the core's and the planted bugs, of which the release binary contains nothing.
sim_src = files(
  'audit.c', 'backlog.c', 'byz.c', 'chain.c', 'check.c', 'cli.c', 'deliver.c', 'disk.c', 'effects.c', 'envelopes.c',
  'envelopes_check.c', 'faults.c', 'frame.c', 'net.c', 'node.c', 'planted.c', 'queue.c', 'report.c', 'skipping.c',
  'store.c', 'swarm.c', 'token.c', 'trace.c', 'twins.c', 'wan.c', 'wan_table.c', 'wire.c', 'world.c',
)
sim_lib = static_library('sim', sim_src, c_args: '-DTD_PCH="sim/world.h"', c_pch: pch,
  dependencies: [consensus, base_core, base_host, version_dep])
sim = declare_dependency(link_with: sim_lib, dependencies: [consensus, base_core, base_host])

tandem_sim_planted = executable('tandem-sim-planted', 'main_planted.c', sim_src, consensus_src,
  c_args: '-DTD_PLANTED=1', dependencies: [base_core, base_host, version_dep])
