/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vip_ask - reads from the registries that follow a virtual router as clients do: through its
 * address.
 *
 * Each router that is asked for has a probe set of its own, with its own connections. The questions
 * are those of the registries' ready probes, at the virtual address instead of the loopback.
 * Nothing is judged here: core_handover looks at the results.
 */
#ifndef SUPERVISORD_CORE_HANDOVER_VIP_PROBE_H
#define SUPERVISORD_CORE_HANDOVER_VIP_PROBE_H

#include "supervisord/core/state/state.h"

/* Begin to ask, anew if it is asked already. Not from a callback of a probe. */
void vip_probe_start(struct core *core, struct world_router *router);

/* No more of it; nothing if it is not asked. Not from a callback of a probe. */
void vip_probe_stop(struct world_router *router);

/* The result so far, and the last answer in words, which is good until vip_ask_end(). */
enum handover_read vip_probe_result(const struct world_router *router, const char **ret_text);

#endif
