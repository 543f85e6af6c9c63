/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * source - the old registry of an adoption: its storage, how clients reach it, and what stops it.
 *
 * It is a running process of this machine, or else a config.yml or a directory. Nothing here changes it.
 */
#ifndef SUPERVISORD_SETUP_ADOPT_SOURCE_SOURCE_H
#define SUPERVISORD_SETUP_ADOPT_SOURCE_SOURCE_H

#include "base/digest.h"
#include "supervisord/tools/backup/location.h"
#include "supervisord/tools/setup/adopt/source/config.h"
#include "supervisord/tools/setup/adopt/source/losses.h"
#include "supervisord/tools/setup/adopt/source/processes.h"
#include "supervisord/tools/setup/adopt/source/stop.h"

/* What a later run needs to find the images again, also after the registry has stopped. */
struct setup_source_storage {
    const char *directory; /* On this machine; "" for a bucket, which the other members describe. */
    struct registry_config_source config;
};

/* To initialize it, zero it. */
struct setup_source {
    struct arena *arena;
    const char *name;        /* Selects this source again. */
    const char *description; /* Such as "the podman container registry". */
    struct setup_processes *processes;
    const struct setup_process *process; /* NULL if the registry does not run on this machine. */
    struct setup_source_config config;   /* Zero for a directory. */
    struct setup_source_storage storage;
    struct setup_stop stop, proxy_stop;
    struct setup_losses losses; /* If the proxy is replaced. */
    char neighbors[1024];       /* The containers in the registry's networks, as in "ui, proxy". */
    size_t other_container_count; /* For setup_source_is_running(). */

    /* Where the registry itself listens on this machine. The host is "" for all addresses. */
    const char *own_host;
    uint16_t own_port;

    /* How clients reach it. The paths are on this machine. 0 and NULL mean unknown or none. */
    uint16_t port;
    const char *client_host; /* The only address at which they reach it, or "". */
    const char *public_name, *certificate_path, *key_path, *users_path;
    const char *const *site_names; /* See `names` in nginx.h. NULL without nginx. */
    const char *proxy_file;        /* The site of this machine's nginx, or NULL. */
    bool has_unknown_proxy;        /* Other machines cannot reach the registry itself. */
    bool may_have_login_in_proxy;  /* nginx was refused, and its configuration mentions a login. */
    bool has_users_in_proxy;       /* nginx has checked the logins. */
};

/* `name` is the operator's argument, or NULL for this machine's only registry. */
int setup_source_find(const char *name, struct setup_source *source, struct err *err);
void setup_source_fini(struct setup_source *source);

/* Makes the proxy the client: forgets its settings, its stop and its losses. */
int setup_source_keep_proxy(struct setup_source *source, struct err *err);

/* Whether only programs on the registry's machine can connect to it. */
bool setup_source_is_private(const struct setup_source *source);

/* Returns this machine's path of a file that the registry reads, or NULL if out of memory. */
const char *setup_source_locate_file(const struct setup_source *source, const char *path);

int setup_source_locate_storage(const struct setup_source_storage *storage,
                                struct backup_location *ret_location, struct err *err);

/*
 * Returns 1 if the registry with this name runs on this machine, 0 if not, or a negative errno. Fails if more
 * than `other_count` other registries run in containers, because one may be that registry with another name.
 */
int setup_source_is_running(const char *name, size_t other_count, struct err *err);

/* Whether the operator's argument `name` selects the source that is called `own_name`. */
bool setup_source_has_name(const char *own_name, const char *name);

/* Computes a digest of the port, and of whether clients use TLS and which login. */
void setup_source_digest_access(const struct setup_source *source,
                                char ret_digest[DIGEST_TEXT_BYTES]);

#endif
