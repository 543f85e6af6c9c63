# SPDX-License-Identifier: GPL-2.0-or-later
# regha-net: the kernel's side. message.c is also linked by regha-vrrp and reghad.
regha_pure(vrrp/kernel frame observed pace reconcile)
target_link_libraries(vrrp_kernel_pure PUBLIC supervisord_base_pure)
add_library(kernel_message STATIC message.c)
target_link_libraries(kernel_message PUBLIC base)

add_library(kernel STATIC address_request.c addresses.c announce.c breaker.c breaker_rules.c
  challenge.c device.c goals.c guard.c hold.c link.c macvlan.c netlink.c nft.c nft_elements.c
  nft_query.c observe.c route.c rules.c share.c share_rules.c share_table.c sockets.c
  stale_clients.c state.c sysctl_keep.c text.c wanted.c)
target_link_libraries(kernel PUBLIC kernel_message vrrp_kernel_pure base PRIVATE PkgConfig::NL PkgConfig::NFTABLES)

regha_program(regha-net main.c)
target_link_libraries(regha-net PRIVATE kernel)
