# Typed reading of JSON files, with the place of a mistake.
common_json_deps = [base_host, jansson]
common_json_lib = static_library('common_json',
  'json.c',
  include_directories: root, dependencies: common_json_deps, c_args: fuzz_quiet_args)
common_json = declare_dependency(link_with: common_json_lib, dependencies: common_json_deps)
