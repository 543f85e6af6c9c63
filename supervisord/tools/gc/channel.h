/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * channel - regha-gc's blocking connection to reghad.
 *
 * Functions return 0, or -EPIPE with a message. After an error the connection is unusable.
 */
#ifndef SUPERVISORD_GC_CHANNEL_H
#define SUPERVISORD_GC_CHANNEL_H

#include "supervisord/tools/gc/state.h"

int gc_channel_send(int socket, const struct wire_layout *layout, const void *value,
                    struct err *err);
int gc_channel_receive(int socket, const struct wire_layout *layout, void *value,
                       int64_t extra_timeout_ns, struct err *err);

int gc_channel_send_progress(struct gc_run *gc_run);
/* A gc_problem_callback whose `owner` is the struct gc_run. */
int gc_channel_send_problem(void *owner, const struct gc_storage_problem *problem);

/* Sends a problem that concerns no particular repository. */
__attribute__((format(printf, 3, 4))) int
gc_channel_send_warning(struct gc_run *gc_run, const char *remedy, const char *format, ...);
/* Announces a removal. `key` is a path in the repository or tag, or "". `blob` may be NULL. */
int gc_channel_send_removal(const struct gc_run *gc_run, const char *key,
                            const struct gc_blob *blob, const char *reason);

/* Sends a request to all nodes through reghad. Returns -EAGAIN if one refused or did not reply. */
int gc_channel_send_request(const struct gc_run *gc_run, enum gc_request_kind kind,
                            int64_t duration_ns, struct err *err);

#endif
