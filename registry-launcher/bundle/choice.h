/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bundle_choice - which bundle a registry is started with, and whether it is in its folder yet.
 *
 * The cluster agrees on a bundle, and the goal names it. If this node's own files are that bundle,
 * their capture is used; else reghad sends the bytes along. Until the cluster has agreed on any,
 * the goal names none, and the files of this node are started as captured.
 *
 * The bundle is put into its folder as soon as it is known, so that a start need not wait.
 */
#ifndef REGISTRY_LAUNCHER_BUNDLE_CHOICE_H
#define REGISTRY_LAUNCHER_BUNDLE_CHOICE_H

#include "registry-launcher/bundle/capture.h"
#include "registry-launcher/bundle/dir.h"

struct registry_bundle_choice {
    const struct registry_context *context;
    const struct registry_goal *goal;       /* the owner's, always the newest */
    const struct registry_capture *capture; /* the same */
    void *owner;
    void (*done)(void *owner, struct monotime now);
    struct registry_helper helper;
    struct registry_bundle received;            /* by reghad */
    int received_fd;                            /* sealed; -1: none */
    char writing_digest[REGISTRY_DIGEST_BYTES]; /* being written; "": none */
    bool had_content; /* the last attempt to write one; else it only looked for the folder */
    char written_digest[REGISTRY_DIGEST_BYTES];     /* the last one that is in its folder */
    char failed_digest[REGISTRY_DIGEST_BYTES];      /* could not be written */
    char started_digests[2][REGISTRY_DIGEST_BYTES]; /* the last two: one may still drain */
    char error[REGISTRY_BUNDLE_DIR_ERROR_BYTES];
};

void registry_bundle_choice_init(struct registry_bundle_choice *choice,
                                 const struct registry_context *context,
                                 const struct registry_goal *goal,
                                 const struct registry_capture *capture, void *owner);

/* A bundle from reghad, in sealed memory; takes the descriptor, and refuses what is not sealed. */
void registry_bundle_choice_receive(struct registry_bundle_choice *choice,
                                    const struct registry_bundle *bundle, int fd);

enum registry_bundle_choice_state {
    REGISTRY_BUNDLE_READY,         /* in its folder */
    REGISTRY_BUNDLE_WAIT,          /* until done() is called, files change or a bundle is given */
    REGISTRY_BUNDLE_USE_ORIGINALS, /* there is no folder, and the files where they are edited are as good */
    REGISTRY_BUNDLE_FAILED, /* it is another bundle than the files, and cannot be written */
};

/*
 * The bundle that a start would use now; begins to write it. `ret_digest` is "" with PLAIN as long
 * as the files could not be read.
 */
enum registry_bundle_choice_state
registry_bundle_choice_select(struct registry_bundle_choice *choice, struct monotime now,
                              char ret_digest[REGISTRY_DIGEST_BYTES]);

/* A registry was started, or found, with this bundle: its folder stays while it may be in use. */
void registry_bundle_choice_keep(struct registry_bundle_choice *choice, const char *digest);

/* Try again what could not be written. */
void registry_bundle_choice_retry(struct registry_bundle_choice *choice);

void registry_bundle_choice_fini(struct registry_bundle_choice *choice);

#endif
