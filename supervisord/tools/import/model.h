/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * model - the content of keepalived.conf in regha's terms, with the source line of each value.
 *
 * There is one import_source_file per node, and import_merge_node_configs() combines them into one
 * import_merged_config. Values are stored as they will be printed, including any quotes.
 */
#ifndef SUPERVISORD_IMPORT_MODEL_H
#define SUPERVISORD_IMPORT_MODEL_H

#include <stddef.h>
#include <stdint.h>

#include "base/net/address.h"
#include "supervisord/keepalived/diag.h"
#include "supervisord/keepalived/host.h"

#define IMPORT_LIST_ITEMS_MAX 1000

/* The virtual router settings that have a single value, in the order in which they are printed. */
enum import_router_setting {
    IMPORT_SETTING_INTERFACE,
    IMPORT_SETTING_VRRP_VERSION,
    IMPORT_SETTING_ADVERT_INTERVAL,
    IMPORT_SETTING_PREEMPT,
    IMPORT_SETTING_PREEMPT_DELAY,
    IMPORT_SETTING_LINK_UP_DELAY,
    IMPORT_SETTING_TRANSPORT,
    IMPORT_SETTING_VRRPV2_PASSWORD,
    IMPORT_SETTING_VIRTUAL_MAC,
    IMPORT_SETTING_SYNC_GROUP,
    IMPORT_SETTING_GARP_REPEAT,
    IMPORT_SETTING_GARP_REFRESH,
    IMPORT_SETTING_COUNT,
};

struct import_value {
    const char *text; /* NULL if not set. */
    struct keepalived_source_location loc;
};

struct import_list_item {
    const char *text;
    struct keepalived_source_location loc;
    struct import_list_item *next;
};

struct import_list {
    struct import_list_item *first, *last;
    size_t count;
};

/*
 * VRRP states that can have their own notify script. IMPORT_NOTIFY_STATE_ANY, for the generic
 * "notify", comes last.
 */
enum import_notify_state {
    IMPORT_NOTIFY_STATE_MASTER,
    IMPORT_NOTIFY_STATE_BACKUP,
    IMPORT_NOTIFY_STATE_FAULT,
    IMPORT_NOTIFY_STATE_STOP,
    IMPORT_NOTIFY_STATE_ANY,
    IMPORT_NOTIFY_STATE_COUNT,
};

struct import_router {
    const char *name;          /* Name sanitized for regha. */
    const char *original_name; /* Name as written in keepalived.conf. */
    struct keepalived_source_location loc;
    struct import_value vrid;
    struct import_value priority;
    struct import_value source_address; /* The node's own source address. */
    struct import_value values[IMPORT_SETTING_COUNT];
    struct import_list unicast_peers;
    struct import_list addresses;
    /* virtual_ipaddress_excluded: addresses not listed in adverts. */
    struct import_list excluded_addresses;
    int64_t advert_interval_us; /* Advert interval. */
    int64_t unicast_ttl;        /* TTL of unicast adverts; 0 if not set. */
    /* Names of the probes that must pass for this router, from its track_* blocks. */
    struct import_list required_probes;
    struct import_value notify_scripts[IMPORT_NOTIFY_STATE_COUNT];
    /* User that ran each notify script; NULL means keepalived's global script_user. */
    const char *script_user[IMPORT_NOTIFY_STATE_COUNT];
    uint8_t family;        /* Family of the first address; 0 if there is none yet. */
    const char *auth_type; /* The effective auth_type; NULL if not set. */
    bool has_ipv6;
    /* Whether the instance has a "state" line, and whether its value is MASTER. */
    bool has_initial_state, is_initial_state_master;
    bool is_address_owner;     /* The priority is 255. */
    int64_t original_priority; /* The priority in keepalived, before clamping. */
    /* The router's vrrp_sync_group has sync_group_tracking_weight set. */
    bool has_sync_group_tracking_weight;
    struct import_list weighted_scripts; /* Tracked scripts that have a weight. */
    /*
     * The value of the instance's strict_mode, and whether it is set. It overrides the global
     * vrrp_strict.
     */
    bool is_strict_mode, has_strict_mode_setting;
    /* Per-node priority overrides for this virtual router. */
    struct import_list node_priorities;
    struct import_router *merged_router; /* The corresponding router in the merged configuration. */
    struct import_router *next;
};

struct import_probe {
    const char *name;
    const char *original_name;
    struct keepalived_source_location loc;
    const char *program; /* Program that the probe runs; NULL if the input names none. */
    const char *tcp_url; /* "tcp://host:port" if the script only checks a connection. */
    const char *script;  /* The vrrp_script command if the probe executes it, otherwise NULL. */
    const char *user;    /* User that ran the script; NULL means the global script_user. */
    /* The probe was converted from a vrrp_script block, even if it no longer runs a script. */
    bool is_from_vrrp_script;
    struct import_list arguments;    /* Arguments of the program. */
    int64_t interval_us, timeout_us; /* `timeout_us` is 0 until it is set. */
    int64_t rise, fall;
    bool has_reverse_weight;
    int64_t weight;
    struct import_probe *next;
};

/* The parsed content of one node's keepalived.conf. */
struct import_source_file {
    const char *path;
    const char *node_name; /* Name of the node. */
    const char *address;   /* Address given on the command line, or NULL. */
    struct arena *arena;
    struct keepalived_diag_list *diags;
    const struct keepalived_host_ops *host;
    bool is_local;           /* This keepalived.conf belongs to the local machine. */
    bool is_strict_mode;     /* vrrp_strict is set. */
    const char *script_user; /* keepalived's global script_user; NULL if not set. */
    /* Location of enable_script_security; `file` is NULL if absent. */
    struct keepalived_source_location script_security_loc;
    struct import_router global_defaults; /* Defaults from global_defs; only `values` is used. */
    struct import_router *routers;
    struct import_probe *probes;

    /* What the block that is being translated fills in. */
    struct import_router *router;
    struct import_probe *probe;
    const char *group; /* The quoted name of a sync group. */
};

struct import_cluster_node {
    const char *name;
    struct import_value address;
    struct import_list addresses; /* Additional addresses in other networks. */
    struct import_value link_local_address;
    struct import_value priority;
    struct import_value interface;
    struct import_cluster_node *next;
};

struct import_merged_config {
    struct import_cluster_node *nodes;
    struct import_router *routers;
    struct import_probe *probes;
};

/* Formats a string in the arena. Returns NULL if out of memory. */
__attribute__((format(printf, 2, 3))) const char *
import_model_format_string(struct arena *arena, const char *format, ...);

/* Formats an integer. */
const char *import_model_format_number(struct arena *arena, int64_t number);

/* Quotes and escapes `text` for regha.conf. */
const char *import_model_quote_string(struct arena *arena, const char *text);

/* Formats a duration with its unit and quotes, such as "100ms". */
const char *import_model_format_duration(struct arena *arena, int64_t duration_us);

/* Converts `text` to a valid name: at most 31 letters, digits, '.', '_' and '-'. */
const char *import_model_sanitize_name(struct arena *arena, const char *text);

/*
 * Returns true if import_model_sanitize_name() would keep any character of `text`, which may be
 * NULL.
 */
bool import_model_is_usable_name(const char *text);

/* Sets `value`, unless `text` is NULL because of a missing token or a failed allocation. */
static inline void import_model_set_value(struct import_value *value, const char *text,
                                          struct keepalived_source_location loc)
{
    if (text != NULL)
        *value = (struct import_value){text, loc};
}

/* Appends `text`. Returns false if it is a duplicate or the list is full. */
bool import_model_list_append(struct arena *arena, struct import_list *list, const char *text,
                              struct keepalived_source_location loc);
/* Appends `text` even if the list already has it. Returns false if memory runs out. */
bool import_model_list_push(struct arena *arena, struct import_list *list, const char *text,
                            struct keepalived_source_location loc);
bool import_model_list_contains(const struct import_list *list, const char *text);

/*
 * Append a virtual router or probe to the end of its list, which preserves the order of
 * keepalived.conf.
 */
void import_model_add_router(struct import_router **list, struct import_router *router);
void import_model_add_probe(struct import_probe **list, struct import_probe *probe);

/* Returns the virtual router of the vrrp_instance with this name, or NULL. */
struct import_router *import_model_find_router(const struct import_source_file *source,
                                               const char *original_name);

#endif
