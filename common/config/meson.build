# Configuration files and the options behind them.
common_config_deps = [base_host]
common_config_lib = static_library('common_config',
  'legacy/defaults.c', 'load.c', 'option_value.c', 'options.c', 'suggest.c', 'toml.c', 'toml_number.c', 'typed.c',
  include_directories: root, dependencies: common_config_deps, c_args: command_args)
common_config = declare_dependency(link_with: common_config_lib, dependencies: common_config_deps)
