# Health, metrics and the dashboard, as texts.
dashboard_parts = []
foreach name : ['address.js', 'batches.js', 'blocks.js', 'bridge.js', 'dom.js', 'format.js', 'main.js', 'node.js',
  'overview.js', 'progress.js', 'search.js', 'style.css', 'transaction.js',
  'abi.js', 'holdings.js', 'signatures.js', 'tokens.js', 'trace.js', 'transfers.js', 'validators.js',
  'earnings.js', 'settlement.js', 'stale.js']
  dashboard_parts += files('dashboard' / name)
endforeach
dashboard_page = custom_target('dashboard-page', input: 'dashboard/index.html', output: 'dashboard.html',
  depend_files: dashboard_parts,
  command: [find_program('python3'), files('dashboard/bundle.py'), '@INPUT@', '@OUTPUT@'])
node_ops_deps = [base_host, chain_batch, consensus, executor]
node_ops_lib = static_library('node_ops',
  'duty.c', 'fleet.c', 'health.c', 'histogram.c', 'lag.c', 'metrics.c', 'page.c', 'standing.c', 'status.c', 'text.c',
  dashboard_page,
  include_directories: root, dependencies: node_ops_deps, c_args: [command_args, embed_args, '--embed-dir=' + meson.current_build_dir()])
node_ops = declare_dependency(link_with: node_ops_lib, dependencies: node_ops_deps)
