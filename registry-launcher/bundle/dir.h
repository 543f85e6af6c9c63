/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bundle_dir - the folder in which a registry reads its bundle: FOLDER/NAME/DIGEST.
 *
 * A child writes it as the registry's user, to whom alone it belongs, and only if the bytes have
 * that digest. The process that is about to become the registry reads its command and environment
 * there.
 */
#ifndef REGISTRY_LAUNCHER_BUNDLE_DIR_H
#define REGISTRY_LAUNCHER_BUNDLE_DIR_H

#include "base/registry_environment.h"
#include "registry-launcher/message.h"
#include "registry-launcher/spawn/helper.h"

#define REGISTRY_BUNDLE_DIR_TIMEOUT_NS  (5 * NS_PER_S)
#define REGISTRY_BUNDLE_DIR_ERROR_BYTES 192
#define REGISTRY_BUNDLE_DIR_PATH_BYTES  192

/* The bytes live during registry_bundle_dir_start(). */
struct registry_bundle_dir_job {
    const char *base_dir; /* of the launcher, for all registries */
    const char *name;
    const char *user;
    const char *digest;
    const char *keep_digests[2]; /* digests whose folders stay, too; "": none */
    const void *bytes;           /* NULL: it may be there from before */
    size_t length_bytes;
};

/* It is written in a child; its answer is for registry_bundle_dir_read(). */
int registry_bundle_dir_start(struct registry_helper *helper,
                              const struct registry_bundle_dir_job *job, struct monotime now,
                              struct err *err);

/* "": it is there; else why not. */
void registry_bundle_dir_parse_reply(const struct registry_helper_reply *reply,
                                     char ret_error[REGISTRY_BUNDLE_DIR_ERROR_BYTES]);

int registry_bundle_dir_path(const char *base_dir, const char *name, const char *digest,
                             char ret_path[REGISTRY_BUNDLE_DIR_PATH_BYTES]);

/* A command and an environment, with the texts they point to. */
struct registry_bundle_dir_program {
    char *strings;
    const char *argv[REGISTRY_GOAL_STRINGS_MAX + 1]; /* ended by NULL */
    size_t argc;
    struct registry_environment environment;
};

/*
 * As the registry's user: what the bundle in `path`, which must have this digest, is started with.
 * Returns 0 or a negative errno and why.
 */
int registry_bundle_dir_program(const char *path, const char *digest,
                                struct registry_bundle_dir_program *ret_program, struct err *err);
void registry_bundle_dir_program_free(struct registry_bundle_dir_program *program);

#endif
