/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * api - blocking calls of the admin API (version 2) of this node's Garage, on loopback.
 *
 * The functions return 0, or a negative errno with the cause in `err`: -ECONNREFUSED if the server
 * does not answer, and -ENOENT for status 404.
 */
#ifndef SUPERVISORD_ADMIN_GARAGE_API_H
#define SUPERVISORD_ADMIN_GARAGE_API_H

#include "supervisord/tools/admin/garage/layout.h"

#define ADMIN_API_SECRET_BYTES 65
#define ADMIN_API_CALL_BYTES   512

struct json_object;

struct admin_api {
    char token[ADMIN_API_SECRET_BYTES];
};

void admin_api_free_answer(struct json_object **answer); /* For CLEANUP(). */

/* `call` may have a query. Without a `body` the request is a GET. `ret_answer` may be NULL. */
int admin_api_call(const struct admin_api *api, const char *call, const char *body,
                   struct json_object **ret_answer, struct err *err);

/* Whether the server at `host` accepts a TCP connection to `port` within two seconds. */
bool admin_api_is_port_open(const char *host, uint16_t port);

struct admin_api_server_call {
    const char *call, *id, *body;
};

/* Calls the server `request.id` through this one, and returns its part of the answer. */
int admin_api_call_server(const struct admin_api *api, struct admin_api_server_call request,
                          struct json_object **ret_answer, struct err *err);

/* `bucket` may be NULL if `stored_bytes` is not needed. */
int admin_api_get_status(const struct admin_api *api, const char *bucket,
                         struct admin_layout_status *ret_status, struct err *err);

struct admin_api_counts {
    uint32_t block_count;
    uint32_t corrupt_block_count; /* Since the server started. */
    uint32_t object_count;
    bool is_patched; /* The server is MANAGED_STORE_SAFE_VERSION or later. */
};

/* The counts are 0 if Garage was built without metrics. */
int admin_api_get_counts(const struct admin_api *api, struct admin_api_counts *ret_counts,
                         struct err *err);

/* Replaces all roles, and whatever is staged, with those of `record`. */
int admin_api_apply_layout(const struct admin_api *api, const struct admin_layout_record *record,
                           const struct admin_layout_status *status, struct err *err);

struct admin_api_bucket {
    const char *name, *access_key, *secret_key;
};

/* Creates whatever is missing of the key, the bucket and the permission. */
int admin_api_create_bucket(const struct admin_api *api, const struct admin_api_bucket *bucket,
                            struct err *err);

/* Returns 0 if the bucket exists. */
int admin_api_find_bucket(const struct admin_api *api, const char *name, struct err *err);

/* Deletes the keys that admin_api_create_bucket() has created for the bucket. */
int admin_api_delete_keys(const struct admin_api *api, const char *bucket, struct err *err);

/* Aborts the writes that began more than `age_s` ago. See settings/model/upload_cleanup.h for the risk. */
int admin_api_abort_uploads(const struct admin_api *api, const char *bucket, uint32_t age_s,
                            struct err *err);

/* Fails unless the bucket is empty. */
int admin_api_delete_bucket(const struct admin_api *api, const char *name, struct err *err);

#endif
