/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * settings_model - the values of a configuration, and the questions to the host that complete them.
 */
#ifndef SUPERVISORD_SETTINGS_MODEL_MODEL_H
#define SUPERVISORD_SETTINGS_MODEL_MODEL_H

#include <net/if.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "base/err.h"
#include "base/net/address.h"
#include "probes/params.h"
#include "registry-launcher/params.h"
#include "supervisord/policy/run_policy.h"
#include "supervisord/settings/model/gc.h"
#include "vrrp/params.h"

/*
 * a node as the configuration has it, and where its addresses are, seen from here.
 */

#define SETTINGS_NAME_BYTES     32
#define SETTINGS_NODE_ADDRESSES 8

/* An address of a node, as this host sees it. */
struct settings_attachment {
    struct address address;
    char interface[IFNAMSIZ]; /* which has it here; "": it is another node's, or not there yet */
    char network[IFNAMSIZ];   /* whose network it is in; "": none of ours */
};

struct settings_node {
    char name[SETTINGS_NAME_BYTES];
    struct address address;
    size_t address_count;
    struct address addresses[SETTINGS_NODE_ADDRESSES]; /* its own in other networks */
    struct address link_local; /* where its adverts over IPv6 come from; family 0: not known */
    int priority;              /* in force: as written, or by position */
    char interface[IFNAMSIZ];  /* "": the one whose prefix holds the virtual address */
    bool witness;
    int weight; /* at shared ports */
    size_t attachment_count;
    struct settings_attachment
        attachments[SETTINGS_NODE_ADDRESSES + 2]; /* of all these, link_local first */
};

/* The priority of a node for one virtual router, instead of its own. */
struct settings_priority {
    char node[SETTINGS_NAME_BYTES];
    int priority;
};

/*
 * ports that every node serves; a part of settings.h.
 */

#define SETTINGS_SHARES_MAX 8 /* each family of a virtual router counts */

/* As it is written with a virtual router. */
struct settings_port {
    int port;
    char probe[PROBE_NAME_BYTES];
};

/* One of those, or the port of a registry, in one family. */
struct settings_share {
    char router[SETTINGS_NAME_BYTES];
    uint8_t family;
    uint16_t port;
    char registry[SETTINGS_NAME_BYTES]; /* "": the probe says whether this node serves */
    char probe[PROBE_NAME_BYTES];
};

/*
 * which storage peers are watched, and what it takes to cut one off.
 */

#define SETTINGS_BREAKER_PEERS      64
#define SETTINGS_BREAKER_PEER_BYTES 64
/* Instead of addresses: the nodes, at the port of the registries' regionendpoint. */
#define SETTINGS_BREAKER_STORAGE "storage"

struct settings_breaker_peer {
    struct address address;
    uint16_t port;
};

struct settings_breaker {
    size_t peer_count;
    char peers[SETTINGS_BREAKER_PEERS][SETTINGS_BREAKER_PEER_BYTES]; /* as written */
    int64_t connect_timeout_ns;
    int64_t answer_timeout_ns;
    int64_t silence_ns;
    int max_open;
    int drives_per_node, drives_per_set; /* 0: not known */
    size_t watch_count;                  /* derived: never this host's own addresses */
    struct settings_breaker_peer watch[SETTINGS_BREAKER_PEERS];
};

/*
 * the operator's programs for all virtual routers, and the user that runs them.
 */

#define SETTINGS_HOOKS_BYTES 1024 /* paths, one after the other */
#define SETTINGS_HOOKS_MAX   4    /* of one list; a router has its own and these */

struct settings_hooks {
    uint16_t on_transition_bytes;
    char on_transition[SETTINGS_HOOKS_BYTES];
    char user[32]; /* the launcher takes it from the local policy only */
    int64_t timeout_ns;
};

/*
 * the group policy of the configuration; a part of settings.h.
 */

enum settings_on_down {
    SETTINGS_ON_DOWN_KEEP,
    SETTINGS_ON_DOWN_STOP,
};

struct settings_policy {
    int64_t startup_hold_ns;
    int64_t forget_ns;
    int64_t orphan_grace_ns;
    unsigned on_store_readonly; /* enum role_on_store */
    unsigned on_store_down;     /* enum settings_on_down */
    int64_t readonly_hold_ns;
    unsigned on_isolated; /* enum role_on_isolated */
    int64_t handover_hold_ns;
    int64_t share_drain_ns;
    struct address gateway; /* family 0: none */
};

/* Virtual routers, registries, and the settings as a whole. */

#define SETTINGS_PATH_BYTES         256
#define SETTINGS_NODES_MAX          32
#define SETTINGS_ROUTERS_MAX        255
#define SETTINGS_REQUIRES_MAX       8
#define SETTINGS_GROUP_REQUIRES_MAX 64   /* of all virtual routers of a group */
#define SETTINGS_PROBES_MAX         1024 /* configured ones; derived ones come on top */
#define SETTINGS_SHARED_PROBES_MAX  24   /* probes of scope "shared" of which other nodes hear */
#define SETTINGS_REGISTRIES_MAX     16
#define SETTINGS_NO_NODE            (-1)

struct settings_cluster {
    char name[SETTINGS_NAME_BYTES];
    char key_file[SETTINGS_PATH_BYTES];     /* key_files: the first one is for sending */
    char old_key_file[SETTINGS_PATH_BYTES]; /* "": none; right behind the first one */
    size_t key_file_count;
    int port;
    int64_t heartbeat_ns;
};

/* As it is written, with the addresses of both families; router_family.h makes elections of it. */
struct settings_router {
    struct vrrp_params params; /* of this node; on a witness it is never a candidate */
    char legacy_password[VRRP_PARAMS_PASSWORD + 1]; /* as written; "": none, or it is in the file */
    char legacy_password_file[SETTINGS_PATH_BYTES];
    bool interface_guessed; /* its interface: no network of this host holds its addresses */
    bool
        interface_missing; /* and another one has the VRID there: it can run nowhere until one comes */
    size_t priority_count;
    struct settings_priority *priorities;
    size_t port_count;
    struct settings_port *ports; /* that are shared out, besides those of registries */
    size_t require_count;
    char requires[SETTINGS_REQUIRES_MAX][PROBE_NAME_BYTES]; /* names of probes */
    uint16_t on_transition_bytes;
    char on_transition[SETTINGS_HOOKS_BYTES]; /* paths of programs, one after the other */
};

enum settings_publish {
    SETTINGS_PUBLISH_WHEN_ALL_AGREE,
    SETTINGS_PUBLISH_MANUAL,
};

struct settings_registry {
    struct registry_params params;
    char user[SETTINGS_NAME_BYTES]; /* for the local policy; never taken from a goal */
    char follows[VRRP_PARAMS_NAME_BYTES];
    unsigned mode;
    bool share;
    uint16_t environment_bytes;
    char environment[REGISTRY_LIST_BYTES]; /* as written; the params' has what is derived, too */
    char ready[PROBE_NAME_BYTES];          /* the probe that says it serves; "" only without one */
    char vip_probe[PROBE_NAME_BYTES];      /* the probe that asks as clients do; "": none */
    char credentials[PROBE_NAME_BYTES];    /* with which its derived read probe reads; "": none */
    int64_t start_timeout_ns;
    unsigned publish;
    int64_t bundle_wait_ns;
    struct settings_gc gc;
    uint16_t local_files_bytes;
    char local_files[REGISTRY_LIST_BYTES]; /* of this node alone: not in the bundle */
    uint16_t on_transition_bytes;
    char on_transition[SETTINGS_HOOKS_BYTES]; /* as a virtual router's */
    bool facts_known;    /* its own configuration has been read; else what comes of it is missing */
    bool is_cache;       /* it starts only while the registry that it asks answers */
    bool drains;         /* told to end, it ends what it has begun: its http.draintimeout is set */
    bool secret_derived; /* its configuration has none; the cluster key's is in the environment */
    bool no_cache;       /* its in-memory cache is disabled, because its port is shared */
    bool redirects_off;  /* by the environment: no client could follow them */
};

/* The kernel's timers tick each 4 ms; a shorter guard could end between two adverts. */
#define SETTINGS_GUARD_MIN_NS (50 * NS_PER_MS)
/* guard >= 3 * advert_interval: two adverts may be lost. */
#define SETTINGS_GUARD_INTERVALS 3

struct settings_guard {
    bool enabled;
    int64_t timeout_ns; /* 0: by the advert interval of each virtual router */
};

struct settings_control {
    char socket[SETTINGS_PATH_BYTES];
};

struct settings_metrics {
    int port;        /* 0: off */
    unsigned compat; /* 0: "none", 1: "keepalived" */
};

struct settings {
    struct settings_cluster cluster;
    struct settings_policy policy;
    struct settings_breaker breaker;
    struct settings_guard guard;
    struct settings_hooks hooks;
    struct settings_control control;
    struct settings_metrics metrics;
    int self; /* index of this node, SETTINGS_NO_NODE while none of the addresses is local */
    bool awaits_address; /* of this node, or to know which one it is */
    size_t node_count;
    struct settings_node *nodes;
    size_t router_count;
    struct settings_router *routers;
    size_t probe_count;
    struct probe_params *probes; /* configured and derived */
    size_t registry_count;
    struct settings_registry *registries;
    size_t share_count;
    struct settings_share shares[SETTINGS_SHARES_MAX];
    uint32_t host_hash;      /* of the networks of this host then; 0: unknown */
    uint32_t text_hash;      /* of the file as it is written, without comments; never 0 */
    struct origins *origins; /* where each value comes from, for the dump */
    struct arena *arena;
};

/* Facts from a registry's own configuration; see registry_yaml.h. */
struct registry_facts;

/*
 * Where facts about this host come from: tests answer for the kernel and the disk. Functions
 * return 0 or a negative errno.
 */
struct settings_host {
    void *owner;
    /* Is `address` one of this host's, and on which interface? */
    int (*find_address)(void *owner, const struct address *address, char interface[IFNAMSIZ]);
    /* Which interface has an on-link prefix that holds `address`? */
    int (*find_prefix)(void *owner, const struct address *address, char interface[IFNAMSIZ]);
    /* The name that the kernel shows of an interface, which may be given by another one. NULL: not looked for. */
    int (*find_interface)(void *owner, const char *name, char ret_name[IFNAMSIZ]);
    /*
     * Addresses of these virtual routers are no network of this host from now on. Returns a number
     * that is another one when its networks are; 0: not known. NULL: there are none of ours.
     */
    uint32_t (*exclude_vips)(void *owner, const struct settings *settings);
    /* The facts from a registry's configuration and environment; -EAGAIN: not known yet. */
    int (*find_facts)(void *owner, const struct registry_params *params,
                      const struct registry_facts **ret_facts);
    /* Why find_facts() failed otherwise, in words; NULL: only its number is known. */
    const char *(*facts_error)(void *owner, const char *path);
    /*
     * The cluster key, for the derived http.secret; -ENOENT if there is none, -EACCES if it is not
     * for us, -EPERM if others than its owner may read it, -EINVAL if it is no key.
     */
    int (*read_key)(void *owner, const char *path, uint8_t key[32]);
    /* The password in a file, 1 to 8 characters, or a sentence in `err`. NULL: not looked for. */
    int (*read_password)(void *owner, const char *path, char password[VRRP_PARAMS_PASSWORD + 1],
                         struct err *err);
    /*
     * Whether there is a secret file for a probe's `credentials`; the sentence in `err` if not:
     * -EPERM if others may read it, -EINVAL if it is none. NULL: not looked for.
     */
    int (*find_credential)(void *owner, const char *name, struct err *err);
    /* Whether a file of a probe can be read; the sentence in `err` if not. NULL: not looked for. */
    int (*find_file)(void *owner, const char *path, struct err *err);
    /*
     * Whether `user` can read a file of the registry's: 0, or -ENOENT, -EACCES, -EISDIR, or -ENOSYS
     * if nobody can tell. `ret_left_s` is how long a certificate is valid, else INT64_MAX. NULL: not
     * looked for.
     */
    int (*check_file_as_user)(void *owner, const char *user, const char *path,
                              int64_t *ret_remaining_s);
    /* Whether there is such a user, and one that is not root (-EPERM); an executable. */
    int (*find_user)(void *owner, const char *name);
    int (*find_binary)(void *owner, const char *path);
    /* Whether `user` may run that program, by the modes of the path. NULL: not looked for. */
    bool (*may_run)(void *owner, const char *user, const char *path);
    /* Which version of the registry a program is: 2, 3, or 0: not known. NULL: not looked for. */
    int (*find_release)(void *owner, const char *path);
    /* Whether such a program was built with a storage driver. NULL: not looked for. */
    bool (*has_driver)(void *owner, const char *path, const char *driver);
    /* The number in /proc/sys/`name`, or a negative errno. */
    int (*find_sysctl)(void *owner, const char *name);
};

#endif
