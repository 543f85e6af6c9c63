# SPDX-License-Identifier: GPL-2.0-or-later
# regha-net: the kernel's side. message.c is also linked by regha-vrrp and reghad.
regha_pure(vrrp/net address/announce_frame address/observed address/announce_rate
  address/reconcile lb/capacity)
target_link_libraries(vrrp_net_pure PUBLIC supervisord_base_pure)
add_library(kernel_message STATIC message.c)
target_link_libraries(kernel_message PUBLIC base)

add_library(net STATIC address/requester.c addresses.c address/announce.c breaker/breaker.c
  breaker/rules.c clients/challenge_ack.c vmac/device.c ipc_server.c fencing/self_fencing.c
  clients/syn_hold.c address/link.c vmac/macvlan.c netlink/netlink.c netlink/nft.c
  netlink/nft_elements.c netlink/nft_query.c address/observer.c address/route.c
  fencing/fencing_rules.c lb/counters.c lb/lb.c lb/membership.c lb/routes.c lb/rules.c lb/table.c
  lb/admission.c lb/connection.c lb/gate.c lb/transfers.c netlink/sockets.c clients/stale_clients.c
  address/state.c vmac/saved_sysctls.c netlink/string_builder.c address/desired.c kernel_check.c
  filter/filter.c filter/rules.c)
target_link_libraries(net PUBLIC kernel_message vrrp_net_pure base PRIVATE PkgConfig::NL PkgConfig::NFTABLES)

regha_program(regha-net main.c)
target_link_libraries(regha-net PRIVATE net)
