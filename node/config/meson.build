# Configuration files and the options behind them.
node_config_deps = [base_host]
node_config_lib = static_library('node_config',
  'load.c', 'option_value.c', 'options.c', 'suggest.c', 'toml.c', 'toml_number.c', 'typed.c',
  include_directories: root, dependencies: node_config_deps)
node_config = declare_dependency(link_with: node_config_lib, include_directories: root, dependencies: node_config_deps)
