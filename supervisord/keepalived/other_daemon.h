/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * other_daemon - detects a keepalived running on this machine and the VRIDs that it uses.
 *
 * Another VRRP daemon is running if this network namespace has a raw socket for protocol 112 that
 * does not belong to regha-vrrp. /proc/self/net shows that to every user, even if other users'
 * processes are hidden. The VRIDs come from /etc/keepalived/keepalived.conf, if it is readable. Two
 * VRRP daemons on one machine do not receive each other's adverts, so both would become Active.
 */
#ifndef SUPERVISORD_KEEPALIVED_OTHER_DAEMON_H
#define SUPERVISORD_KEEPALIVED_OTHER_DAEMON_H

#include "supervisord/keepalived/host.h"
#include "vrrp/params.h"

#define KEEPALIVED_CONF      "/etc/keepalived/keepalived.conf"
#define KEEPALIVED_VRIDS_MAX 255

/* The VRIDs that a keepalived.conf configures, and their interfaces. */
struct keepalived_vrid_list {
    size_t count;
    struct keepalived_vrid_entry {
        uint8_t vrid;
        uint8_t family;
        char interface[IFNAMSIZ]; /* "" if not set. */
    } list[KEEPALIVED_VRIDS_MAX];
};

struct keepalived_other_vrrp_daemon {
    /*
     * Whether `regha_vrrp_uid` has been looked up. It is the uid of the regha-vrrp user, or -1 if
     * that user does not exist.
     */
    bool has_looked_up_uid;
    unsigned regha_vrrp_uid;
    bool is_running; /* Another VRRP daemon is running. */
    bool has_vrids;  /* `vrids` is valid. */
    /* Mtime of keepalived.conf when it was last read; 0 if it was never read. */
    int64_t last_config_mtime_ns;
    struct keepalived_vrid_list vrids;
};

/* Returns true if a row of /proc/net/raw is a socket for `protocol` whose owner is not `uid`. */
bool keepalived_other_daemon_is_other_user_socket(const char *row, unsigned protocol, unsigned uid);

/*
 * Reads the VRIDs from a keepalived.conf. Returns 0, or a negative errno with a message in `err`.
 */
int keepalived_other_daemon_read_vrids(const struct keepalived_host_ops *host, const char *path,
                                       struct keepalived_vrid_list *ret_vrids, struct err *err);

/*
 * Checks again whether another VRRP daemon is running and which VRIDs it uses. Returns true if
 * anything changed.
 */
bool keepalived_other_daemon_poll(struct keepalived_other_vrrp_daemon *daemon_state);

/* Returns true if the other daemon uses the VRID of `params` with the same family and interface. */
bool keepalived_other_daemon_uses_vrid(const struct keepalived_other_vrrp_daemon *daemon_state,
                                       const struct vrrp_params *params);

#endif
