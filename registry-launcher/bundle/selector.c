/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/bundle/selector.h"

#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/ipc/sealed_memfd.h"
#include "base/log.h"
#include "base/strbuf.h"
#include "registry-launcher/spawn/allowlist.h"

static void record_failure(struct registry_bundle_selector *selector, const char *digest,
                           const char *error)
{
    if (strcmp(selector->failed_write_digest, digest) != 0)
        log_warning("cannot write the registry's configuration bundle to disk",
                    "registry=%s digest=%.12s reason=\"%s\"", selector->desired_state->params.name,
                    digest, error);
    snprintf(selector->failed_write_digest, sizeof(selector->failed_write_digest), "%s", digest);
    strbuf_format_message(selector->error, sizeof(selector->error), "%s", error);
}

/*
 * Returns the memfd with the content of the bundle `digest`, or -1 if the launcher has none. The
 * bundle may be on disk in either case.
 */
static int find_bundle_memfd(const struct registry_bundle_selector *selector, const char *digest)
{
    if (selector->received_bundle_fd >= 0 && strcmp(selector->received_bundle.digest, digest) == 0)
        return selector->received_bundle_fd;
    return strcmp(selector->capture->captured_bundle.digest, digest) == 0
               ? selector->capture->bundle_fd
               : -1;
}

static void handle_write_done(void *owner, struct registry_helper_process_reply *reply,
                              struct monotime now)
{
    struct registry_bundle_selector *selector = owner;
    char error[REGISTRY_BUNDLE_DIR_ERROR_BYTES];

    if (!registry_bundle_dir_parse_write_reply(reply, error))
        selector->equivalent_dir_digest[0] = '\0';
    if (error[0] != '\0')
        selector->last_write_users_item = 0;
    if (error[0] != '\0' && !selector->last_write_had_content &&
        find_bundle_memfd(selector, selector->write_in_progress_digest) >= 0) {
        /*
         * Not a failure: the helper had no content to write and only looked for the bundle on disk.
         * The content has arrived since, so the next attempt writes it.
         */
    } else if (error[0] != '\0') {
        record_failure(selector, selector->write_in_progress_digest, error);
    } else {
        memcpy(selector->last_written_digest, selector->write_in_progress_digest,
               sizeof(selector->last_written_digest));
        selector->failed_write_digest[0] = selector->error[0] = '\0';
    }
    selector->write_in_progress_digest[0] = '\0';
    selector->on_write_done(selector->owner, now);
}

/* The previous helper process is gone, so a bundle requested in the meantime can be written now. */
static void handle_helper_idle(void *owner, struct monotime now)
{
    struct registry_bundle_selector *selector = owner;

    selector->on_write_done(selector->owner, now);
}

void registry_bundle_selector_init(struct registry_bundle_selector *selector,
                                   const struct registry_launcher_context *context,
                                   const struct registry_desired_state *desired_state,
                                   const struct registry_config_capture *capture, void *owner)
{
    *selector = (struct registry_bundle_selector){.context = context,
                                                  .desired_state = desired_state,
                                                  .capture = capture,
                                                  .owner = owner,
                                                  .received_bundle_fd = -1};
    registry_helper_process_init(&selector->helper, context->loop, "registry-bundle", selector);
    selector->helper.on_done = handle_write_done;
    selector->helper.on_child_reaped = handle_helper_idle;
}

void registry_bundle_selector_receive(struct registry_bundle_selector *selector,
                                      const struct registry_bundle_info *bundle, int fd)
{
    CLEANUP(cleanup_close)
    int owned_fd = fd;

    if (!sealed_memfd_is_valid(owned_fd, bundle->bundle_bytes)) {
        log_err("ignoring a configuration bundle that was not passed in a sealed memfd",
                "registry=%s", selector->desired_state->params.name);
        return;
    }
    cleanup_close(&selector->received_bundle_fd);
    selector->received_bundle_fd = cleanup_take_fd(&owned_fd);
    selector->received_bundle = *bundle;
    registry_bundle_selector_clear_write_failure(selector);
}

void registry_bundle_selector_mark_in_use(struct registry_bundle_selector *selector,
                                          const char *digest)
{
    if (strcmp(selector->in_use_digests[0], digest) == 0)
        return;
    memcpy(selector->in_use_digests[1], selector->in_use_digests[0],
           sizeof(selector->in_use_digests[1]));
    snprintf(selector->in_use_digests[0], sizeof(selector->in_use_digests[0]), "%s", digest);
}

void registry_bundle_selector_clear_write_failure(struct registry_bundle_selector *selector)
{
    selector->failed_write_digest[0] = '\0';
}

static int start_write(struct registry_bundle_selector *selector, int bundle_fd,
                       struct monotime now, struct err *err)
{
    struct registry_allowlist_entry allowlist_entry;
    struct registry_bundle_dir_write_job job = {
        .base_dir = selector->context->bundle_dir,
        .name = selector->desired_state->params.name,
        .user = allowlist_entry.user,
        .digest = selector->write_in_progress_digest,
        .digests_to_keep = {selector->in_use_digests[0], selector->in_use_digests[1]},
        .users_item = selector->last_write_users_item};
    struct stat stat;
    void *bytes = NULL;
    int r = registry_allowlist_lookup(selector->context->allowlist_path, job.name, NULL,
                                      &allowlist_entry, err);

    if (r == 0 && bundle_fd >= 0) {
        if (fstat(bundle_fd, &stat) == 0)
            job.length_bytes = (size_t)stat.st_size;
        bytes = sealed_memfd_map(bundle_fd, job.length_bytes);
        if (bytes == NULL)
            return err_set_from_errno(err, "cannot map the configuration bundle into memory");
        job.bytes = bytes;
    }
    if (r == 0)
        r = registry_bundle_dir_start_write(&selector->helper, &job, now, err);
    /* The forked helper process has its own copy of the mapping. */
    if (bytes != NULL)
        (void)munmap(bytes, job.length_bytes);
    return r;
}

/* Starts writing the bundle unless another write is in progress. */
static void write_bundle(struct registry_bundle_selector *selector, const char *digest,
                         struct monotime now)
{
    const int bundle_fd = find_bundle_memfd(selector, digest);
    struct err err;

    if (registry_helper_process_is_busy(&selector->helper))
        return;
    snprintf(selector->write_in_progress_digest, sizeof(selector->write_in_progress_digest), "%s",
             digest);
    selector->last_write_had_content = bundle_fd >= 0;
    selector->last_write_users_item = selector->desired_state->users_item;
    memcpy(selector->equivalent_dir_digest, selector->in_use_digests[0],
           sizeof(selector->equivalent_dir_digest));
    if (start_write(selector, bundle_fd, now, &err) == 0)
        return;
    selector->last_write_users_item = 0;
    selector->equivalent_dir_digest[0] = '\0';
    record_failure(selector, digest, err.text);
    selector->write_in_progress_digest[0] = '\0';
}

/*
 * Returns the digest of the configuration bundle to start with. In order of preference: the bundle
 * that reghad requested, the local files if they are readable, or the bundle written last.
 */
static const char *select_bundle_digest(const struct registry_bundle_selector *selector)
{
    const struct registry_config_capture_result *last_capture = &selector->capture->last_result;

    if (selector->desired_state->bundle_digest[0] != '\0')
        return selector->desired_state->bundle_digest;
    return last_capture->error[0] == '\0' && last_capture->digest[0] != '\0'
               ? last_capture->digest
               : selector->last_written_digest;
}

/* A write of another bundle, even a failed one, may have changed the users in every directory. */
static bool are_users_current(const struct registry_bundle_selector *selector)
{
    const uint16_t users_item = selector->desired_state->users_item;

    return users_item == 0 || (users_item == selector->last_write_users_item &&
                               selector->write_in_progress_digest[0] == '\0');
}

/* Decides how to proceed after the bundle could not be written. */
static enum registry_bundle_selector_result
choose_fallback_after_write_failure(const struct registry_bundle_selector *selector,
                                    const char *digest)
{
    if (strcmp(selector->capture->last_result.digest, digest) == 0)
        return REGISTRY_BUNDLE_USE_LOCAL_FILES;
    /* If the launcher lacks the bundle's content, wait for reghad to send it. */
    return find_bundle_memfd(selector, digest) < 0 ? REGISTRY_BUNDLE_NOT_ON_DISK_YET
                                                   : REGISTRY_BUNDLE_WRITE_FAILED;
}

enum registry_bundle_selector_result
registry_bundle_selector_select(struct registry_bundle_selector *selector, struct monotime now,
                                char ret_digest[REGISTRY_DIGEST_BYTES])
{
    char digest[REGISTRY_DIGEST_BYTES];

    snprintf(digest, sizeof(digest), "%s", select_bundle_digest(selector));
    memcpy(ret_digest, digest, sizeof(digest));
    if (selector->desired_state->bundle_digest[0] == '\0' &&
        !selector->capture->helper.is_result_delivered)
        return REGISTRY_BUNDLE_NOT_ON_DISK_YET; /* The local files are still being read. */
    if (digest[0] == '\0')
        return REGISTRY_BUNDLE_USE_LOCAL_FILES;
    if (strcmp(selector->last_written_digest, digest) == 0 && are_users_current(selector))
        return REGISTRY_BUNDLE_READY;
    /* Allow a retry if the last write failed only because the bundle's content had not arrived. */
    if (!selector->last_write_had_content && find_bundle_memfd(selector, digest) >= 0)
        selector->failed_write_digest[0] = '\0';
    if (strcmp(selector->failed_write_digest, digest) != 0)
        write_bundle(selector, digest, now);
    return strcmp(selector->failed_write_digest, digest) == 0
               ? choose_fallback_after_write_failure(selector, digest)
               : REGISTRY_BUNDLE_NOT_ON_DISK_YET;
}

void registry_bundle_selector_fini(struct registry_bundle_selector *selector)
{
    registry_helper_process_fini(&selector->helper);
    cleanup_close_and_reset(&selector->received_bundle_fd);
}
