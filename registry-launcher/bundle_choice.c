/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/bundle_choice.h"

#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/ipc/sealed.h"
#include "base/log.h"
#include "registry-launcher/policy.h"

static void fail(struct registry_bundle_choice *choice, const char *digest, const char *words)
{
    if (strcmp(choice->failed, digest) != 0)
        log_warning("the bundle of the registry cannot be put in its folder",
                    "registry=%s digest=%.12s reason=\"%s\"", choice->goal->params.name, digest,
                    words);
    snprintf(choice->failed, sizeof(choice->failed), "%s", digest);
    snprintf(choice->error, sizeof(choice->error), "%s", words);
}

/* The memory file with a bundle's bytes; -1: there is none, but it may still be in its folder. */
static int find_bytes(const struct registry_bundle_choice *choice, const char *digest)
{
    if (choice->given_fd >= 0 && strcmp(choice->given.digest, digest) == 0)
        return choice->given_fd;
    return strcmp(choice->files->captured.digest, digest) == 0 ? choice->files->bundle_fd : -1;
}

static void handle_done(void *owner, struct registry_helper_answer *answer, struct monotime now)
{
    struct registry_bundle_choice *choice = owner;
    char words[REGISTRY_BUNDLE_DIR_WORDS_BYTES];

    registry_bundle_dir_read(answer, words);
    if (words[0] != '\0' && !choice->had_bytes && find_bytes(choice, choice->busy) >= 0) {
        /* Its bytes came while only the folder was looked for: they are written next. */
    } else if (words[0] != '\0') {
        fail(choice, choice->busy, words);
    } else {
        memcpy(choice->written, choice->busy, sizeof(choice->written));
        choice->failed[0] = choice->error[0] = '\0';
    }
    choice->busy[0] = '\0';
    choice->done(choice->owner, now);
}

/* The former child is gone: what was asked for meanwhile may be written. */
static void handle_idle(void *owner, struct monotime now)
{
    struct registry_bundle_choice *choice = owner;

    choice->done(choice->owner, now);
}

void registry_bundle_choice_init(struct registry_bundle_choice *choice,
                                 const struct registry_context *context,
                                 const struct registry_goal *goal,
                                 const struct registry_files *files, void *owner)
{
    *choice = (struct registry_bundle_choice){
        .context = context, .goal = goal, .files = files, .owner = owner, .given_fd = -1};
    registry_helper_init(&choice->helper, context->loop, "registry-bundle", choice);
    choice->helper.done = handle_done;
    choice->helper.idle = handle_idle;
}

void registry_bundle_choice_give(struct registry_bundle_choice *choice,
                                 const struct registry_bundle *bundle, int fd)
{
    CLEANUP(cleanup_close)
    int given = fd;

    if (!sealed_is_valid(given, bundle->bundle_bytes)) {
        log_err("a bundle did not come in sealed memory", "registry=%s", choice->goal->params.name);
        return;
    }
    if (choice->given_fd >= 0)
        close(choice->given_fd);
    choice->given_fd = cleanup_take_fd(&given);
    choice->given = *bundle;
    registry_bundle_choice_retry(choice);
}

void registry_bundle_choice_keep(struct registry_bundle_choice *choice, const char *digest)
{
    if (strcmp(choice->started[0], digest) == 0)
        return;
    memcpy(choice->started[1], choice->started[0], sizeof(choice->started[1]));
    snprintf(choice->started[0], sizeof(choice->started[0]), "%s", digest);
}

void registry_bundle_choice_retry(struct registry_bundle_choice *choice)
{
    choice->failed[0] = '\0';
}

static int start(struct registry_bundle_choice *choice, int bytes_fd, struct monotime now,
                 struct err *err)
{
    struct registry_policy policy;
    struct registry_bundle_dir_job job = {.folder = choice->context->bundle_folder,
                                          .name = choice->goal->params.name,
                                          .user = policy.user,
                                          .digest = choice->busy,
                                          .kept = {choice->started[0], choice->started[1]}};
    struct stat stat;
    void *bytes = NULL;
    int failed = registry_policy_read(choice->context->policy_path, job.name, NULL, &policy, err);

    if (failed == 0 && bytes_fd >= 0) {
        if (fstat(bytes_fd, &stat) == 0)
            job.length_bytes = (size_t)stat.st_size;
        bytes = sealed_map(bytes_fd, job.length_bytes);
        if (bytes == NULL)
            return err_errno(err, "cannot map the bundle");
        job.bytes = bytes;
    }
    if (failed == 0)
        failed = registry_bundle_dir_start(&choice->helper, &job, now, err);
    if (bytes != NULL)
        (void)munmap(bytes, job.length_bytes); /* the child has its own */
    return failed;
}

/* Begins to write it, if nothing else is being written. */
static void write_bundle(struct registry_bundle_choice *choice, const char *digest,
                         struct monotime now)
{
    const int bytes_fd = find_bytes(choice, digest);
    struct err err;

    if (registry_helper_is_busy(&choice->helper))
        return;
    snprintf(choice->busy, sizeof(choice->busy), "%s", digest);
    choice->had_bytes = bytes_fd >= 0;
    if (start(choice, bytes_fd, now, &err) == 0)
        return;
    fail(choice, digest, err.text);
    choice->busy[0] = '\0';
}

/* While the files cannot be read, the bundle that was written last is started. */
static const char *find_digest(const struct registry_bundle_choice *choice)
{
    const struct registry_captured *last = &choice->files->last;

    if (choice->goal->bundle[0] != '\0')
        return choice->goal->bundle;
    return last->error[0] == '\0' && last->digest[0] != '\0' ? last->digest : choice->written;
}

/* It could not be written. */
static enum registry_bundle_choice_state judge_failure(const struct registry_bundle_choice *choice,
                                                       const char *digest)
{
    if (strcmp(choice->files->last.digest, digest) == 0)
        return REGISTRY_BUNDLE_PLAIN;
    /* reghad sends it, unless it has. */
    return find_bytes(choice, digest) < 0 ? REGISTRY_BUNDLE_WAIT : REGISTRY_BUNDLE_NEVER;
}

enum registry_bundle_choice_state
registry_bundle_choice_make(struct registry_bundle_choice *choice, struct monotime now,
                            char ret_digest[REGISTRY_DIGEST_BYTES])
{
    char digest[REGISTRY_DIGEST_BYTES];

    snprintf(digest, sizeof(digest), "%s", find_digest(choice));
    memcpy(ret_digest, digest, sizeof(digest));
    if (choice->goal->bundle[0] == '\0' && !choice->files->helper.answered)
        return REGISTRY_BUNDLE_WAIT; /* its files are being read */
    if (digest[0] == '\0')
        return REGISTRY_BUNDLE_PLAIN;
    if (strcmp(choice->written, digest) == 0)
        return REGISTRY_BUNDLE_READY;
    if (!choice->had_bytes && find_bytes(choice, digest) >= 0)
        choice->failed[0] = '\0'; /* only its bytes were missing */
    if (strcmp(choice->failed, digest) != 0)
        write_bundle(choice, digest, now);
    return strcmp(choice->failed, digest) == 0 ? judge_failure(choice, digest)
                                               : REGISTRY_BUNDLE_WAIT;
}

void registry_bundle_choice_fini(struct registry_bundle_choice *choice)
{
    registry_helper_fini(&choice->helper);
    if (choice->given_fd >= 0)
        close(choice->given_fd);
    choice->given_fd = -1;
}
