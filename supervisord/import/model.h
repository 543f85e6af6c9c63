/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * import_model - what keepalived.conf says, in regha's words, with the line each value comes from.
 *
 * One import_source per node; import_merge makes one import_config of them. Values are kept as
 * they will be printed: quoted where the configuration quotes them.
 */
#ifndef SUPERVISORD_IMPORT_MODEL_H
#define SUPERVISORD_IMPORT_MODEL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/net/address.h"
#include "supervisord/import/diag.h"
#include "supervisord/import/host.h"

#define IMPORT_LIST_MAX 1000

/* Keys of a virtual router that have one value; printed in this order. */
enum import_key {
    IMPORT_KEY_INTERFACE,
    IMPORT_KEY_VERSION,
    IMPORT_KEY_ADVERT_INTERVAL,
    IMPORT_KEY_PREEMPT,
    IMPORT_KEY_PREEMPT_DELAY,
    IMPORT_KEY_LINK_DELAY,
    IMPORT_KEY_TRANSPORT,
    IMPORT_KEY_LEGACY_PASSWORD,
    IMPORT_KEY_VIRTUAL_MAC,
    IMPORT_KEY_GROUP,
    IMPORT_KEY_ANNOUNCE_REPEAT,
    IMPORT_KEY_ANNOUNCE_REFRESH,
    IMPORT_KEYS,
};

struct import_value {
    const char *text; /* NULL: not said */
    struct import_location loc;
};

struct import_item {
    const char *text;
    struct import_location loc;
    struct import_item *next;
};

struct import_list {
    struct import_item *first, *last;
    size_t count;
};

/* States for which keepalived has a script of its own; "any" is the last one. */
enum import_state {
    IMPORT_STATE_MASTER,
    IMPORT_STATE_BACKUP,
    IMPORT_STATE_FAULT,
    IMPORT_STATE_STOP,
    IMPORT_STATE_ANY,
    IMPORT_STATES,
};

struct import_router {
    const char *name;          /* as regha may call it */
    const char *original_name; /* as keepalived.conf does */
    struct import_location loc;
    struct import_value vrid;
    struct import_value priority;
    struct import_value address; /* of the node itself: where it sends from */
    struct import_value values[IMPORT_KEYS];
    struct import_list peers;
    struct import_list addresses;
    struct import_list excluded; /* beyond the adverts, in keepalived's words */
    int64_t interval_us;         /* of its adverts */
    int64_t unicast_ttl;         /* of those to single nodes; 0: not said */
    struct import_list requires; /* names of probes */
    struct import_value scripts[IMPORT_STATES];
    const char *script_user[IMPORT_STATES]; /* NULL: that of all scripts */
    uint8_t family;                         /* of its first address; 0: none yet */
    const char *auth_type;                  /* the one that counts; NULL: not said */
    bool has_ipv6;
    bool has_state, is_master;       /* "state", and "state MASTER" */
    bool is_owner;                   /* priority 255 */
    int64_t original_priority;       /* as keepalived has it */
    bool has_group_weights;          /* its group has sync_group_tracking_weight */
    struct import_list weighted;     /* tracked scripts that have a weight */
    bool is_strict, has_strict_mode; /* its strict_mode, which goes before that of all */
    struct import_list priorities;   /* of nodes that have another one than for the first */
    struct import_router *merged;    /* what it became in the configuration of all nodes */
    struct import_router *next;
};

struct import_probe {
    const char *name;
    const char *original_name;
    struct import_location loc;
    const char *program; /* NULL: not known, the probe is incomplete */
    const char *tcp_url; /* a connection is all that is asked for: "tcp://host:port" */
    const char *script;  /* keepalived's own command, if that is what runs here; else NULL */
    const char *user;    /* that ran it; NULL: that of all scripts */
    bool is_script;      /* a vrrp_script, whatever asks here */
    struct import_list arguments; /* its arguments */
    int64_t interval_us, timeout_us;
    int64_t rise, fall;
    bool has_timeout;
    bool is_reverse;
    int64_t weight;
    struct import_probe *next;
};

/* One node's file. */
struct import_source {
    const char *node;    /* its name */
    const char *address; /* given on the command line, or NULL */
    struct arena *arena;
    struct import_diag_list *diags;
    const struct import_host *host;
    bool is_local;                          /* the file is this machine's own */
    bool is_strict;                         /* vrrp_strict */
    const char *script_user;                /* NULL: not said */
    struct import_location script_security; /* enable_script_security; no file: not said */
    struct import_router globals;           /* only values: what global_defs says for all */
    struct import_router *routers;
    struct import_probe *probes;
};

struct import_cluster_node {
    const char *name;
    struct import_value address;
    struct import_list addresses; /* in other networks */
    struct import_value link_local;
    struct import_value priority;
    struct import_value interface;
    struct import_cluster_node *next;
};

struct import_config {
    struct import_cluster_node *nodes;
    struct import_router *routers;
    struct import_probe *probes;
};

/* printf() into the arena; NULL without memory. */
__attribute__((format(printf, 2, 3))) const char *import_model_format(struct arena *arena,
                                                                      const char *format, ...);

/* A whole number as text. */
const char *import_model_number(struct arena *arena, int64_t number);

/* `text` in quotes, as a configuration writes it. */
const char *import_model_quote(struct arena *arena, const char *text);

/* A span with its unit in quotes, as in "100ms". */
const char *import_model_duration(struct arena *arena, int64_t duration_us);

/* `text` of letters, digits, '.', '_' and '-' alone, and at most 31 of them. */
const char *import_model_name(struct arena *arena, const char *text);

/* Whether anything of `text` is left then; NULL has nothing. */
bool import_model_has_name(const char *text);

/* Nothing if `text` is NULL: the word is missing, or memory. */
static inline void import_model_set(struct import_value *value, const char *text,
                                    struct import_location loc)
{
    if (text != NULL)
        *value = (struct import_value){text, loc};
}

/* At the end of the list; false if it is there already, or there are too many. */
bool import_model_append(struct arena *arena, struct import_list *list, const char *text,
                         struct import_location loc);
bool import_model_contains(const struct import_list *list, const char *text);

/* The last one of the list to come, so that they stay in their order. */
void import_model_add_router(struct import_router **list, struct import_router *router);
void import_model_add_probe(struct import_probe **list, struct import_probe *probe);

#endif
