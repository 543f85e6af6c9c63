/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * registry_yaml - extracts the listen address, the storage, and the referenced endpoints and files
 * from a registry's config.yml.
 *
 * Parses the YAML as docker-registry 2.8 and Distribution 3 do, and rejects what both versions
 * reject. The input is untrusted, so the parser limits its size. The environment variables are
 * applied first, and then the registry's own rules are checked.
 *
 * struct registry_config_info contains no secrets, but struct registry_storage does.
 */
#ifndef SUPERVISORD_DISTRIBUTION_REGISTRY_YAML_H
#define SUPERVISORD_DISTRIBUTION_REGISTRY_YAML_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/net/issuer_names.h"
#include "registry-launcher/params.h"
#include "supervisord/distribution/registry_endpoint.h"
#include "supervisord/distribution/registry_storage.h"
#include "supervisord/distribution/registry_upstream.h"

/* In storage.maintenance.readonly while a move refuses pushes. The registry ignores the key. */
#define REGISTRY_YAML_MOVE_KEY "reghamove"
/* In the same section until `reghactl adopt` has finished; see struct registry_adoption. */
#define REGISTRY_YAML_ADOPTION_NODE_KEY  "reghaadopt"
#define REGISTRY_YAML_ADOPTION_PORT_KEY  "reghaport"
#define REGISTRY_YAML_ADOPTION_PROXY_KEY "reghaproxy"
/* In http.headers after an adoption that has kept a proxy. Its value is the clients' URL. */
#define REGISTRY_YAML_PROXY_HEADER "X-Regha-Proxy"

#define REGISTRY_YAML_BYTES_MAX     ((size_t)1024 * 1024)
#define REGISTRY_YAML_ENDPOINTS_MAX 16

/* Follows the path of a config.yml for which `has_ignored_login` is set. */
#define REGISTRY_YAML_IGNORED_LOGIN_TEXT                                                           \
    "has login settings that have no effect: correct their spelling and indentation, or delete them"

/* All zero unless an adoption is unfinished. */
struct registry_adoption {
    char node[32];        /* The name of the node that runs the command. */
    uint16_t port;        /* The port that the cluster gets at the cutover. */
    bool uses_node_proxy; /* That port is then the node proxy's. */
};

/* Whether config.yml and the environment make a registry with TLS redirect downloads to plain HTTP. */
enum registry_plain_redirect {
    REGISTRY_PLAIN_REDIRECT_NONE,
    REGISTRY_PLAIN_REDIRECT_BY_DEFAULT, /* regha then starts the registry without redirects. */
    REGISTRY_PLAIN_REDIRECT_REQUESTED,
};

struct registry_config_info {
    /* http.addr with a numeric port, such as ":5000" or "127.0.0.1:5000". */
    char listen_address[REGISTRY_LISTEN_ADDRESS_BYTES];
    /* Host part of `listen_address`; "" means all addresses. */
    char host[REGISTRY_LISTEN_ADDRESS_BYTES];
    uint16_t port;
    /* http.debug.addr in the same form as `listen_address`, or "". */
    char debug_address[REGISTRY_LISTEN_ADDRESS_BYTES];
    uint16_t debug_port;
    /* http.prefix without a trailing slash, such as "/registry". */
    char url_prefix[REGISTRY_LISTEN_ADDRESS_BYTES];
    char external_url[REGISTRY_PATH_BYTES];   /* http.host; "" if unset or if it has a user. */
    char kept_proxy_url[REGISTRY_PATH_BYTES]; /* From REGISTRY_YAML_PROXY_HEADER, or "". */
    bool uses_tls;
    /* http.tls.letsencrypt is set, so clients must send a TLS server name (SNI). */
    bool uses_letsencrypt;
    /* A TLS server name that the registry accepts; "" if none is configured. */
    char tls_server_name[128];
    /* http.tls.clientcas is set, so a probe without a client certificate is rejected. */
    bool requires_client_certificate;
    bool is_open; /* Clients need neither a login nor a client certificate. */
    /* The registry is open, but the file has login settings in a place where they have no effect. */
    bool has_ignored_login;
    bool has_http2_setting;    /* http.http2.disabled is set, to either value. */
    bool has_http_secret;      /* http.secret is set. */
    bool readonly;             /* storage.maintenance.readonly.enabled is true. */
    bool is_readonly_for_move; /* That section also has REGISTRY_YAML_MOVE_KEY. */
    struct registry_adoption adoption;
    struct registry_upstream upstream;
    bool is_pull_through_cache; /* proxy.remoteurl is set: the registry is a pull-through cache. */
    int64_t drain_timeout_ns;   /* http.draintimeout; 0 if not set. */
    char auth_backend[16];      /* Authentication backend: "", "htpasswd", "token" or "silly". */
    char storage_driver[16];    /* Storage driver, such as "s3" or "filesystem". */
    char s3_url[REGISTRY_PATH_BYTES]; /* s3.regionendpoint as a URL; "" for AWS itself. */
    bool s3_tls_verify;               /* The inverse of s3.skipverify. */
    /* The registry reaches the S3 endpoint through HTTP_PROXY or HTTPS_PROXY. */
    bool s3_uses_http_proxy;
    char bucket[64];
    bool has_copy_threshold; /* s3.multipartcopythresholdsize is set, to the next value. */
    int64_t copy_threshold_bytes;
    int64_t copy_part_bytes; /* s3.multipartcopychunksize, or 0. */
    /* The storage endpoint, if clients are redirected there to download images. */
    struct registry_endpoint download_redirect_target;
    bool may_redirect; /* Downloads can go to the storage, or to the host of a middleware. */
    enum registry_plain_redirect plain_redirect;
    bool has_notifications;
    bool has_explicit_redirect_setting; /* storage.redirect is set explicitly. */
    /*
     * storage.s3.redirectendpoint is set. Distribution 3 redirects clients to that endpoint; 2.8
     * ignores it.
     */
    bool has_redirect_endpoint;
    bool redis_uses_tls;
    bool token_server_uses_tls;
    uint8_t endpoint_count;
    struct registry_endpoint endpoints[REGISTRY_YAML_ENDPOINTS_MAX];
    char region[S3_NAME_BYTES];
    /* Object key prefix in the S3 bucket, or root directory of the filesystem driver. */
    char root_directory[S3_PATH_BYTES];
    /* CA file that the registry trusts for S3; empty for the system's CAs. */
    char ca_file[S3_PATH_BYTES];
    /* regha has the credentials and settings needed to access the storage. */
    bool is_storage_accessible;
    bool has_inmemory_cache; /* The registry caches blob descriptors in memory. */
    bool has_redis_cache;
    bool purges_uploads; /* storage.maintenance.uploadpurging is enabled, and no dry run. */
    int64_t upload_max_age_ns;
    uint16_t referenced_files_bytes;
    /* Paths that the configuration refers to: htpasswd, certificates, token keys. */
    char referenced_files[REGISTRY_STRING_LIST_BYTES];
    char certificate_path[REGISTRY_PATH_BYTES]; /* Path in http.tls.certificate. */
    char key_path[REGISTRY_PATH_BYTES];         /* Path in http.tls.key. */
    char login_name[REGISTRY_PATH_BYTES];    /* auth.token.service, or another backend's realm. */
    char htpasswd_path[REGISTRY_PATH_BYTES]; /* auth.htpasswd.path or auth.token.htpasswd. */
    bool has_roles; /* The token server is regha-issuer. Only then are the next six members set. */
    uint16_t issuer_port;
    bool is_behind_proxy; /* auth.token.port is set, so the realm names a reverse proxy. */
    bool has_node_proxy;  /* auth.token.nodeproxy: that proxy is regha-proxy.service. */
    char token_realm[REGISTRY_PATH_BYTES];
    char signing_key_path[REGISTRY_PATH_BYTES];          /* auth.token.signingkey. */
    char signing_certificates_path[REGISTRY_PATH_BYTES]; /* auth.token.rootcertbundle. */
    char cors_headers[ISSUER_CORS_HEADERS_BYTES];        /* Only with roles; see registry_cors.h. */
    uint16_t warnings_bytes;
    /* Warnings about settings that are valid but unwise. */
    char warnings[REGISTRY_STRING_LIST_BYTES];
    /*
     * Mask of the registry versions (REGISTRY_2, REGISTRY_3) that fail to start with this
     * configuration. Rejection by both is normally a parse error; it is recorded here only for an
     * unknown plugin, which a custom build may include.
     */
    uint8_t rejecting_version_mask;
    /* Why the registry versions in `rejecting_version_mask` fail to start. */
    char reject_reason[192];
    struct registry_unsupported_settings unsupported; /* Empty if the version is unknown. */
};

/*
 * The inputs from which a registry computes its settings: config.yml, the environment and its
 * version.
 */
struct registry_config_source {
    const char *yaml; /* Content of config.yml; need not be NUL-terminated. */
    size_t yaml_bytes;
    const char *const *environment; /* NULL-terminated list of NAME=value; may be NULL. */
    int major_version; /* Major version of the registry binary, 2 or 3; 0 if unknown. */
};

/*
 * Parses a registry's config.yml and applies its environment variables. `ret_info` and
 * `ret_storage` may each be NULL. Returns 0, -ENOMEM, or -EINVAL with a message that names the line
 * or variable.
 *
 * With `ret_info`, the configuration must also meet regha's own requirements, and one registry
 * version must accept it. Without `ret_info`, the version in `source->major_version` must accept
 * it.
 */
int registry_yaml_parse_with_environment(const struct registry_config_source *source,
                                         struct registry_config_info *ret_info,
                                         struct registry_storage *ret_storage, struct err *err);

/*
 * Like registry_yaml_parse_with_environment(), but for config.yml alone, without environment
 * variables.
 */
int registry_yaml_parse(const char *bytes, size_t length_bytes,
                        struct registry_config_info *ret_info, struct err *err);

#endif
