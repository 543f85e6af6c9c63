/* SPDX-License-Identifier: GPL-2.0-or-later */
/* proxy - supplies regha-proxy.service, the optional nginx on every node, with its files. */
#ifndef SUPERVISORD_ADMIN_TLS_PROXY_H
#define SUPERVISORD_ADMIN_TLS_PROXY_H

#include "supervisord/tools/admin/change/target.h"

#define ADMIN_PROXY_DIR             "/run/regha/proxy"
#define ADMIN_PROXY_INSTALLED_RULES ADMIN_PROXY_DIR "/rules.conf"

/* The installed shared configuration. It is initially all zero; free it even after an error. */
struct admin_proxy_config {
    struct admin_state *state;
    const struct admin_snapshot *files;
    struct registry_config_info info;
    const char *rules; /* "" if the cluster has none. */
    bool is_loaded;    /* Set by admin_proxy_install_files(), even if a write then fails. */
};

int admin_proxy_load_config(struct admin_proxy_config *config, struct err *err);
void admin_proxy_free_config(struct admin_proxy_config *config);

/* Returns the address at which this node reaches its own registry. */
const char *admin_proxy_get_registry_host(const struct registry_config_info *info);

/* Does the work of admin_proxy_run(), and loads `config` like admin_proxy_load_config(). */
int admin_proxy_install_files(const struct admin_call *call, struct admin_proxy_config *config,
                              struct err *err);

/* Returns the hash of the rules that this node's nginx runs with, or 0 if it fails the probe. */
uint32_t admin_proxy_query_rules(void);

/*
 * `regha-admin proxy` writes the files that etc/nginx/nginx.conf includes, from the installed shared
 * configuration. It prints the path of each file that has changed, so that nginx is reloaded only then.
 */
admin_call_handler admin_proxy_run;

/* Fails if a node's proxy is not running, because that node could no longer serve. */
int admin_proxy_check_nodes(const struct admin_target *target, struct err *err);

#endif
