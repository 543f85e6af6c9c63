/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * record - what a repeated `reghactl adopt` needs to know, in a JSON file on the adopting node.
 *
 * Only root can read the file, because it has the S3 keys of the old storage until the adoption ends.
 */
#ifndef SUPERVISORD_SETUP_ADOPT_RECORD_H
#define SUPERVISORD_SETUP_ADOPT_RECORD_H

#include "base/digest.h"
#include "base/net/allowed_networks.h"
#include "base/net/url.h"
#include "supervisord/tools/admin/config/snapshot.h"
#include "supervisord/tools/setup/adopt/compose/plan.h"
#include "supervisord/tools/setup/adopt/source/source.h"
#include "supervisord/tools/store/key.h"

#define SETUP_ADOPT_RECORD_PATH ADMIN_LOCAL_DIR "/adoption.json"

/* The file stores these numbers. */
enum setup_adopt_phase {
    SETUP_ADOPT_PHASE_IMPORTING, /* The old registry serves. */
    SETUP_ADOPT_PHASE_STOPPING,  /* It may be stopped, and a failure starts it again. */
    SETUP_ADOPT_PHASE_SERVING,   /* The cluster may have its port, but still refuses pushes. */
    SETUP_ADOPT_PHASE_OPENING,   /* The cluster may accept pushes, so no import may follow. */
    SETUP_ADOPT_PHASE_FINISHED,
    SETUP_ADOPT_PHASE_COUNT,
};

/* A proxy that stays in front of the cluster. */
struct setup_adopt_kept_proxy {
    char url[256]; /* That clients use, without a final slash; "" if no proxy stays. */
    char code[17]; /* The cluster sends it in a header until the cutover; see reply.h. */
    bool is_local, has_login, has_tls_backend;
};

/* To initialize it, zero it. */
struct setup_adopt_record {
    enum setup_adopt_phase phase;
    char source_name[PATH_MAX], description[ERR_TEXT_BYTES];
    bool is_process; /* The source has run on this machine. */
    size_t other_container_count;
    char access_digest
        [DIGEST_TEXT_BYTES];          /* Changes with the source's port, TLS or kind of login. */
    char public_name[URL_HOST_BYTES]; /* "" if clients use no name. */
    bool stays_readonly;              /* As the old registry was. */
    char users_path[PATH_MAX], users_digest[DIGEST_TEXT_BYTES];
    struct setup_stop stop;
    uint64_t tag_count;                 /* Of the last import. */
    char sample_image[STORE_KEY_BYTES]; /* One of those tags, or "". */

    /* Release 0.4.0 lacks these, so their use raises the version of the file. */
    struct setup_adopt_kept_proxy proxy;
    struct setup_compose_plan compose;
    struct allowed_networks networks;             /* From the cutover on. */
    char allow_from[ALLOWED_NETWORKS_TEXT_BYTES]; /* The operator's part of `networks`. */
    bool has_staged_networks;                     /* From then on, only regha.conf counts. */
    bool has_private_port;       /* Until the cutover, only the nodes and `networks` connect. */
    struct url_authority target; /* The VIP and the final port. */

    /* Private. */
    struct json_object *storage;
    struct json_object *dropped_rules; /* Its keys are the rules that the operator has given up. */
    struct json_object
        *skipped_images; /* Its keys are the images that the operator has given up. */
};

/* Returns -ENOENT if there is no record. Call setup_adopt_record_fini() even after a failure. */
int setup_adopt_record_load(struct setup_adopt_record *record, struct err *err);
int setup_adopt_record_save(const struct setup_adopt_record *record, struct err *err);
void setup_adopt_record_fini(struct setup_adopt_record *record);
void setup_adopt_record_remove(void);

/* Saves the record with another phase. */
int setup_adopt_record_enter(struct setup_adopt_record *record, enum setup_adopt_phase phase,
                             struct err *err);

/* Copies the source's name and storage. */
int setup_adopt_record_set_source(struct setup_adopt_record *record,
                                  const struct setup_source *source, struct err *err);
int setup_adopt_record_locate_storage(const struct setup_adopt_record *record,
                                      struct backup_location *ret_location, struct err *err);

void setup_adopt_record_set_target(struct setup_adopt_record *record, const char *vip,
                                   uint16_t port);

/* Returns like setup_source_is_running(), and 0 for a registry on another machine. */
int setup_adopt_record_is_source_running(const struct setup_adopt_record *record, struct err *err);

bool setup_adopt_record_is_skipped(const struct setup_adopt_record *record, const char *image);
int setup_adopt_record_skip(struct setup_adopt_record *record, const char *image, struct err *err);

bool setup_adopt_record_is_dropped(const struct setup_adopt_record *record, const char *rule);
int setup_adopt_record_drop(struct setup_adopt_record *record, const char *rule, struct err *err);

/* Excludes another adoption on this node. Returns a descriptor. */
int setup_adopt_record_lock(struct err *err);

#endif
