# The commands.  The root builds main.c, as it links testnet/ and sim/.

# Low to high: a folder includes only folders of earlier lines (tools/lint/layers.py).
foreach folder : [
  'bridge', 'devtools', 'era', 'found', 'governance', 'verify',
  'doctor',
]
  subdir(folder)
endforeach

cli_deps = [cli_bridge, cli_devtools, cli_doctor, cli_era, cli_governance, node_run, services_filler, services_relayer,
  services_settle, services_signer, version_dep]
cli_lib = static_library('cli',
  'ask.c', 'bridge.c', 'bundle.c', 'chain.c', 'commands.c', 'db.c', 'encrypt.c', 'escape.c', 'fill.c', 'genesis.c',
  'governance.c', 'guard.c', 'init.c', 'keys.c', 'l1.c', 'l1_build.c', 'l1_deploy.c', 'l1_proofs.c', 'l1_register.c',
  'l1_status.c', 'l1_upgrade.c', 'l1_verify.c', 'prover.c', 'prover_bench.c', 'prover_bench_print.c', 'prover_final.c',
  'prover_plans.c', 'prover_post.c', 'prover_security.c', 'prover_wrap.c', 'rebuild.c', 'relay.c', 'services.c',
  'settle.c', 'signer.c', 'snapshot.c', 'start.c', 'status.c', 'tar.c', 'top.c', 'top_frame.c', 'validator.c',
  'validator_era.c', 'validator_list.c', 'validator_report.c',
  'validator_send.c', 'validator_slash.c', 'validator_stake.c',
  'validator_steps.c',
  'legacy/prover.c',
  include_directories: root, dependencies: cli_deps,
  c_args: [command_args, '-DTD_PCH="l1/session/session.h"'], c_pch: pch)
cli = declare_dependency(link_with: cli_lib, dependencies: cli_deps)
