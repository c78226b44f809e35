# The commands.  The root builds main.c, as it links testnet/ and sim/.

# Low to high: a folder includes only folders of earlier lines (tools/lint/layers.py).
foreach folder : [
  'session',
  'bridge', 'deploy', 'devtools', 'era', 'found', 'user', 'verify',
  'doctor', 'governance', 'prover',
  'daemons', 'home', 'l1', 'monitor',
  'validator',
  'pool',
]
  subdir(folder)
endforeach

cli_deps = [cli_daemons, cli_governance, cli_home, cli_pool, cli_user, cli_validator, version_dep]
cli_lib = static_library('cli', 'commands.c', include_directories: root, dependencies: cli_deps, c_args: command_args)
cli = declare_dependency(link_with: cli_lib, dependencies: cli_deps)
