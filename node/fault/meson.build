# Faults of a development network's nodes.
node_fault_deps = [base_host, storage, dependency('libevent_core')]
node_fault_lib = static_library('node_fault',
  'fault.c',
  include_directories: root, dependencies: node_fault_deps)
node_fault = declare_dependency(link_with: node_fault_lib, include_directories: root, dependencies: node_fault_deps)
