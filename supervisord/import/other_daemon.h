/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * import_rival - the keepalived of this machine, if one runs, and the VRIDs it holds.
 *
 * A raw socket of protocol 112 in this network namespace that is not regha-vrrp's shows that one
 * runs; /proc/self/net shows it to every user, also where other users' processes are hidden. Its
 * VRIDs are those of /etc/keepalived/keepalived.conf, if that may be read. Two VRRP daemons of one
 * machine do not hear each other: both would be Active.
 */
#ifndef SUPERVISORD_IMPORT_OTHER_DAEMON_H
#define SUPERVISORD_IMPORT_OTHER_DAEMON_H

#include "supervisord/import/host.h"
#include "vrrp/params.h"

#define IMPORT_KEEPALIVED_CONF "/etc/keepalived/keepalived.conf"
#define IMPORT_VRIDS_MAX       255

/* Which VRIDs a keepalived.conf would have, and on which interfaces. */
struct import_vrids {
    size_t count;
    struct import_vrid {
        uint8_t vrid;
        uint8_t family;
        char interface[IFNAMSIZ]; /* "": not said */
    } list[IMPORT_VRIDS_MAX];
};

struct import_other_daemon {
    bool has_uid; /* `uid` is regha-vrrp's, or that of no user */
    unsigned uid;
    bool is_running;       /* a VRRP daemon that is not ours */
    bool has_vrids;        /* its VRIDs are known */
    int64_t read_mtime_ns; /* of the file as read; 0: not read */
    struct import_vrids vrids;
};

/* Whether a row of /proc/net/raw is a socket of `protocol` that is of another user than `uid`. */
bool import_other_daemon_has_socket(const char *row, unsigned protocol, unsigned uid);

/* Read the file; a negative errno and why if it cannot be read. */
int import_other_daemon_read(const struct import_host *host, const char *path,
                             struct import_vrids *ret_vrids, struct err *err);

/* Look again. Returns whether anything changed. */
bool import_other_daemon_poll(struct import_other_daemon *other);

/* Whether it holds this VRID there. */
bool import_other_daemon_uses_vrid(const struct import_other_daemon *other,
                                   const struct vrrp_params *params);

#endif
