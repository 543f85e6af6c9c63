/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * filter/record - keeps the last filter across a restart of reghad, on a tmpfs.
 *
 * Without it, a new reghad would know neither the ports of older processes, nor that a table is left
 * from a list that was removed in the meantime.
 */
#ifndef SUPERVISORD_CORE_FILTER_RECORD_H
#define SUPERVISORD_CORE_FILTER_RECORD_H

#include "vrrp/net/message.h"

/* Returns false if there is no record. A damaged entry is left out. */
bool filter_record_load(struct net_filter_list *ret_list);
int filter_record_save(const struct net_filter_list *list); /* Returns 0 or a negative errno. */
void filter_record_remove(void);

#endif
