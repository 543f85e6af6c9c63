/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * answers - the values that regha-setup was given or has detected, as strings.
 *
 * Pure: no I/O, clock or global state. Addresses are normalized with address_format_host(), so they
 * can be compared as strings.
 */
#ifndef SUPERVISORD_SETUP_MODEL_ANSWERS_H
#define SUPERVISORD_SETUP_MODEL_ANSWERS_H

#include <stddef.h>

#include "supervisord/settings/model/store.h"

#define SETUP_ANSWERS_NODES_MAX       32
#define SETUP_ANSWERS_S3_KEY_BYTES    512
#define SETUP_ANSWERS_DIRECTORY_BYTES 200

struct setup_answers {
    size_t node_count;
    struct setup_answers_node {
        char name[32];
        char address[64];
        char host[256]; /* The host name from which `address` is resolved, or "". */
    } nodes[SETUP_ANSWERS_NODES_MAX];
    char virtual_address[64]; /* The virtual IP address, which clients connect to. */
    char gateway[64];         /* For policy.gateway in a new regha.conf; may be "". */
    char vrid[4];
    char port[6];
    char minio_url[256]; /* MinIO's URL, such as "http://127.0.0.1:9000". */
    char region[64];
    char bucket[64];
    char access_key[SETUP_ANSWERS_S3_KEY_BYTES];
    char secret_key[SETUP_ANSWERS_S3_KEY_BYTES];
    /* Where setup can read the CA that the storage's certificate must have; "" for the system's. */
    char storage_ca_path[1024];
    bool skips_storage_verification; /* storage.s3.skipverify */
    /* The directory of the filesystem driver. setup_answers_fill_missing() does not copy it. */
    char directory[SETUP_ANSWERS_DIRECTORY_BYTES];
    struct settings_store store; /* What setup recognized at `minio_url`. */
};

#define SETUP_ANSWERS_S3_OPTION_COUNT 5

/* The options of the s3 driver that setup manages. */
extern const struct setup_s3_option {
    const char *name;
    size_t offset; /* Of the string in struct setup_answers. */
} setup_answers_s3_options[SETUP_ANSWERS_S3_OPTION_COUNT];

const char *setup_answers_get_s3_value(const struct setup_answers *answers,
                                       const struct setup_s3_option *option);
const struct setup_s3_option *setup_answers_find_s3_difference(const struct setup_answers *a,
                                                               const struct setup_answers *b);

/* Copies each value that is still empty in `answers` from `defaults`. */
void setup_answers_fill_missing(struct setup_answers *answers,
                                const struct setup_answers *defaults);

bool setup_answers_have_same_nodes(const struct setup_answers *a, const struct setup_answers *b);

/* Returns the node with this name, or NULL. */
const struct setup_answers_node *setup_answers_find_node(const struct setup_answers *answers,
                                                         const char *name);

/* Returns the node with this address, or NULL. */
const struct setup_answers_node *setup_answers_find_address(const struct setup_answers *answers,
                                                            const char *address);

/* Returns true if any setting of an S3 storage is given. */
bool setup_answers_has_s3_setting(const struct setup_answers *answers);

/* Empties the directory and the settings of S3. */
void setup_answers_clear_storage(struct setup_answers *answers);

void setup_answers_remove_trailing_slashes(char *text);
/* Removes slashes from the end of the storage's URL and of its directory. */
void setup_answers_normalize_url(struct setup_answers *answers);

/*
 * Returns what is wrong with a bucket name, or NULL. Source: Amazon S3, "General purpose bucket
 * naming rules".
 */
const char *setup_answers_validate_bucket(const char *name);

/* These return what is wrong with the value, or NULL. */
const char *setup_answers_validate_region(const char *region);
const char *setup_answers_validate_access_key(const char *key);
const char *setup_answers_validate_secret_key(const char *key);

#endif
