# SPDX-License-Identifier: GPL-2.0-or-later
# regha-vrrp: the protocol. message.c is also linked by reghad, which asks and listens.
regha_pure(vrrp conditions conflict election filter fsm goal_check kernel_goal liveness neighbour
  no_address orphan packet peer_frame standstill timers)
target_link_libraries(vrrp_pure PUBLIC supervisord_base_pure)
add_library(vrrp_message STATIC message.c)
target_link_libraries(vrrp_message PUBLIC supervisord_base_pure strict)
add_library(vrrp STATIC conflicts.c dispatch.c goals.c group.c neighbours.c net_client.c outbox.c
  peers.c realtime.c ring.c router.c routers.c seal.c sender.c socket.c state_file.c view.c)
target_link_libraries(vrrp PUBLIC vrrp_pure vrrp_message kernel_message base strict
  PRIVATE PkgConfig::SODIUM)
regha_program(regha-vrrp main.c)
target_link_libraries(regha-vrrp PRIVATE vrrp)
