/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * model/requirements - derives what a node's machine must provide from the cluster's configuration.
 *
 * Pure: no I/O, clock or global state. Setup, the join, the firewall rules, `reghad -t` and the
 * periodic check all use this list, so a feature states its needs only here.
 */
#ifndef SUPERVISORD_SETTINGS_MODEL_REQUIREMENTS_H
#define SUPERVISORD_SETTINGS_MODEL_REQUIREMENTS_H

#include "supervisord/distribution/registry_yaml.h"
#include "supervisord/settings/model/model.h"

#define REQUIREMENTS_MAX            192
#define REQUIREMENTS_NGINX_PATH     "/usr/sbin/nginx" /* As in regha-proxy.service. */
#define REQUIREMENTS_CERTBOT_FORMAT "/etc/regha/certbot/%s.ini"

enum requirement_kind {
    REQUIREMENT_PROGRAM, /* The name is a path, or a name in systemd's PATH. */
    REQUIREMENT_PLUGIN,  /* The name is that of a DNS plugin of certbot. */
    REQUIREMENT_UNIT,
    REQUIREMENT_PORT,       /* The name describes the sources. */
    REQUIREMENT_MOUNT,      /* The name is a directory. */
    REQUIREMENT_FILE,       /* The name is a pattern of glob(7). */
    REQUIREMENT_VIP,        /* Packets for `vip` arrive even while another node has it. */
    REQUIREMENT_PORT_LIMIT, /* An unprivileged process may listen on `port`. */
};

/* In the order in which setup starts and reset stops them. */
enum requirement_unit {
    REQUIREMENT_UNIT_REGHAD,
    REQUIREMENT_UNIT_DRAIN,
    REQUIREMENT_UNIT_PROXY,
    REQUIREMENT_UNIT_GARAGE,
    REQUIREMENT_UNIT_COUNT,
};

/* Heartbeats carry these values as bit numbers, so only append. */
enum requirement_mount {
    REQUIREMENT_MOUNT_IMAGES,
    REQUIREMENT_MOUNT_METADATA,
    REQUIREMENT_MOUNT_BACKUP,
    REQUIREMENT_MOUNT_COUNT,
};

enum requirement_service {
    /* For the other nodes. */
    REQUIREMENT_SERVICE_METRICS,
    REQUIREMENT_SERVICE_CLUSTER, /* The only one that also uses UDP. */
    REQUIREMENT_SERVICE_GARAGE,
    REQUIREMENT_SERVICE_ISSUER, /* Behind the node proxy, which the probes bypass. */
    /* For any source. */
    REQUIREMENT_SERVICE_REGISTRY,
    REQUIREMENT_SERVICE_LOGIN,
    REQUIREMENT_SERVICE_CUTOVER,
    REQUIREMENT_SERVICE_BALANCED,
    REQUIREMENT_SERVICE_CHALLENGE,
};

struct requirement {
    enum requirement_kind kind;
    char name[SETTINGS_PATH_BYTES];
    char purpose[96];
    char package[64]; /* The system's package that setup installs for it, or "". */
    enum requirement_unit unit;
    enum requirement_mount mount;
    enum requirement_service service;
    uint16_t port, last_port;
    bool is_behind_proxy; /* Only for nodes, because clients would bypass the proxy's rules. */
    bool is_for_cutover;  /* The old registry or its proxy may still have the port. */
    struct address vip;   /* The destination; its family is 0 if that is any address. */
};

struct requirements {
    struct requirements_vrrp {
        bool uses_multicast, uses_unicast;
    } ipv4, ipv6;
    size_t count;
    struct requirement items[REQUIREMENTS_MAX];
};

#define REQUIREMENTS_FOR_EACH(item, list)                                                          \
    for (const struct requirement *item = (list)->items; item < (list)->items + (list)->count;     \
         item++)

/* All pointers but `settings` may be NULL. */
struct requirements_input {
    const struct settings *settings;
    struct requirements_registry {
        const struct registry_config_info *config;
        const char *certbot_options; /* The text of REQUIREMENTS_CERTBOT_FORMAT. */
    } registries[SETTINGS_REGISTRIES_MAX];
    const char *image_directory; /* Of the first registry. */
    const char *metadata_directory, *garage_program;
};

void requirements_derive(const struct requirements_input *input, struct requirements *ret_list);

bool requirements_has_unit(const struct requirements *list, enum requirement_unit unit);
/* These return the first port of `service`, or else NULL and 0. */
const struct requirement *requirements_find_port(const struct requirements *list,
                                                 enum requirement_service service);
uint16_t requirements_get_port(const struct requirements *list, enum requirement_service service);
bool requirements_is_only_for_nodes(const struct requirement *port);

const char *requirements_get_unit_name(enum requirement_unit unit);
const char *requirements_get_mount_purpose(enum requirement_mount mount);

/* Whether the registry listens on no address that another machine can reach. */
bool requirements_is_loopback_only(const struct registry_config_info *config);

#endif
