# `tandem doctor`: whether a home will work.
node_doctor_deps = [node_home, node_l1, node_worker]
node_doctor_lib = static_library('node_doctor',
  'doctor.c',
  include_directories: root, dependencies: node_doctor_deps)
node_doctor = declare_dependency(link_with: node_doctor_lib, include_directories: root, dependencies: node_doctor_deps)
