/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * files - captures the files of a registry, and keeps that up to date.
 *
 * regha itself may not read them, for they hold the store's keys, and must not hang where they do.
 * So a child reads them as the registry's user: regular files only, bounded in size and time. It
 * puts all that decides how the registry behaves into a bundle (base/bundle) in sealed memory; the
 * digest of that is the registry's identity. reghad compares it with the other nodes' and reads the
 * configuration in it, and the registry is started with it, unless the cluster has agreed on
 * another one (bundle_choice).
 *
 * The program is no part of it, for packages are upgraded node by node: only its digest is
 * reported.
 *
 * Files are captured at each start, when the goal changes, every ten seconds, and when reghad asks
 * for it; one child at a time. The last good bundle is kept while the files cannot be read.
 */
#ifndef REGISTRY_LAUNCHER_BUNDLE_CAPTURE_H
#define REGISTRY_LAUNCHER_BUNDLE_CAPTURE_H

#include "registry-launcher/context.h"
#include "registry-launcher/spawn/allowlist_parse.h"
#include "registry-launcher/spawn/helper.h"

#define REGISTRY_CAPTURE_ERROR_BYTES 192

/* A program as it was read, and its digest; "": it was not. */
struct registry_binary {
    uint64_t device, inode, size_bytes;
    int64_t ctime_ns; /* st_ctim: a file that is replaced or written has another one */
    char digest[REGISTRY_DIGEST_BYTES];
};

struct registry_capture_result {
    char error[REGISTRY_CAPTURE_ERROR_BYTES]; /* "": it worked, and the rest is set */
    char digest[REGISTRY_DIGEST_BYTES];
    uint32_t bundle_bytes;
    struct registry_binary binary;
    int64_t certificate_expiry_s; /* since 1970; 0: there is none */
    int bundle_fd;                /* sealed; the caller's. -1 with an error */
};

struct registry_capture {
    const struct registry_context *context;
    const struct registry_params *params; /* the owner's, always the newest */
    void *owner;
    /* `is_fresh`: what was read is not older than the last registry_files_read(). */
    void (*changed)(void *owner, bool is_fresh, struct monotime now);
    char user[REGISTRY_ALLOWLIST_USER_BYTES]; /* as whom they are read */
    struct registry_helper helper;
    struct loop_timer timer;
    bool hash_binary;          /* no start waits for this child: it reads the program, too */
    bool refresh_pending;      /* asked for while one was reading */
    uint32_t requested_serial; /* of registry_files_ask() */
    uint32_t read_serial;      /* the same, once that is done */
    struct registry_capture_result last; /* the newest, good or not; without a descriptor */
    struct registry_bundle captured;     /* the last good one */
    int bundle_fd;                       /* its bytes; -1: none yet */
    bool bundle_changed;                 /* set with changed(): another descriptor */
};

void registry_capture_init(struct registry_capture *capture, const struct registry_context *context,
                           const struct registry_params *params, void *owner);

/* Read now, and from now on every so often. */
void registry_capture_refresh(struct registry_capture *capture, struct monotime now);

/* The same for reghad, which waits until `read_serial` is this one. */
void registry_capture_request(struct registry_capture *capture, uint32_t serial,
                              struct monotime now);

/* No more reading. */
void registry_capture_stop(struct registry_capture *capture);

void registry_capture_fini(struct registry_capture *capture);

#endif
