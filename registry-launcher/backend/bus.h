/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bus - systemd, asked over the system bus: the only file that knows sd-bus.
 *
 * One connection for all registries. Each registry that runs as a unit (unit.c) owns a watch: it
 * says which unit, and is called when systemd has queued a start or stop, and when properties of
 * the unit have changed. systemd sends those as signals; a watch may ask for them, too, for signals
 * are lost with the connection.
 *
 * Every call is asynchronous, for systemd may be busy. A lost connection is
 * made again each second; then all watches are asked about.
 */
#ifndef REGISTRY_LAUNCHER_BACKEND_BUS_H
#define REGISTRY_LAUNCHER_BACKEND_BUS_H

#include <stdbool.h>

#include "base/loop.h"
#include "registry-launcher/params.h"

struct registry_bus;

/* Properties of a unit, see org.freedesktop.systemd1(5). */
struct registry_bus_unit {
    char active_state[16];
    bool has_job; /* something is asked of it and not done yet */
    uint32_t main_pid;
    int32_t main_code; /* CLD_EXITED ...; 0: has not ended yet */
    int32_t main_status;
    char result[24];
};

/* One unit that is watched; memory of the caller. */
struct registry_bus_watch {
    struct registry_bus *bus;
    char unit[sizeof("regha-registry@:2.service") + REGISTRY_NAME_BYTES];
    char path[160]; /* its object */
    void *owner;
    /* It changed, or was asked for. */
    void (*changed)(void *owner, struct monotime now);
    /* The start or stop asked for last; `error` in words, or NULL: it is queued. */
    void (*queued)(void *owner, const char *error, struct monotime now);
    struct registry_bus_unit state;
    void *slots[3]; /* of sd-bus */
    struct registry_bus_watch *next;
};

/* Whether systemd runs here at all; whether it runs us as the unit regha-launcher.service. */
bool registry_bus_has_systemd(void);
bool registry_bus_in_launcher_unit(void);

/* Returns 0 or a negative errno; the connection itself is made behind the scenes. */
int registry_bus_open(struct loop *loop, struct registry_bus **ret_bus, struct err *err);
void registry_bus_close(struct registry_bus *bus); /* NULL is fine */

/* Watch regha-registry@INSTANCE.service. */
int registry_bus_watch(struct registry_bus *bus, struct registry_bus_watch *watch,
                       const char *instance);
void registry_bus_unwatch(struct registry_bus_watch *watch);

/* Ask how it is; changed() follows. */
void registry_bus_query_unit(struct registry_bus_watch *watch);

/* queued() follows. Return 0, or a negative errno: there is no connection. */
int registry_bus_start_unit(struct registry_bus_watch *watch);
int registry_bus_stop_unit(struct registry_bus_watch *watch);

/*
 * Why no unit can be started here, for people; NULL: one can, as far as it is known. It is asked for with
 * each connection, and again with each call while it is refused.
 */
const char *registry_bus_permission_error(struct registry_bus *bus); /* NULL is fine */

/* KILL to all processes of the unit; no answer is awaited. */
void registry_bus_kill_unit(struct registry_bus_watch *watch);

/*
 * Whether systemd is only restarting our own unit. answered() comes once, with false if systemd
 * does not say.
 */
void registry_bus_query_restart(struct registry_bus *bus, void *owner,
                                void (*on_reply)(void *owner, bool restart, struct monotime now));

#endif
