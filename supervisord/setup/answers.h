/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * setup_answers - what regha-setup was told or has found, as texts.
 *
 * Pure. Addresses are kept as address_format_host() writes them, so that equal ones are equal.
 */
#ifndef SUPERVISORD_SETUP_ANSWERS_H
#define SUPERVISORD_SETUP_ANSWERS_H

#include <stdbool.h>
#include <stddef.h>

#define SETUP_ANSWERS_NODES_MAX    32
#define SETUP_ANSWERS_SECRET_BYTES 129

struct setup_answers {
    size_t node_count;
    struct setup_answers_node {
        char name[32];
        char address[64];
    } nodes[SETUP_ANSWERS_NODES_MAX];
    char address[64]; /* what clients use */
    char vrid[4];
    char port[6];
    char endpoint[256]; /* of MinIO: "http://127.0.0.1:9000" */
    char region[32];
    char bucket[64];
    char access_key[SETUP_ANSWERS_SECRET_BYTES];
    char secret_key[SETUP_ANSWERS_SECRET_BYTES];
    char certificate[256], private_key[256]; /* the registry's, as paths; "": plain HTTP */
};

/* Take from `other` what is not answered yet. */
void setup_answers_complete(struct setup_answers *answers, const struct setup_answers *other);

/* Whether both come to the same regha.conf, and the same configuration of the registry. */
bool setup_answers_same_cluster(const struct setup_answers *a, const struct setup_answers *b);
bool setup_answers_same_store(const struct setup_answers *a, const struct setup_answers *b);

/*
 * The fault of a bucket's name, NULL if nothing is. Source: Amazon S3, "General purpose bucket
 * naming rules".
 */
const char *setup_answers_validate_bucket(const char *name);

/* The fault of a key of the storage, NULL if nothing is. */
const char *setup_answers_validate_key(const char *key);

/*
 * The hosts that MinIO's MINIO_VOLUMES name, up to `most` of them:
 * "http://10.0.0.{11...14}:9000/srv/d{1...4}" are four. Returns how many; 0 if it names none.
 */
size_t setup_answers_hosts(const char *volumes, char hosts[][64], size_t max_count);

#endif
