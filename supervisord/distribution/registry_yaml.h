/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * registry_yaml - what a registry's own configuration says: where it listens, where it stores, and
 * which places and files it names.
 *
 * Reads the YAML of docker-registry 2.8 and Distribution 3 as they do, and refuses what both refuse.
 * Foreign bytes: yaml_tree has the bounds, registry_reading and registry_section the registry's own
 * rules. registry_overlay applies the environment first. The facts contain no secret; the storage
 * model does.
 */
#ifndef SUPERVISORD_DISTRIBUTION_REGISTRY_YAML_H
#define SUPERVISORD_DISTRIBUTION_REGISTRY_YAML_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "registry-launcher/params.h"
#include "supervisord/distribution/registry_endpoint.h"
#include "supervisord/distribution/registry_storage.h"

#define REGISTRY_YAML_BYTES_MAX     ((size_t)1024 * 1024)
#define REGISTRY_YAML_ENDPOINTS_MAX 16

struct registry_facts {
    char addr[REGISTRY_LISTEN_BYTES]; /* http.addr, its port a number: ":5000", "127.0.0.1:5000" */
    char host[REGISTRY_LISTEN_BYTES]; /* its host part, "" for all */
    uint16_t port;
    char debug[REGISTRY_LISTEN_BYTES]; /* http.debug.addr in the same way; "": none */
    uint16_t debug_port;
    char prefix[REGISTRY_LISTEN_BYTES]; /* http.prefix without its last slash: "/registry" */
    bool tls;
    bool letsencrypt;      /* http.tls.letsencrypt: it answers only a client that asks for a name */
    char server_name[128]; /* one to ask it for; "": it says none */
    bool client_certificates;         /* http.tls.clientcas: a probe without one is refused */
    bool has_secret;                  /* http.secret */
    bool readonly;                    /* storage.maintenance.readonly.enabled */
    bool is_proxy;                    /* proxy.remoteurl: a pull-through cache */
    int64_t drain_ns;                 /* http.draintimeout; 0: none */
    char auth[16];                    /* "", "htpasswd", "token", "silly" */
    char storage[16];                 /* "s3", "filesystem", ... */
    char s3_url[REGISTRY_PATH_BYTES]; /* s3.regionendpoint as a URL; "" for AWS itself */
    bool s3_tls_verify;               /* not s3.skipverify */
    bool endpoint_has_proxy;          /* the registry reaches the endpoint through HTTP(S)_PROXY */
    char bucket[64];
    struct registry_endpoint
        redirect;               /* the storage's endpoint if clients are sent there for images */
    bool redirect_is_explicit;  /* somebody has decided so */
    bool has_redirect_endpoint; /* Distribution 3 sends them there instead, 2.8 does not know it */
    bool redis_tls;
    uint8_t endpoint_count;
    struct registry_endpoint endpoints[REGISTRY_YAML_ENDPOINTS_MAX];
    char region[S3_NAME_BYTES];
    char root[S3_PATH_BYTES];    /* the key prefix in the bucket, or the directory */
    char ca_file[S3_PATH_BYTES]; /* that the registry trusts for S3; empty: the system's */
    bool is_accessible;          /* regha has what it needs to access the storage */
    bool has_inmemory_cache;     /* of blob descriptors */
    uint16_t files_bytes;
    char files[REGISTRY_LIST_BYTES]; /* paths it refers to: htpasswd, certificates, token keys */
    char certificate[REGISTRY_PATH_BYTES]; /* http.tls.certificate */
    uint16_t warnings_bytes;
    char warnings[REGISTRY_LIST_BYTES]; /* sentences about what is allowed, but unwise */
    uint8_t
        rejected_by; /* a set of versions (registry_key.h) that do not start with it: one of them,
                           or both if somebody's own build may know more than they */
    char reject_reason[192]; /* and why */
};

/* Everything that determines a registry's settings. */
struct registry_source {
    const char *yaml; /* need not end with NUL */
    size_t yaml_bytes;
    const char *const *environment; /* NAME=value, NULL-terminated; NULL: empty */
    int release;                    /* from registry_release_of(); 0: unknown */
};

/*
 * Either result may be NULL. Without `ret_facts` the keys that only regha requires are not checked,
 * and an error in `release` alone is an error, too. Returns 0, -ENOMEM, or -EINVAL and a message that
 * names the line or the variable.
 */
int registry_yaml_resolve(const struct registry_source *source, struct registry_facts *ret_facts,
                          struct registry_storage *ret_storage, struct err *err);

/* The facts of a file without environment. */
int registry_yaml_read(const char *bytes, size_t length_bytes, struct registry_facts *ret_facts,
                       struct err *err);

#endif
