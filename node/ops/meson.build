# Health, metrics and the dashboard, as texts.
node_ops_dashboard = custom_target('dashboard', input: 'dashboard.html', output: 'dashboard.c',
  depend_files: 'embed.py',
  command: [find_program('python3'), files('embed.py'), '@INPUT@', 'node_ops_dashboard', '@OUTPUT@'])
node_ops_deps = [base_host, consensus, executor]
node_ops_lib = static_library('node_ops',
  'fleet.c', 'health.c', 'histogram.c', 'metrics.c', 'page.c', 'status.c', 'text.c', node_ops_dashboard,
  include_directories: root, dependencies: node_ops_deps)
node_ops = declare_dependency(link_with: node_ops_lib, include_directories: root, dependencies: node_ops_deps)
