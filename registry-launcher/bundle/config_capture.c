/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/bundle/config_capture.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/digest.h"
#include "base/file.h"
#include "base/ipc/bundle_builder.h"
#include "base/ipc/sealed_memfd.h"
#include "base/net/certificate.h"
#include "base/strbuf.h"
#include "base/string_list.h"
#include "registry-launcher/spawn/allowlist.h"

#define HELPER_TIMEOUT_NS         (2 * NS_PER_S)
#define CONFIG_REREAD_INTERVAL_NS (10 * NS_PER_S)
#define REGISTRY_BINARY_BYTES_MAX (1024LL * 1024 * 1024)

/* Reads a file in the short-lived helper process, which never frees the buffer. */
static int read_file(const struct registry_config_capture *capture, const char *path,
                     size_t max_bytes, struct file *ret_file, struct err *err)
{
    struct err read_err;
    const int r = file_read(path, max_bytes, ret_file, &read_err);

    if (r == -EACCES)
        return err_set(err, EACCES, "%s cannot be read by %s", path, capture->user);
    return r < 0 ? err_set(err, -r, "%s %s", path, read_err.text) : 0;
}

static int add_config_to_bundle(const struct registry_config_capture *capture,
                                struct bundle *bundle, struct err *err)
{
    struct file file;
    const int r =
        read_file(capture, capture->params->config_path, REGISTRY_CONFIG_BYTES_MAX, &file, err);

    if (r < 0)
        return r;
    const struct bundle_item item = {BUNDLE_ITEM_CONFIG_FILE, "", file.bytes, file.length_bytes};
    return bundle_builder_add(bundle, &item, err);
}

/*
 * Adds the file `path` to the configuration bundle. A missing file is recorded as absent, because
 * the registry may create it (htpasswd). A directory is accepted too, because Debian's sample
 * configuration names one instead of a file.
 */
static int add_file_to_bundle(const struct registry_config_capture *capture, struct bundle *bundle,
                              const char *path, struct err *err)
{
    struct file file = {.bytes = NULL};
    const int r = read_file(capture, path, BUNDLE_BYTES_MAX, &file, err);
    struct bundle_item item = {BUNDLE_ITEM_FILE, path, file.bytes, file.length_bytes};

    if (r == -ENOENT || r == -EISDIR) {
        item.kind = r == -ENOENT ? BUNDLE_ITEM_MISSING_FILE : BUNDLE_ITEM_DIRECTORY;
        item.data = "";
    } else if (r < 0) {
        return r;
    }
    return bundle_builder_add(bundle, &item, err);
}

/*
 * reghad derives the list of files from the last bundle. If an unreadable file is removed from the
 * configuration, a bundle must therefore be built without it, or the list would never change.
 */
static int add_files_to_bundle(const struct registry_config_capture *capture, struct bundle *bundle,
                               struct registry_config_capture_result *result, struct err *err)
{
    STRING_LIST_FOR_EACH (path, capture->params->files, capture->params->files_bytes) {
        const bool is_named = strstr(bundle_get_config_file(bundle)->data, path);
        int r = add_file_to_bundle(capture, bundle, path, err);

        if (r < 0 && (is_named || capture->last_result.has_named_unreadable_file))
            result->has_named_unreadable_file = true;
        if (r < 0 && !is_named && result->has_named_unreadable_file)
            r = bundle_builder_add(
                bundle, &(struct bundle_item){BUNDLE_ITEM_MISSING_FILE, path, "", 0}, err);
        if (r < 0)
            return r;
    }
    return 0;
}

/*
 * Reads the registry's files, arguments and environment into a configuration bundle. Returns a
 * sealed memfd with the bundle, or a negative errno.
 */
static int build_bundle(const struct registry_config_capture *capture,
                        struct registry_config_capture_result *result, struct err *err)
{
    const struct registry_params *params = capture->params;
    const struct bundle_builder_command command = {params->argv, params->argv_bytes,
                                                   REGISTRY_PARAMS_ENVIRONMENT_SOURCE(params)};
    CLEANUP(file_free) struct file encoded = {.bytes = NULL};
    struct bundle bundle = {.count = 0};
    int r = add_config_to_bundle(capture, &bundle, err);

    /* An editor may have removed the configuration for a moment. */
    result->has_named_unreadable_file = r < 0 && capture->last_result.has_named_unreadable_file;
    if (r == 0)
        r = add_files_to_bundle(capture, &bundle, result, err);
    if (r == 0)
        r = bundle_builder_encode(&bundle, &command, &encoded, err);
    if (r < 0)
        return r;
    digest_compute(encoded.bytes, encoded.length_bytes, result->digest);
    result->bundle_bytes = (uint32_t)encoded.length_bytes;
    const int sealed_fd = sealed_memfd_new(encoded.bytes, encoded.length_bytes);
    return sealed_fd < 0 ? err_set(err, -sealed_fd, "cannot create an in-memory file: %s",
                                   strerror(-sealed_fd))
                         : sealed_fd;
}

static bool is_same_file(const struct registry_binary_info *a, const struct registry_binary_info *b)
{
    return a->device == b->device && a->inode == b->inode && a->size_bytes == b->size_bytes &&
           a->ctime_ns == b->ctime_ns;
}

static void compute_file_digest(int fd, struct registry_binary_info *binary)
{
    const size_t length_bytes = (size_t)binary->size_bytes;
    void *bytes = mmap(NULL, length_bytes, PROT_READ, MAP_PRIVATE, fd, 0);

    if (bytes == MAP_FAILED)
        return;
    digest_compute(bytes, length_bytes, binary->digest);
    (void)munmap(bytes, length_bytes);
}

static void read_binary_info(const char *path, const struct registry_binary_info *cached_binary,
                             struct registry_binary_info *ret_binary)
{
    struct stat stat;

    memset(ret_binary, 0, sizeof(*ret_binary));
    CLEANUP(cleanup_close)
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC | O_NOCTTY);
    if (fd < 0 || fstat(fd, &stat) < 0 || !S_ISREG(stat.st_mode) || stat.st_size <= 0 ||
        stat.st_size > REGISTRY_BINARY_BYTES_MAX)
        return;
    ret_binary->device = stat.st_dev;
    ret_binary->inode = stat.st_ino;
    ret_binary->size_bytes = (uint64_t)stat.st_size;
    ret_binary->ctime_ns = stat.st_ctim.tv_sec * NS_PER_S + stat.st_ctim.tv_nsec;
    if (cached_binary->digest[0] != '\0' && is_same_file(cached_binary, ret_binary))
        *ret_binary = *cached_binary;
    else
        compute_file_digest(fd, ret_binary);
}

/*
 * Returns the certificate's expiry time. The certificate is read separately because it may be
 * specific to this node and not in the bundle.
 */
static int64_t read_certificate_expiry(const char *path)
{
    struct file file;
    struct err err;

    if (path[0] == '\0' || file_read(path, BUNDLE_BYTES_MAX, &file, &err) < 0)
        return 0;
    /* `file` is not freed because the child exits soon. */
    return certificate_read_expiry(file.bytes, file.length_bytes);
}

/* Runs in the helper process. */
static void build_bundle_in_child(const void *argument, int socket)
{
    const struct registry_config_capture *capture = argument;
    struct registry_config_capture_result result = {
        .bundle_fd = -1,
        .binary = capture->last_result.binary,
        .certificate_expiry_s = read_certificate_expiry(capture->params->certificate_path)};
    struct err err;

    CLEANUP(cleanup_close)
    int sealed_fd = build_bundle(capture, &result, &err);
    if (capture->should_hash_binary && capture->params->argv_bytes > 0)
        read_binary_info(capture->params->argv, &capture->last_result.binary, &result.binary);
    if (sealed_fd < 0) {
        result.bundle_bytes = 0;
        result.digest[0] = '\0';
        strbuf_format_message(result.error, sizeof(result.error), "%s", err.text);
    }
    registry_helper_process_send_reply(socket, &result, sizeof(result), sealed_fd);
}

/*
 * Parses and validates the helper's reply, which is untrusted because the helper runs as another
 * user.
 */
static void parse_helper_reply(struct registry_helper_process_reply *reply, const char *user,
                               struct registry_config_capture_result *result)
{
    memset(result, 0, sizeof(*result));
    if (reply->error_message == NULL && reply->length_bytes == sizeof(*result))
        memcpy(result, reply->bytes, sizeof(*result));
    result->bundle_fd = -1;
    result->error[sizeof(result->error) - 1] = '\0';
    result->digest[sizeof(result->digest) - 1] = '\0';
    result->binary.digest[sizeof(result->binary.digest) - 1] = '\0';
    if (!digest_is_valid(result->binary.digest))
        memset(&result->binary, 0, sizeof(result->binary));
    if (reply->error_message != NULL)
        strbuf_format_message(result->error, sizeof(result->error),
                              "cannot read the registry's configuration as user %s: %s", user,
                              reply->error_message);
    else if (result->error[0] == '\0' &&
             (!digest_is_valid(result->digest) || result->bundle_bytes > BUNDLE_BYTES_MAX ||
              !sealed_memfd_is_valid(reply->fd, result->bundle_bytes)))
        snprintf(result->error, sizeof(result->error),
                 "invalid reply from the process that reads the configuration");
    if (result->error[0] == '\0')
        result->bundle_fd = cleanup_take_fd(&reply->fd);
    else
        result->digest[0] = '\0';
}

static void store_bundle(struct registry_config_capture *capture,
                         struct registry_config_capture_result *result)
{
    const struct registry_params *params = capture->params;

    cleanup_close(&capture->bundle_fd);
    capture->bundle_fd = cleanup_take_fd(&result->bundle_fd);
    capture->bundle_changed = true;
    memcpy(capture->captured_bundle.name, params->name, sizeof(capture->captured_bundle.name));
    memcpy(capture->captured_bundle.path, params->config_path,
           sizeof(capture->captured_bundle.path));
    memcpy(capture->captured_bundle.digest, result->digest,
           sizeof(capture->captured_bundle.digest));
    capture->captured_bundle.bundle_bytes = result->bundle_bytes;
}

static void finish_config_read(struct registry_config_capture *capture,
                               struct registry_config_capture_result *result, bool is_up_to_date,
                               struct monotime now)
{
    const bool is_same_digest = strcmp(result->digest, capture->captured_bundle.digest) == 0;

    capture->bundle_changed = false;
    if (result->bundle_fd >= 0 && (!is_same_digest || capture->bundle_fd < 0))
        store_bundle(capture, result);
    cleanup_close_and_reset(&result->bundle_fd);
    if (result->binary.digest[0] == '\0')
        result->binary = capture->last_result.binary;
    capture->last_result = *result;
    if (is_up_to_date)
        capture->completed_request_id = capture->last_request_id;
    capture->on_captured(capture->owner, is_up_to_date, now);
}

static void fail_config_read(struct registry_config_capture *capture, const char *error,
                             struct monotime now)
{
    struct registry_config_capture_result result = {.bundle_fd = -1};

    strbuf_format_message(result.error, sizeof(result.error), "%s", error);
    finish_config_read(capture, &result, true, now);
}

/*
 * Starts a helper process that reads the registry's files. The user is looked up in the allowlist
 * each time, because root may have changed it.
 */
static void start_config_read(struct registry_config_capture *capture, bool should_hash_binary,
                              struct monotime now)
{
    struct registry_allowlist_entry allowlist_entry;
    const struct registry_helper_process_job job = {capture->user, build_bundle_in_child, capture,
                                                    NULL};
    struct err err;

    capture->refresh_pending = false;
    capture->should_hash_binary = should_hash_binary;
    const int r = registry_allowlist_lookup(capture->context->allowlist_path, capture->params->name,
                                            NULL, &allowlist_entry, &err);
    if (r == 0)
        memcpy(capture->user, allowlist_entry.user, sizeof(capture->user));
    if (r < 0 ||
        registry_helper_process_start(&capture->helper, &job, HELPER_TIMEOUT_NS, now, &err) < 0)
        fail_config_read(capture, err.text, now);
}

static void handle_reply(void *owner, struct registry_helper_process_reply *reply,
                         struct monotime now)
{
    struct registry_config_capture *capture = owner;
    struct registry_config_capture_result result;

    parse_helper_reply(reply, capture->user, &result);
    finish_config_read(capture, &result, !capture->refresh_pending, now);
}

static void schedule_refresh(struct registry_config_capture *capture, int64_t wait_ns,
                             struct monotime now)
{
    /*
     * Failure to set the timer is tolerable, because the files are also read at the registry's next
     * start.
     */
    (void)loop_timer_set(capture->context->loop, &capture->timer, monotime_add(now, wait_ns));
}

static void handle_timer(struct loop_timer *timer, struct monotime now)
{
    struct registry_config_capture *capture = timer->owner;

    /* Do not start a second helper while one hangs. */
    if (!registry_helper_process_is_busy(&capture->helper))
        start_config_read(capture, true, now);
    schedule_refresh(capture, CONFIG_REREAD_INTERVAL_NS, now);
}

static void handle_helper_idle(void *owner, struct monotime now)
{
    struct registry_config_capture *capture = owner;

    if (capture->refresh_pending)
        start_config_read(capture, false, now);
}

void registry_config_capture_init(struct registry_config_capture *capture,
                                  const struct registry_launcher_context *context,
                                  const struct registry_params *params, void *owner)
{
    *capture = (struct registry_config_capture){.context = context,
                                                .params = params,
                                                .owner = owner,
                                                .last_result = {.bundle_fd = -1},
                                                .bundle_fd = -1};
    registry_helper_process_init(&capture->helper, context->loop, "registry-files", capture);
    capture->helper.on_done = handle_reply;
    capture->helper.on_child_reaped = handle_helper_idle;
    loop_timer_init(&capture->timer, "registry-files", handle_timer, capture);
}

void registry_config_capture_refresh(struct registry_config_capture *capture, struct monotime now)
{
    if (registry_helper_process_is_busy(&capture->helper))
        capture->refresh_pending = true;
    else
        start_config_read(capture, false, now);
    schedule_refresh(capture, CONFIG_REREAD_INTERVAL_NS, now);
}

void registry_config_capture_request(struct registry_config_capture *capture, uint32_t request_id,
                                     struct monotime now)
{
    capture->last_request_id = request_id;
    registry_config_capture_refresh(capture, now);
}

void registry_config_capture_stop(struct registry_config_capture *capture)
{
    capture->refresh_pending = false;
    loop_timer_cancel(capture->context->loop, &capture->timer);
    registry_helper_process_cancel(&capture->helper);
}

void registry_config_capture_fini(struct registry_config_capture *capture)
{
    registry_config_capture_stop(capture);
    registry_helper_process_fini(&capture->helper);
    cleanup_close_and_reset(&capture->bundle_fd);
}
