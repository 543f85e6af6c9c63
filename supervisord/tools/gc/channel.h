/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * channel - regha-gc's blocking connection to reghad.
 *
 * Functions return 0, or -EPIPE with a message. After an error the connection is unusable.
 */
#ifndef SUPERVISORD_GC_CHANNEL_H
#define SUPERVISORD_GC_CHANNEL_H

#include "supervisord/cluster/gc_message.h"

int gc_channel_send(int socket, const struct wire_layout *layout, const void *value,
                    struct err *err);
int gc_channel_receive(int socket, const struct wire_layout *layout, void *value,
                       int64_t extra_timeout_ns, struct err *err);

#endif
