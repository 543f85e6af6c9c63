/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * answers - the values that regha-setup was given or has detected, as strings.
 *
 * Pure: no I/O, clock or global state. Addresses are normalized with address_format_host(), so they
 * can be compared as strings.
 */
#ifndef SUPERVISORD_SETUP_ANSWERS_H
#define SUPERVISORD_SETUP_ANSWERS_H

#include <stdbool.h>
#include <stddef.h>

#define SETUP_ANSWERS_NODES_MAX    32
#define SETUP_ANSWERS_S3_KEY_BYTES 129

struct setup_answers {
    size_t node_count;
    struct setup_answers_node {
        char name[32];
        char address[64];
    } nodes[SETUP_ANSWERS_NODES_MAX];
    char virtual_address[64]; /* The virtual IP address, which clients connect to. */
    char vrid[4];
    char port[6];
    char minio_url[256]; /* MinIO's URL, such as "http://127.0.0.1:9000". */
    char region[32];
    char bucket[64];
    char access_key[SETUP_ANSWERS_S3_KEY_BYTES];
    char secret_key[SETUP_ANSWERS_S3_KEY_BYTES];
    /* Paths of the registry's TLS files; "" for plain HTTP. */
    char certificate_path[256], private_key_path[256];
};

/* Copies each value that is still empty in `answers` from `defaults`. */
void setup_answers_fill_missing(struct setup_answers *answers,
                                const struct setup_answers *defaults);

/*
 * These two functions compare the values that go into one generated file: regha.conf or the
 * registry's config.yml.
 */
bool setup_answers_have_same_regha_config(const struct setup_answers *a,
                                          const struct setup_answers *b);
bool setup_answers_have_same_registry_config(const struct setup_answers *a,
                                             const struct setup_answers *b);

/*
 * Returns what is wrong with a bucket name, or NULL. Source: Amazon S3, "General purpose bucket
 * naming rules".
 */
const char *setup_answers_validate_bucket(const char *name);

/* Returns what is wrong with an access key or secret key, or NULL. */
const char *setup_answers_validate_s3_key(const char *key);

/*
 * Extracts up to `max_count` hosts from the value of MINIO_VOLUMES, expanding ranges. For example,
 * "http://10.0.0.{11...14}:9000/srv/d{1...4}" yields four hosts. Returns the number of hosts, which
 * may be 0.
 */
size_t setup_answers_expand_minio_hosts(const char *minio_volumes, char hosts[][64],
                                        size_t max_count);

#endif
