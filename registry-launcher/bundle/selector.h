/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bundle/selector - selects the configuration bundle to start a registry with and installs it on
 * disk.
 *
 * The desired state contains the digest of the bundle that the cluster has agreed on. If this
 * node's own configuration files have the same digest, they provide the content; otherwise reghad
 * sends it. Until the cluster has agreed on a bundle, this node's own files are used.
 *
 * The bundle is written to its directory as soon as it is known, so that a start does not have to
 * wait for it. The running process gets the bundle's users at the same time.
 */
#ifndef REGISTRY_LAUNCHER_BUNDLE_SELECTOR_H
#define REGISTRY_LAUNCHER_BUNDLE_SELECTOR_H

#include "registry-launcher/bundle/config_capture.h"
#include "registry-launcher/bundle/dir.h"

struct registry_bundle_selector {
    const struct registry_launcher_context *context;
    /* Points to the registry's current desired state, which the caller keeps. */
    const struct registry_desired_state *desired_state;
    /* Points to the snapshot of the local configuration files, which the caller keeps. */
    const struct registry_config_capture *capture;
    void *owner;
    void (*on_write_done)(void *owner, struct monotime now);
    struct registry_helper_process helper;
    struct registry_bundle_info received_bundle; /* Last bundle received from reghad. */
    int received_bundle_fd; /* Sealed memfd with the received bundle; -1 if none. */
    /* Digest of the bundle being written; "" if none. */
    char write_in_progress_digest[REGISTRY_DIGEST_BYTES];
    /*
     * The bundle's content was available for the last write attempt. If false, that attempt only
     * checked whether the bundle was already on disk.
     */
    bool last_write_had_content;
    /* Digest of the last bundle written successfully. */
    char last_written_digest[REGISTRY_DIGEST_BYTES];
    /* The `users_item` of the last write; 0 if that write has failed. */
    uint16_t last_write_users_item;
    /*
     * The directory that the last write has made equivalent to its bundle by replacing the users;
     * "" if none. During a write, the directory for which that is attempted.
     */
    char equivalent_dir_digest[REGISTRY_DIGEST_BYTES];
    /* Digest of the bundle that could not be written. */
    char failed_write_digest[REGISTRY_DIGEST_BYTES];
    /*
     * Bundle digests of the registry's last two starts. Both directories are kept, because the
     * older process may still be draining.
     */
    char in_use_digests[2][REGISTRY_DIGEST_BYTES];
    char error[REGISTRY_BUNDLE_DIR_ERROR_BYTES];
};

void registry_bundle_selector_init(struct registry_bundle_selector *selector,
                                   const struct registry_launcher_context *context,
                                   const struct registry_desired_state *desired_state,
                                   const struct registry_config_capture *capture, void *owner);

/*
 * Stores a bundle received from reghad. Takes ownership of `fd`, and rejects it unless it is a
 * sealed memfd.
 */
void registry_bundle_selector_receive(struct registry_bundle_selector *selector,
                                      const struct registry_bundle_info *bundle, int fd);

enum registry_bundle_selector_result {
    REGISTRY_BUNDLE_READY, /* The configuration bundle has been written to its directory. */
    /*
     * The bundle is not on disk yet. Try again after the on_write_done() callback, a change of the
     * local files or the arrival of a bundle.
     */
    REGISTRY_BUNDLE_NOT_ON_DISK_YET,
    /* There is no bundle directory; start the registry with its original configuration files. */
    REGISTRY_BUNDLE_USE_LOCAL_FILES,
    /*
     * The requested bundle cannot be written to disk, and the local files are no substitute because
     * they differ from it.
     */
    REGISTRY_BUNDLE_WRITE_FAILED,
};

/*
 * Selects the configuration bundle for the next start of the registry, and begins to write its
 * files to disk if necessary. If the result is REGISTRY_BUNDLE_USE_LOCAL_FILES, `ret_digest` is ""
 * if the local files could not be read yet.
 */
enum registry_bundle_selector_result
registry_bundle_selector_select(struct registry_bundle_selector *selector, struct monotime now,
                                char ret_digest[REGISTRY_DIGEST_BYTES]);

/*
 * Records that the registry was started or adopted with the bundle `digest`, so that the bundle's
 * directory is not removed.
 */
void registry_bundle_selector_mark_in_use(struct registry_bundle_selector *selector,
                                          const char *digest);

/* Clears a recorded write failure, so that writing the configuration bundle is tried again. */
void registry_bundle_selector_clear_write_failure(struct registry_bundle_selector *selector);

void registry_bundle_selector_fini(struct registry_bundle_selector *selector);

#endif
