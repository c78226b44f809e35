# Faults of a development network's nodes.
common_fault_deps = [base_host, storage, libevent]
common_fault_lib = static_library('common_fault',
  'fault.c',
  include_directories: root, dependencies: common_fault_deps, c_args: command_args)
common_fault = declare_dependency(link_with: common_fault_lib, dependencies: common_fault_deps)
