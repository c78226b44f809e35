# `tandem fill`: pays the recipients of fast transfers and withdrawals in advance.
services_filler_deps = [common_fault, l1_loss, services_multichain]
services_filler_lib = static_library('services_filler',
  'account.c', 'filler.c', 'offers.c', 'orders.c', 'pages.c', 'policy.c', 'repayment.c', 'store.c', 'watch.c',
  'worker.c',
  include_directories: root, dependencies: services_filler_deps,
  c_args: [command_args, '-DTD_PCH="services/filler/filler_internal.h"'], c_pch: pch)
services_filler = declare_dependency(link_with: services_filler_lib, dependencies: services_filler_deps)
