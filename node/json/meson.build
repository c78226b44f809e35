# Typed reading of JSON files, with the place of a mistake.
node_json_deps = [executor, base_host, jansson]
node_json_lib = static_library('node_json',
  'json.c',
  include_directories: root, dependencies: node_json_deps, c_args: fuzz_quiet_args)
node_json = declare_dependency(link_with: node_json_lib, include_directories: root, dependencies: node_json_deps)
