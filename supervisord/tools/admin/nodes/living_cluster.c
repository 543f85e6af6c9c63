/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/nodes/living_cluster.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/monotime.h"
#include "base/net/tcp_probe.h"
#include "supervisord/tools/admin/config/daemon.h"

/* A reghad that has just started needs one poll of its peers. */
#define POLL_TIMEOUT_NS (8 * NS_PER_S)

#define JOIN_ADVICE "to join, run `reghactl node replace %s` there and paste its line here"

enum peer_state {
    PEER_HARMLESS, /* It does not run regha, or has no shared configuration. */
    PEER_SHARED,
    PEER_UNKNOWN,  /* It listens, but does not reply to reghad, as after a key rotation. */
    PEER_UNPOLLED, /* It listens, and reghad is not running on this node. */
};

static enum peer_state query_peer(const struct settings *settings, const struct settings_node *node)
{
    CLEANUP(cleanup_free_string) char *output = NULL;
    struct err ignored_err;

    const int r =
        admin_daemon_command(settings, &output, &ignored_err, "bundle admin shared %s", node->name);
    if (r == 0 && strcmp(output, "unknown\n") != 0)
        return strcmp(output, "yes\n") == 0 ? PEER_SHARED : PEER_HARMLESS;
    /* The peer logs this connection as a rejected request, so it is the second choice. */
    if (tcp_probe_connect(&node->address, (uint16_t)settings->cluster.port) != TCP_PROBE_CONNECTED)
        return PEER_HARMLESS;
    return r == -ECONNREFUSED ? PEER_UNPOLLED : PEER_UNKNOWN;
}

static int check_peer(const struct settings *settings, const struct settings_node *node,
                      struct err *err)
{
    const struct monotime deadline = monotime_add(monotime_now(), POLL_TIMEOUT_NS);
    const char *self = settings_get_local_node_name(settings);
    enum peer_state state;

    while ((state = query_peer(settings, node)) == PEER_UNKNOWN &&
           !monotime_is_deadline_reached(deadline, monotime_now()))
        admin_daemon_pause();
    switch (state) {
    case PEER_SHARED:
        return err_set(err, EPERM, "node %s already has a shared configuration; " JOIN_ADVICE,
                       node->name, self);
    case PEER_UNKNOWN:
        return err_set(
            err, EPERM,
            "node %s runs regha, but with another cluster key or node list; " JOIN_ADVICE,
            node->name, self);
    case PEER_UNPOLLED:
        return err_set(err, EPERM,
                       "node %s already runs regha; " JOIN_ADVICE
                       "; if that cluster has no shared configuration, start reghad here first",
                       node->name, self);
    case PEER_HARMLESS:
        break;
    }
    return 0;
}

int admin_living_cluster_check(const struct settings *settings, struct err *err)
{
    int r = 0;

    for (size_t i = 0; r == 0 && i < settings->node_count; i++)
        if ((int)i != settings->self_index)
            r = check_peer(settings, &settings->nodes[i], err);
    return r;
}
