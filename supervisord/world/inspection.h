/* SPDX-License-Identifier: GPL-2.0-or-later */
/* inspection - has root run `regha-admin store`, which inspects this node's storage server. */
#ifndef SUPERVISORD_WORLD_INSPECTION_H
#define SUPERVISORD_WORLD_INSPECTION_H

#include "base/monotime.h"

/* The delay between requests doubles this often, from 1 s to 32 s. */
#define INSPECTION_DOUBLINGS_MAX 5U

struct inspection {
    struct monotime next_request_at;
    unsigned request_count; /* Since a running server was last known. */
};

/*
 * Repeats the request until the last result is that of a running process. `pid` is 0 if there is no
 * usable result. Call every second.
 */
void inspection_renew(struct inspection *inspection, int pid, struct monotime now);

#endif
