/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bundle/config_capture - reads a registry's configuration files into a bundle and keeps that
 * bundle up to date.
 *
 * A bundle (base/bundle.h) is one archive of everything that determines the registry's behavior. It
 * is kept in a sealed memfd, and its digest identifies the configuration. reghad compares the
 * digest with other nodes and parses the configuration from the bundle. The registry is started
 * with this bundle unless the cluster has agreed on another one; see bundle/selector.h.
 *
 * regha's own users may not read the files, because they contain the storage credentials, and the
 * launcher must not block on them. A helper process therefore reads them as the registry's user:
 * regular files only, with limits on size and time.
 *
 * The registry binary is not part of the bundle, because packages are upgraded node by node. Only
 * its digest is reported.
 *
 * The files are read at each start, when the desired configuration changes, every ten seconds and
 * when reghad requests it, by one helper at a time. The last good bundle is kept while the files
 * are unreadable.
 */
#ifndef REGISTRY_LAUNCHER_BUNDLE_CONFIG_CAPTURE_H
#define REGISTRY_LAUNCHER_BUNDLE_CONFIG_CAPTURE_H

#include "registry-launcher/context.h"
#include "registry-launcher/spawn/allowlist_parse.h"
#include "registry-launcher/spawn/helper_process.h"

#define REGISTRY_CONFIG_CAPTURE_ERROR_BYTES 192

/*
 * File identity and digest of the registry binary. The digest is "" if the binary has not been
 * read.
 */
struct registry_binary_info {
    uint64_t device, inode, size_bytes;
    int64_t ctime_ns; /* st_ctim, which changes when the file is replaced or written. */
    char digest[REGISTRY_DIGEST_BYTES];
};

struct registry_config_capture_result {
    /* Error message, or "" on success. The other members are valid only on success. */
    char error[REGISTRY_CONFIG_CAPTURE_ERROR_BYTES];
    char digest[REGISTRY_DIGEST_BYTES];
    uint32_t bundle_bytes;
    struct registry_binary_info binary;
    /* Certificate expiry as Unix time; 0 if there is no certificate. */
    int64_t certificate_expiry_s;
    /* The configuration has named a file that is still unreadable and still in `params->files`. */
    uint8_t has_named_unreadable_file; /* Not a bool, because the helper is not trusted. */
    int bundle_fd;                     /* Sealed memfd, owned by the caller; -1 on error. */
};

struct registry_config_capture {
    const struct registry_launcher_context *context;
    /* Points to the registry's current parameters, which the caller keeps. */
    const struct registry_params *params;
    void *owner;
    /*
     * Called after the configuration files have been read. `is_up_to_date` is false if another read
     * was requested after this one began.
     */
    void (*on_captured)(void *owner, bool is_up_to_date, struct monotime now);
    char user[REGISTRY_ALLOWLIST_USER_NAME_BYTES]; /* User that reads the files. */
    struct registry_helper_process helper;
    struct loop_timer timer;
    /*
     * Also hash the registry binary. Set only for periodic reads, so that hashing never delays a
     * start.
     */
    bool should_hash_binary;
    bool refresh_pending;     /* Another read of the files was requested while one was running. */
    uint32_t last_request_id; /* ID of the last registry_config_capture_request(). */
    uint32_t completed_request_id; /* ID of the last completed request to read the files. */
    /* Result of the latest read of the files, successful or not, without its file descriptor. */
    struct registry_config_capture_result last_result;
    /* Describes the configuration bundle from the last successful read. */
    struct registry_bundle_info captured_bundle;
    /* Sealed memfd with the content of `captured_bundle`; -1 if there is none yet. */
    int bundle_fd;
    /*
     * True during the on_captured() callback if the configuration has changed, so that `bundle_fd`
     * was replaced.
     */
    bool bundle_changed;
};

void registry_config_capture_init(struct registry_config_capture *capture,
                                  const struct registry_launcher_context *context,
                                  const struct registry_params *params, void *owner);

/* Reads the registry's configuration files now and then periodically. */
void registry_config_capture_refresh(struct registry_config_capture *capture, struct monotime now);

/*
 * Reads the configuration files at reghad's request. `completed_request_id` becomes `request_id`
 * when that read has finished.
 */
void registry_config_capture_request(struct registry_config_capture *capture, uint32_t request_id,
                                     struct monotime now);

/* Cancels a running read of the files and stops the periodic reads. */
void registry_config_capture_stop(struct registry_config_capture *capture);

void registry_config_capture_fini(struct registry_config_capture *capture);

#endif
