/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * world_lead - virtual routers that move as one, and the one that speaks for all of them.
 *
 * The settings have one entry for a virtual router of both families. The world has one object for
 * each family, with the same name and VRID, and regha-vrrp gets a goal for each. So all that
 * belongs to one family is found by name and family.
 *
 * Both families have one election in regha-vrrp, and so have the virtual routers of one group. So
 * they have one judgement, one hand-over and one successor here, too: those of the first one, which
 * leads them. That is IPv4 of two families, and the first virtual router of a group. It is judged
 * by the probes that any of them requires and the registries that follow any of them. The others
 * get its verdict. Nodes with one configuration have the same leads.
 */
#ifndef SUPERVISORD_WORLD_LEADER_H
#define SUPERVISORD_WORLD_LEADER_H

#include "supervisord/world/world.h"

/* Set `lead` of each virtual router, and what each registry follows. */
void world_leader_assign(struct world *world);

/* Whether `registry` follows `lead` or one that it leads. Nothing follows one that is led. */
bool world_leader_has_registry(const struct world_router *leader,
                               const struct world_registry *registry);

/*
 * Whether a better node is to depose the one that holds them: one election does where all that it is
 * for do, after the longest delay.
 */
bool world_leader_preempts(const struct world *world, const struct world_router *leader,
                           int64_t *ret_delay_ns);

/* The number by which nodes tell each other of a virtual router: one for both families. */
uint8_t world_leader_number(const struct world_router *router);

#endif
