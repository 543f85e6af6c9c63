/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bundle.h"
#include "base/cleanup.h"
#include "base/digest.h"
#include "base/file.h"
#include "base/ipc/sealed.h"
#include "base/net/certificate.h"
#include "base/registry_environment_file.h"
#include "registry-launcher/goal_check.h"
#include "registry-launcher/policy.h"

#define LIMIT_NS         (2 * NS_PER_S)
#define EVERY_NS         (10 * NS_PER_S)
#define BINARY_BYTES_MAX (1024LL * 1024 * 1024)

/* In the child: it ends soon, and the memory of what it has read with it. */
static int read_file(const struct registry_files *files, const char *path, size_t most_bytes,
                     struct file *ret_file, struct err *err)
{
    struct err why;
    const int failed = file_read(path, most_bytes, ret_file, &why);

    if (failed == -EACCES)
        return err_set(err, EACCES, "%.100s cannot be read by %.32s", path, files->user);
    return failed < 0 ? err_set(err, -failed, "%.100s %s", path, why.text) : 0;
}

static int add(struct bundle *bundle, const struct bundle_item *item, struct err *err)
{
    return bundle_add(bundle, item)
               ? 0
               : err_set(err, E2BIG, "a registry has more than %d files and texts",
                         BUNDLE_ITEMS_MAX);
}

static int take_config(const struct registry_files *files, struct bundle *bundle, struct err *err)
{
    struct file file;
    const int failed = read_file(files, files->params->config, REGISTRY_CAPTURE_BYTES, &file, err);

    if (failed < 0)
        return failed;
    const struct bundle_item item = {BUNDLE_CONFIG, "", file.bytes, file.length_bytes};
    return add(bundle, &item, err);
}

/*
 * A file that is not there decides, too: the registry may make it by itself (htpasswd). So does a
 * folder, which Debian's sample configuration names in that place.
 */
static int take_file(const struct registry_files *files, struct bundle *bundle, const char *path,
                     struct err *err)
{
    struct file file = {.bytes = NULL};
    const int failed = read_file(files, path, BUNDLE_BYTES_MAX, &file, err);
    struct bundle_item item = {BUNDLE_FILE, path, file.bytes, file.length_bytes};

    if (failed == -ENOENT || failed == -EISDIR) {
        item.kind = failed == -ENOENT ? BUNDLE_ABSENT : BUNDLE_DIR;
        item.data = "";
    } else if (failed < 0) {
        return failed;
    }
    return add(bundle, &item, err);
}

static int take_files(const struct registry_files *files, struct bundle *bundle, struct err *err)
{
    const char *paths[REGISTRY_GOAL_STRINGS_MAX + 1];
    const size_t count =
        registry_goal_check_split(files->params->files, files->params->files_bytes, paths);

    for (size_t at = 0; at < count; at++) {
        const int failed = take_file(files, bundle, paths[at], err);
        if (failed < 0)
            return failed;
    }
    return 0;
}

static int take_arguments(const struct registry_files *files, struct bundle *bundle,
                          struct err *err)
{
    const char *texts[REGISTRY_GOAL_STRINGS_MAX + 1];
    const size_t count =
        registry_goal_check_split(files->params->argv, files->params->argv_bytes, texts);
    int failed = 0;

    for (size_t at = 0; at < count && failed == 0; at++) {
        const struct bundle_item item = {BUNDLE_ARGUMENT, "", texts[at], strlen(texts[at])};
        failed = add(bundle, &item, err);
    }
    return failed;
}

/* The name is the text up to '=', which the check of goals and lines has seen there. */
static int take_variable(struct bundle *bundle, const char *text, struct err *err)
{
    const char *value = strchr(text, '=');
    char *name = value == NULL ? NULL : strndup(text, (size_t)(value - text));

    if (name == NULL)
        return err_set(err, EINVAL, "its environment is no list of NAME=value");
    const struct bundle_item item = {BUNDLE_ENVIRONMENT, name, value + 1, strlen(value + 1)};
    return add(bundle, &item, err); /* the child ends soon, and the name with it */
}

static int take_environment(const struct registry_files *files, struct bundle *bundle,
                            struct err *err)
{
    static char lines[REGISTRY_ENVIRONMENT_FILE_BYTES + 1];
    struct registry_environment environment;
    int failed = registry_environment_file_compose(REGISTRY_PARAMS_ENVIRONMENT(files->params),
                                                   lines, &environment, err);

    for (size_t at = 0; failed == 0 && at < environment.count; at++)
        failed = take_variable(bundle, environment.variables[at], err);
    return failed;
}

/* Returns the sealed bundle or a negative errno. */
static int take_all(const struct registry_files *files, struct registry_captured *captured,
                    struct err *err)
{
    struct bundle bundle = {.count = 0};
    int failed = take_config(files, &bundle, err);

    if (failed == 0)
        failed = take_files(files, &bundle, err);
    if (failed == 0)
        failed = take_arguments(files, &bundle, err);
    if (failed == 0)
        failed = take_environment(files, &bundle, err);
    if (failed < 0)
        return failed;
    bundle_sort(&bundle);
    const size_t size_bytes = bundle_encoded_bytes(&bundle);
    if (size_bytes > BUNDLE_BYTES_MAX)
        return err_set(err, EFBIG, "the files of the registry are larger than %d KiB together",
                       BUNDLE_BYTES_MAX / 1024);
    uint8_t *bytes = malloc(size_bytes);
    if (bytes == NULL || bundle_encode(&bundle, bytes, size_bytes) < 0)
        return err_set(err, EINVAL, "a file or a variable of the registry is named twice");
    digest_of(bytes, size_bytes, captured->digest);
    captured->bundle_bytes = (uint32_t)size_bytes;
    const int sealed = sealed_new(bytes, size_bytes);
    return sealed < 0 ? err_set(err, -sealed, "cannot make a memory file: %s", strerror(-sealed))
                      : sealed;
}

static bool is_same(const struct registry_binary *a, const struct registry_binary *b)
{
    return a->device == b->device && a->inode == b->inode && a->size_bytes == b->size_bytes &&
           a->changed_ns == b->changed_ns;
}

static void digest_file(int fd, struct registry_binary *binary)
{
    const size_t length_bytes = (size_t)binary->size_bytes;
    void *bytes = mmap(NULL, length_bytes, PROT_READ, MAP_PRIVATE, fd, 0);

    if (bytes == MAP_FAILED)
        return;
    digest_of(bytes, length_bytes, binary->digest);
    (void)munmap(bytes, length_bytes);
}

static void read_binary(const char *path, const struct registry_binary *known,
                        struct registry_binary *ret_binary)
{
    struct stat stat;

    memset(ret_binary, 0, sizeof(*ret_binary));
    CLEANUP(cleanup_close)
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC | O_NOCTTY);
    if (fd < 0 || fstat(fd, &stat) < 0 || !S_ISREG(stat.st_mode) || stat.st_size <= 0 ||
        stat.st_size > BINARY_BYTES_MAX)
        return;
    ret_binary->device = stat.st_dev;
    ret_binary->inode = stat.st_ino;
    ret_binary->size_bytes = (uint64_t)stat.st_size;
    ret_binary->changed_ns = stat.st_ctim.tv_sec * NS_PER_S + stat.st_ctim.tv_nsec;
    if (known->digest[0] != '\0' && is_same(known, ret_binary))
        *ret_binary = *known;
    else
        digest_file(fd, ret_binary);
}

/* It may be this node's own, and so in no bundle. */
static int64_t read_certificate(const char *path)
{
    struct file file;
    struct err err;

    if (path[0] == '\0' || file_read(path, BUNDLE_BYTES_MAX, &file, &err) < 0)
        return 0;
    return certificate_expiry(file.bytes, file.length_bytes); /* the child ends soon, and frees */
}

/* In the child. */
static void work(const void *argument, int socket)
{
    const struct registry_files *files = argument;
    struct registry_captured captured = {.bundle_fd = -1,
                                         .binary = files->last.binary,
                                         .certificate_end_s =
                                             read_certificate(files->params->certificate)};
    struct err err;

    CLEANUP(cleanup_close)
    int sealed = take_all(files, &captured, &err);
    if (files->is_unhurried && files->params->argv_bytes > 0)
        read_binary(files->params->argv, &files->last.binary, &captured.binary);
    if (sealed < 0) {
        captured.bundle_bytes = 0;
        captured.digest[0] = '\0';
        snprintf(captured.error, sizeof(captured.error), "%.190s", err.text);
    }
    registry_helper_send(socket, &captured, sizeof(captured), sealed);
}

/* Take an answer of the child, checked, for that runs as another user. */
static void read_answer(struct registry_helper_answer *answer, const char *user,
                        struct registry_captured *captured)
{
    memset(captured, 0, sizeof(*captured));
    if (answer->failure == NULL && answer->length_bytes == sizeof(*captured))
        memcpy(captured, answer->bytes, sizeof(*captured));
    captured->bundle_fd = -1;
    captured->error[sizeof(captured->error) - 1] = '\0';
    captured->digest[sizeof(captured->digest) - 1] = '\0';
    captured->binary.digest[sizeof(captured->binary.digest) - 1] = '\0';
    if (!digest_is_valid(captured->binary.digest))
        memset(&captured->binary, 0, sizeof(captured->binary));
    if (answer->failure != NULL)
        snprintf(captured->error, sizeof(captured->error),
                 "the configuration cannot be read by %.32s: %.100s", user, answer->failure);
    else if (captured->error[0] == '\0' &&
             (!digest_is_valid(captured->digest) || captured->bundle_bytes > BUNDLE_BYTES_MAX ||
              !sealed_is_valid(answer->fd, captured->bundle_bytes)))
        snprintf(captured->error, sizeof(captured->error),
                 "the process that reads the configuration answers nonsense");
    if (captured->error[0] == '\0')
        captured->bundle_fd = cleanup_take_fd(&answer->fd);
    else
        captured->digest[0] = '\0';
}

static void take_bundle(struct registry_files *files, struct registry_captured *captured)
{
    const struct registry_params *params = files->params;

    if (files->bundle_fd >= 0)
        close(files->bundle_fd);
    files->bundle_fd = cleanup_take_fd(&captured->bundle_fd);
    files->bundle_changed = true;
    memcpy(files->captured.name, params->name, sizeof(files->captured.name));
    memcpy(files->captured.path, params->config, sizeof(files->captured.path));
    memcpy(files->captured.digest, captured->digest, sizeof(files->captured.digest));
    files->captured.bundle_bytes = captured->bundle_bytes;
}

static void settle(struct registry_files *files, struct registry_captured *captured, bool is_fresh,
                   struct monotime now)
{
    const bool same = strcmp(captured->digest, files->captured.digest) == 0;

    files->bundle_changed = false;
    if (captured->bundle_fd >= 0 && (!same || files->bundle_fd < 0))
        take_bundle(files, captured);
    if (captured->bundle_fd >= 0)
        close(captured->bundle_fd);
    captured->bundle_fd = -1;
    if (captured->binary.digest[0] == '\0')
        captured->binary = files->last.binary;
    files->last = *captured;
    if (is_fresh)
        files->read_serial = files->asked_serial;
    files->changed(files->owner, is_fresh, now);
}

static void fail(struct registry_files *files, const char *words, struct monotime now)
{
    struct registry_captured captured = {.bundle_fd = -1};

    snprintf(captured.error, sizeof(captured.error), "%.190s", words);
    settle(files, &captured, true, now);
}

/* The policy names the user, and root may have changed it since. */
static void start(struct registry_files *files, bool is_unhurried, struct monotime now)
{
    struct registry_policy policy;
    const struct registry_helper_job job = {files->user, work, files, NULL};
    struct err err;

    files->again = false;
    files->is_unhurried = is_unhurried;
    const int failed =
        registry_policy_read(files->context->policy_path, files->params->name, NULL, &policy, &err);
    if (failed == 0)
        memcpy(files->user, policy.user, sizeof(files->user));
    if (failed < 0 || registry_helper_start(&files->helper, &job, LIMIT_NS, now, &err) < 0)
        fail(files, err.text, now);
}

static void handle_answer(void *owner, struct registry_helper_answer *answer, struct monotime now)
{
    struct registry_files *files = owner;
    struct registry_captured captured;

    read_answer(answer, files->user, &captured);
    settle(files, &captured, !files->again, now);
}

static void plan(struct registry_files *files, int64_t wait_ns, struct monotime now)
{
    /* Without memory for a timer the next start reads them. */
    (void)loop_timer_set(files->context->loop, &files->timer, monotime_add(now, wait_ns));
}

static void handle_timer(struct loop_timer *timer, struct monotime now)
{
    struct registry_files *files = timer->owner;

    /* A child that hangs is not joined by another one. */
    if (!registry_helper_is_busy(&files->helper))
        start(files, true, now);
    plan(files, EVERY_NS, now);
}

static void handle_idle(void *owner, struct monotime now)
{
    struct registry_files *files = owner;

    if (files->again)
        start(files, false, now);
}

void registry_files_init(struct registry_files *files, const struct registry_context *context,
                         const struct registry_params *params, void *owner)
{
    *files = (struct registry_files){.context = context,
                                     .params = params,
                                     .owner = owner,
                                     .last = {.bundle_fd = -1},
                                     .bundle_fd = -1};
    registry_helper_init(&files->helper, context->loop, "registry-files", files);
    files->helper.done = handle_answer;
    files->helper.idle = handle_idle;
    loop_timer_init(&files->timer, "registry-files", handle_timer, files);
}

void registry_files_read(struct registry_files *files, struct monotime now)
{
    if (registry_helper_is_busy(&files->helper))
        files->again = true;
    else
        start(files, false, now);
    plan(files, EVERY_NS, now);
}

void registry_files_ask(struct registry_files *files, uint32_t serial, struct monotime now)
{
    files->asked_serial = serial;
    registry_files_read(files, now);
}

void registry_files_stop(struct registry_files *files)
{
    files->again = false;
    loop_timer_cancel(files->context->loop, &files->timer);
    registry_helper_stop(&files->helper);
}

void registry_files_fini(struct registry_files *files)
{
    registry_files_stop(files);
    registry_helper_fini(&files->helper);
    if (files->bundle_fd >= 0)
        close(files->bundle_fd);
    files->bundle_fd = -1;
}
