/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/bundle/choice.h"

#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/ipc/sealed_memfd.h"
#include "base/log.h"
#include "registry-launcher/spawn/allowlist.h"

static void record_failure(struct registry_bundle_choice *choice, const char *digest,
                           const char *error)
{
    if (strcmp(choice->failed_digest, digest) != 0)
        log_warning("the bundle of the registry cannot be put in its folder",
                    "registry=%s digest=%.12s reason=\"%s\"", choice->goal->params.name, digest,
                    error);
    snprintf(choice->failed_digest, sizeof(choice->failed_digest), "%s", digest);
    snprintf(choice->error, sizeof(choice->error), "%s", error);
}

/*
 * Returns the memfd with the content of the bundle `digest`, or -1 if the launcher has none. The
 * bundle may be on disk in either case.
 */
static int find_content_fd(const struct registry_bundle_choice *choice, const char *digest)
{
    if (choice->received_fd >= 0 && strcmp(choice->received_bundle.digest, digest) == 0)
        return choice->received_fd;
    return strcmp(choice->capture->captured_bundle.digest, digest) == 0 ? choice->capture->bundle_fd
                                                                        : -1;
}

static void handle_write_done(void *owner, struct registry_helper_reply *reply, struct monotime now)
{
    struct registry_bundle_choice *choice = owner;
    char error[REGISTRY_BUNDLE_DIR_ERROR_BYTES];

    registry_bundle_dir_parse_reply(reply, error);
    if (error[0] != '\0' && !choice->had_content &&
        find_content_fd(choice, choice->writing_digest) >= 0) {
        /*
         * The bundle's content arrived while the helper was only checking for an existing
         * directory. The next attempt writes the bundle.
         */
    } else if (error[0] != '\0') {
        record_failure(choice, choice->writing_digest, error);
    } else {
        memcpy(choice->written_digest, choice->writing_digest, sizeof(choice->written_digest));
        choice->failed_digest[0] = choice->error[0] = '\0';
    }
    choice->writing_digest[0] = '\0';
    choice->done(choice->owner, now);
}

/* The previous helper process is gone, so a bundle requested in the meantime can be written now. */
static void handle_idle(void *owner, struct monotime now)
{
    struct registry_bundle_choice *choice = owner;

    choice->done(choice->owner, now);
}

void registry_bundle_choice_init(struct registry_bundle_choice *choice,
                                 const struct registry_context *context,
                                 const struct registry_goal *goal,
                                 const struct registry_capture *capture, void *owner)
{
    *choice = (struct registry_bundle_choice){
        .context = context, .goal = goal, .capture = capture, .owner = owner, .received_fd = -1};
    registry_helper_init(&choice->helper, context->loop, "registry-bundle", choice);
    choice->helper.done = handle_write_done;
    choice->helper.idle = handle_idle;
}

void registry_bundle_choice_receive(struct registry_bundle_choice *choice,
                                    const struct registry_bundle *bundle, int fd)
{
    CLEANUP(cleanup_close)
    int owned_fd = fd;

    if (!sealed_memfd_is_valid(owned_fd, bundle->bundle_bytes)) {
        log_err("a bundle did not come in sealed memory", "registry=%s", choice->goal->params.name);
        return;
    }
    if (choice->received_fd >= 0)
        close(choice->received_fd);
    choice->received_fd = cleanup_take_fd(&owned_fd);
    choice->received_bundle = *bundle;
    registry_bundle_choice_retry(choice);
}

void registry_bundle_choice_mark_in_use(struct registry_bundle_choice *choice, const char *digest)
{
    if (strcmp(choice->started_digests[0], digest) == 0)
        return;
    memcpy(choice->started_digests[1], choice->started_digests[0],
           sizeof(choice->started_digests[1]));
    snprintf(choice->started_digests[0], sizeof(choice->started_digests[0]), "%s", digest);
}

void registry_bundle_choice_retry(struct registry_bundle_choice *choice)
{
    choice->failed_digest[0] = '\0';
}

static int start_write(struct registry_bundle_choice *choice, int content_fd, struct monotime now,
                       struct err *err)
{
    struct registry_allowlist_entry allowlist_entry;
    struct registry_bundle_dir_job job = {
        .base_dir = choice->context->bundle_dir,
        .name = choice->goal->params.name,
        .user = allowlist_entry.user,
        .digest = choice->writing_digest,
        .keep_digests = {choice->started_digests[0], choice->started_digests[1]}};
    struct stat stat;
    void *bytes = NULL;
    int r = registry_allowlist_lookup(choice->context->allowlist_path, job.name, NULL,
                                      &allowlist_entry, err);

    if (r == 0 && content_fd >= 0) {
        if (fstat(content_fd, &stat) == 0)
            job.length_bytes = (size_t)stat.st_size;
        bytes = sealed_memfd_map(content_fd, job.length_bytes);
        if (bytes == NULL)
            return err_set_from_errno(err, "cannot map the bundle");
        job.bytes = bytes;
    }
    if (r == 0)
        r = registry_bundle_dir_start(&choice->helper, &job, now, err);
    if (bytes != NULL)
        (void)munmap(bytes, job.length_bytes); /* The child has its own mapping. */
    return r;
}

/* Starts writing the bundle unless another write is in progress. */
static void write_bundle(struct registry_bundle_choice *choice, const char *digest,
                         struct monotime now)
{
    const int content_fd = find_content_fd(choice, digest);
    struct err err;

    if (registry_helper_is_busy(&choice->helper))
        return;
    snprintf(choice->writing_digest, sizeof(choice->writing_digest), "%s", digest);
    choice->had_content = content_fd >= 0;
    if (start_write(choice, content_fd, now, &err) == 0)
        return;
    record_failure(choice, digest, err.text);
    choice->writing_digest[0] = '\0';
}

/*
 * Returns the digest of the configuration bundle to start with. This is the one that reghad
 * requested, or else that of the local files. If those are unreadable, it is the bundle written
 * last.
 */
static const char *find_digest(const struct registry_bundle_choice *choice)
{
    const struct registry_capture_result *last_capture = &choice->capture->last_result;

    if (choice->goal->bundle[0] != '\0')
        return choice->goal->bundle;
    return last_capture->error[0] == '\0' && last_capture->digest[0] != '\0'
               ? last_capture->digest
               : choice->written_digest;
}

/* Decides how to proceed after the bundle could not be written. */
static enum registry_bundle_choice_state
state_after_failure(const struct registry_bundle_choice *choice, const char *digest)
{
    if (strcmp(choice->capture->last_result.digest, digest) == 0)
        return REGISTRY_BUNDLE_USE_ORIGINALS;
    /* If the launcher lacks the bundle's content, wait for reghad to send it. */
    return find_content_fd(choice, digest) < 0 ? REGISTRY_BUNDLE_WAIT : REGISTRY_BUNDLE_FAILED;
}

enum registry_bundle_choice_state
registry_bundle_choice_select(struct registry_bundle_choice *choice, struct monotime now,
                              char ret_digest[REGISTRY_DIGEST_BYTES])
{
    char digest[REGISTRY_DIGEST_BYTES];

    snprintf(digest, sizeof(digest), "%s", find_digest(choice));
    memcpy(ret_digest, digest, sizeof(digest));
    if (choice->goal->bundle[0] == '\0' && !choice->capture->helper.replied)
        return REGISTRY_BUNDLE_WAIT; /* The local files are still being read. */
    if (digest[0] == '\0')
        return REGISTRY_BUNDLE_USE_ORIGINALS;
    if (strcmp(choice->written_digest, digest) == 0)
        return REGISTRY_BUNDLE_READY;
    /* Allow a retry if the last write failed only because the bundle's content had not arrived. */
    if (!choice->had_content && find_content_fd(choice, digest) >= 0)
        choice->failed_digest[0] = '\0';
    if (strcmp(choice->failed_digest, digest) != 0)
        write_bundle(choice, digest, now);
    return strcmp(choice->failed_digest, digest) == 0 ? state_after_failure(choice, digest)
                                                      : REGISTRY_BUNDLE_WAIT;
}

void registry_bundle_choice_fini(struct registry_bundle_choice *choice)
{
    registry_helper_fini(&choice->helper);
    if (choice->received_fd >= 0)
        close(choice->received_fd);
    choice->received_fd = -1;
}
