# SPDX-License-Identifier: GPL-2.0-or-later
# regha-vrrp: the protocol. message.c is also linked by reghad, which asks and listens.
regha_pure(vrrp protocol/conditions protocol/conflict protocol/election filter protocol/fsm
  validation protocol/liveness conflict/arp_packet protocol/address_failure lb/orphan
  lb/test_loss
  protocol/packet protocol/heartbeat protocol/stall protocol/timers)
target_link_libraries(vrrp_pure PUBLIC supervisord_base_pure)
add_library(vrrp_message STATIC message.c)
target_link_libraries(vrrp_message PUBLIC supervisord_base_pure strict)
add_library(vrrp STATIC conflict/conflicts.c dispatch.c ipc_server.c group.c conflict/arp_socket.c
  net_client.c outbox.c peers/peers.c realtime.c lb/forwarding_ring.c router.c routers.c
  protocol/crypto.c sender.c socket.c state_file.c protocol/net_cache.c)
target_link_libraries(vrrp PUBLIC vrrp_pure vrrp_message kernel_message base strict
  PRIVATE PkgConfig::SODIUM)
regha_program(regha-vrrp main.c)
target_link_libraries(regha-vrrp PRIVATE vrrp)
