/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * http - regha-setup's blocking HTTP requests to the storage and to the new registry. The endpoint and
 * credentials come from struct setup_answers.
 *
 * Unless noted otherwise, the functions return 0, or a negative errno with the cause in `err`.
 * Messages never contain a secret.
 */
#ifndef SUPERVISORD_SETUP_SYSTEM_HTTP_H
#define SUPERVISORD_SETUP_SYSTEM_HTTP_H

#include "base/err.h"
#include "base/net/address.h"
#include "supervisord/distribution/registry_yaml.h"
#include "supervisord/tools/setup/model/answers.h"

/*
 * Changes the storage's URL to https if the storage requires TLS, and verifies its certificate.
 *
 * All nodes share one config.yml, so only a loopback URL lets each node use its own storage server.
 * Few certificates name that address. If only the name is wrong, this function therefore sets
 * `skips_storage_verification`; the connection never leaves the machine.
 */
int setup_http_negotiate_tls(struct setup_answers *answers, struct err *err);

struct setup_http_response {
    long status;
    int64_t retry_after_s;
    char server[64]; /* The Server header, or "". */
    char body[4096]; /* The start of the body. */
    /* Path from the Location header, plus the digest that completes the upload; "" if there is none. */
    char upload_path[1024];
};

/* Sends a GET without credentials. `path` has no leading slash. */
int setup_http_get_unsigned(const struct setup_answers *answers, const char *path,
                            struct setup_http_response *ret_response, struct err *err);

/* Sends a signed request that needs no credentials, because an S3 API is expected to deny it. */
int setup_http_list_with_unknown_key(const struct setup_answers *answers,
                                     struct setup_http_response *ret_response, struct err *err);

/*
 * Tests the credentials by listing the bucket. Returns 1 if the bucket exists, 0 if not.
 * -EACCES means that the storage has denied the request.
 */
int setup_http_check_bucket_access(const struct setup_answers *answers, struct err *err);

int setup_http_create_bucket(const struct setup_answers *answers, struct err *err);

/* Writes a small object and deletes it again. */
int setup_http_check_bucket_writable(const struct setup_answers *answers, struct err *err);

#define SETUP_HTTP_URL_BYTES (ADDRESS_TEXT_BYTES + REGISTRY_LISTEN_ADDRESS_BYTES + 32)

/* Formats the URL of the registry at an address. */
const char *setup_http_format_url(const struct registry_config_info *registry, const char *host,
                                  char url[SETUP_HTTP_URL_BYTES]);

/*
 * Returns true if the registry at `url` sends any HTTP response. Its certificate is not verified.
 */
bool setup_http_is_registry_responding(const char *url);

/*
 * Pushes an empty image for regha's probe to read; without it the registry logs an error for every
 * probe. Returns true if the image now exists.
 * `url` must be a loopback URL. `token` is NULL without roles, and `user_password` without Basic authentication.
 */
bool setup_http_push_probe_image(const char *url, const char *token, const char *user_password);

/* Whether the storage key of a blob belongs to that image. */
bool setup_http_is_probe_blob(const char *key);

#endif
