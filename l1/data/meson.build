# A batch's data on L1: publishing and fetching.
l1_data_deps = [l1_calls]
l1_data_lib = static_library('l1_data',
  'chunks.c', 'data.c', 'fetch.c', 'legacy/fetch_v1.c',
  include_directories: root, dependencies: l1_data_deps, c_args: glue_args)
l1_data = declare_dependency(link_with: l1_data_lib, dependencies: l1_data_deps)
