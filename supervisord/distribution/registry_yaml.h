/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * registry_yaml - what a registry's own configuration says: where it listens, where it stores, and
 * which places and files it names.
 *
 * Reads the YAML of docker-registry 2.8 and Distribution 3 as they do, and refuses what both refuse.
 * Foreign bytes: distribution/yaml_tree has the bounds, registry_validator and distribution/registry_section the registry's own
 * rules. distribution/registry_overlay applies the environment first. The facts contain no secret; the storage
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
    /* http.addr with a numeric port, such as ":5000" or "127.0.0.1:5000". */
    char addr[REGISTRY_LISTEN_BYTES];
    char host[REGISTRY_LISTEN_BYTES]; /* Host part of `addr`; "" means all addresses. */
    uint16_t port;
    char debug[REGISTRY_LISTEN_BYTES]; /* http.debug.addr in the same form as `addr`, or "". */
    uint16_t debug_port;
    /* http.prefix without a trailing slash, such as "/registry". */
    char prefix[REGISTRY_LISTEN_BYTES];
    bool tls;
    /* http.tls.letsencrypt is set, so clients must send a TLS server name (SNI). */
    bool letsencrypt;
    /* A TLS server name that the registry accepts; "" if none is configured. */
    char server_name[128];
    /* http.tls.clientcas is set, so a probe without a client certificate is rejected. */
    bool client_certificates;
    bool has_secret;  /* http.secret is set. */
    bool readonly;    /* storage.maintenance.readonly.enabled is true. */
    bool is_proxy;    /* proxy.remoteurl is set: the registry is a pull-through cache. */
    int64_t drain_ns; /* http.draintimeout; 0 if not set. */
    char auth[16];    /* Authentication backend: "", "htpasswd", "token" or "silly". */
    char storage[16]; /* Storage driver, such as "s3" or "filesystem". */
    char s3_url[REGISTRY_PATH_BYTES]; /* s3.regionendpoint as a URL; "" for AWS itself. */
    bool s3_tls_verify;               /* The inverse of s3.skipverify. */
    bool endpoint_has_proxy;          /* the registry reaches the endpoint through HTTP(S)_PROXY */
    char bucket[64];
    struct registry_endpoint
        redirect; /* The storage endpoint, if clients are redirected there to download images. */
    bool redirect_is_explicit; /* storage.redirect is set explicitly. */
    /* Redirectendpoint is set. Distribution 3 redirects clients there instead; 2.8 ignores it. */
    bool has_redirect_endpoint;
    bool redis_tls;
    uint8_t endpoint_count;
    struct registry_endpoint endpoints[REGISTRY_YAML_ENDPOINTS_MAX];
    char region[S3_NAME_BYTES];
    char root[S3_PATH_BYTES];    /* the key prefix in the bucket, or the directory */
    char ca_file[S3_PATH_BYTES]; /* that the registry trusts for S3; empty: the system's */
    bool is_accessible;          /* regha has what it needs to access the storage */
    bool has_inmemory_cache;     /* of blob descriptors */
    uint16_t files_bytes;
    /* Paths that the configuration refers to: htpasswd, certificates, token keys. */
    char files[REGISTRY_LIST_BYTES];
    char certificate[REGISTRY_PATH_BYTES]; /* Path in http.tls.certificate. */
    uint16_t warnings_bytes;
    char warnings[REGISTRY_LIST_BYTES]; /* Warnings about settings that are valid but unwise. */
    /*
     * Bit mask of the versions (see distribution/registry_key.h) that do not start with this
     * configuration. Both are set only for an unknown plugin, which a custom build may have.
     */
    uint8_t rejected_by;
    char reject_reason[192]; /* The reason for `rejected_by`. */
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
