if get_option('fuzz')
  executable('fuzz_services_quote', 'fuzz_quote.c', dependencies: [services_attest], link_args: fuzz_link_args)
  executable('fuzz_services_order', 'fuzz_order.c', dependencies: [services_filler], link_args: fuzz_link_args)
endif
