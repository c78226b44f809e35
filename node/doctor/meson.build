# `tandem doctor` and `tandem config check`: whether a home will work.
node_doctor_deps = [node_found, node_home, node_http, node_l1, node_rpc, node_signer, node_worker]
node_doctor_lib = static_library('node_doctor',
  'doctor.c', 'files.c', 'l1.c', 'machine.c', 'network.c', 'rules.c',
  include_directories: root, dependencies: node_doctor_deps)
node_doctor = declare_dependency(link_with: node_doctor_lib, include_directories: root, dependencies: node_doctor_deps)
