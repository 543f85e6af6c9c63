/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * backend/dbus - communicates with systemd over the D-Bus system bus; the only module that uses
 * sd-bus.
 *
 * All registries share one connection. Each registry that runs as a systemd unit has a struct
 * registry_dbus_watch. Its callbacks run when systemd has queued a start or stop job and when the
 * unit's properties change. systemd signals such changes, but signals are lost with the connection,
 * so the properties can also be queried.
 *
 * All calls are asynchronous because systemd may be busy. A lost connection is retried every
 * second, and all watched units are queried again after a reconnect.
 */
#ifndef REGISTRY_LAUNCHER_BACKEND_DBUS_H
#define REGISTRY_LAUNCHER_BACKEND_DBUS_H

#include "base/loop.h"
#include "registry-launcher/params.h"

struct registry_dbus;

/* Properties of a unit, see org.freedesktop.systemd1(5). */
struct registry_dbus_unit_properties {
    char active_state[16];
    bool has_pending_job; /* A start or stop job is pending. */
    uint32_t main_pid;
    int32_t exec_main_code; /* CLD_EXITED etc.; 0 if the main process has not exited. */
    int32_t exec_main_status;
    char result[24];
};

/* Subscription to the state of one systemd unit. The caller owns the memory. */
struct registry_dbus_watch {
    struct registry_dbus *bus;
    char unit_name[sizeof("regha-registry@:2.service") + REGISTRY_NAME_BYTES];
    char path[160]; /* D-Bus object path of the unit. */
    void *owner;
    /* Called when the properties have changed or a query has completed. */
    void (*on_changed)(void *owner, struct monotime now);
    /*
     * Called with the result of the last start or stop request; `error` is NULL if the job was
     * queued.
     */
    void (*on_job_queued)(void *owner, const char *error, struct monotime now);
    struct registry_dbus_unit_properties properties;
    void *bus_slots[3]; /* sd_bus_slot pointers of the signal match and of the pending calls. */
    struct registry_dbus_watch *next;
};

/* Check whether systemd is running, and whether this process runs in regha-launcher.service. */
bool registry_dbus_has_systemd(void);
bool registry_dbus_runs_in_launcher_unit(void);

/* Returns 0 or a negative errno. The connection is established in the background. */
int registry_dbus_open(struct loop *loop, struct registry_dbus **ret_bus, struct err *err);
void registry_dbus_close(struct registry_dbus *bus); /* Accepts NULL. */

/* Start and stop watching the unit regha-registry@INSTANCE.service. */
int registry_dbus_watch(struct registry_dbus *bus, struct registry_dbus_watch *watch,
                        const char *instance);
void registry_dbus_unwatch(struct registry_dbus_watch *watch);

/* Queries the unit's properties; on_changed() is called when they arrive. */
void registry_dbus_query_unit(struct registry_dbus_watch *watch);

/*
 * These request that systemd start or stop the unit; the on_job_queued() callback reports the
 * result. They return 0, or a negative errno if D-Bus is not connected.
 */
int registry_dbus_start_unit(struct registry_dbus_watch *watch);
int registry_dbus_stop_unit(struct registry_dbus_watch *watch);

/*
 * Returns a message if the launcher lacks permission to start units, otherwise NULL. The permission
 * is checked on every connect, and again on every call while it is denied.
 */
const char *registry_dbus_get_permission_error(struct registry_dbus *bus); /* Accepts NULL. */

/* Sends SIGKILL to all processes of the unit without waiting for a reply. */
void registry_dbus_kill_unit(struct registry_dbus_watch *watch);

/*
 * Queries whether systemd is restarting the launcher's own unit rather than stopping it. on_reply()
 * is called once, with false if the query fails.
 */
void registry_dbus_query_launcher_restart(struct registry_dbus *bus, void *owner,
                                          void (*on_reply)(void *owner, bool is_unit_restarting,
                                                           struct monotime now));

#endif
