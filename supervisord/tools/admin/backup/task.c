/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/backup/task.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <inttypes.h>
#include <stdarg.h>
#include <string.h>
#include <sys/file.h>

#include <json.h>
#include <sodium.h>

#include "base/cleanup.h"
#include "base/duration.h"
#include "base/file.h"
#include "base/macro.h"
#include "base/os/privileges.h"
#include "base/os/process.h"
#include "base/strbuf.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/store/directory.h"
#include "supervisord/world/gc.h"

#define DEFAULT_LOCK_TIMEOUT_NS    (10 * NS_PER_MINUTE)
#define TOLERATED_OUTAGE_NS        (3 * NS_PER_MINUTE)
#define BLOCKED_MOUNT_NS           (2 * NS_PER_S)
#define MOUNT_OUTAGES_MAX          10
#define RETRY_DELAY_NS             NS_PER_S
#define LOGGED_PROGRESS_INTERVAL_S 30

static_assert(ADMIN_RECOVERY_KEY_BYTES == BACKUP_SNAPSHOT_KEY_BYTES, "one key has both uses");

static int select_registry(struct admin_backup_task *task)
{
    const struct settings *settings = task->settings;
    const char *name = task->registry_name;

    if (!name)
        name = admin_stage_find_default_registry(&task->change->files, settings);
    if (!name && settings->registry_count > 1)
        return err_set(task->err, EINVAL,
                       "there are several registries: select one with --registry NAME");
    for (size_t i = 0; i < settings->registry_count; i++) {
        task->store.registry = &settings->registries[i];
        if (!name || strcmp(task->store.registry->params.name, name) == 0)
            return 0;
    }
    return err_set(task->err, ENOENT, "regha.conf has no registry %s", name ? name : "at all");
}

struct admin_backup_task admin_backup_task_from_call(struct admin_call *call, struct err *err)
{
    return (struct admin_backup_task){
        .call = call,
        .err = err,
        .registry_name = cli_line_get(call->line, "--registry"),
        .from = cli_line_get(call->line, "--from"),
        .snapshot = cli_line_get(call->line, "--snapshot"),
        .is_confirmed = cli_line_has(call->line, "--confirm"),
        .is_scheduled = cli_line_has(call->line, "--if-due"),
        .reads_key = cli_line_has(call->line, "--key-stdin"),
        .keeps_key = cli_line_has(call->line, "--keep-key"),
        .merges = cli_line_has(call->line, "--merge"),
    };
}

int admin_backup_task_load(struct admin_backup_task *task)
{
    task->reading_call = (struct admin_call){.is_read_only = true, .out = stderr};
    int r = admin_change_begin(&task->reading_call, &task->change, task->err);
    if (r < 0)
        return r;
    if (!task->change->settings)
        return err_set(task->err, ENOENT,
                       ADMIN_REGHA_CONF " does not exist: run `reghactl setup` first");
    r = admin_stage_validate(&task->change->files, stderr, &task->settings, task->err);
    task->store.settings = task->settings;
    return r < 0 || task->is_scheduled ? r : select_registry(task);
}

void admin_backup_task_fini(struct admin_backup_task *task)
{
    settings_free(task->settings);
    admin_change_free(task->change);
}

int admin_backup_task_locate_store(struct admin_backup_task *task)
{
    const struct settings_registry *registry = task->store.registry;
    struct backup_location *location = &task->store.location;
    struct registry_config_info info;
    struct registry_storage storage;
    int r = admin_stage_parse_storage(&task->change->files, &registry->params, &info, &storage,
                                      task->err);

    if (r == 0 && storage.is_pull_through_cache)
        return err_set(task->err, ENOTSUP,
                       "the registry is a pull-through cache, which has no images of its own");
    if (r == 0)
        r = backup_location_from_storage(&storage, location, task->err);
    if (r < 0 || !backup_location_is_directory(location))
        return r;
    /* The registry must own the restored files, and NFS may deny root any access. */
    r = privileges_lookup_user(registry->user, &location->uid, &location->gid, task->err);
    if (r == 0 && initgroups(registry->user, location->gid) < 0)
        return err_set_from_errno(task->err, "cannot join the groups of %s", registry->user);
    return r;
}

static const char *get_default_location(const struct settings_backup *settings)
{
    return settings->rebuild_location[0] != '\0' ? settings->rebuild_location : settings->location;
}

static int64_t get_timeout_ns(void)
{
    const char *timeout = getenv(PROCESS_TIMEOUT_VARIABLE);
    int64_t timeout_ns;

    return timeout && duration_parse(timeout, &timeout_ns) == 0 ? timeout_ns
                                                                : DEFAULT_LOCK_TIMEOUT_NS;
}

static int64_t get_tolerated_outage_ns(const struct admin_backup_task *task)
{
    return task->fails_fast ? 0 : MIN(get_timeout_ns(), TOLERATED_OUTAGE_NS);
}

/* If the file server returns during the test, the only sign of its outage is the delay. */
static bool detect_mount_outage(const struct admin_backup_task *task, const char *path)
{
    const struct monotime start = monotime_now();

    return !task->fails_fast && (store_directory_is_unreachable(path) ||
                                 monotime_since(start, monotime_now()) > BLOCKED_MOUNT_NS);
}

/* Returns false if the file server does not return in time. */
static bool wait_for_mount(const struct admin_backup_task *task, const char *path)
{
    const struct monotime deadline = monotime_add(monotime_now(), get_tolerated_outage_ns(task));

    fprintf(stderr, "Waiting, because requests to %s fail\n", path);
    while (!monotime_is_deadline_reached(deadline, monotime_now())) {
        store_sleep_until(monotime_min(deadline, monotime_add(monotime_now(), RETRY_DELAY_NS)));
        if (!store_directory_is_unreachable(path))
            return true;
    }
    return false;
}

int admin_backup_task_locate_backup(struct admin_backup_task *task)
{
    const char *path =
        task->from ? task->from : get_default_location(&task->store.registry->backup);

    if (!task->from && path[0] == '\0')
        return err_set(task->err, EPERM,
                       "the registry has no backup; create one with reghactl backup init");
    const int r = backup_location_from_path(path, &task->backup, task->err);
    if (r == 0 || !detect_mount_outage(task, path) || !wait_for_mount(task, path))
        return r;
    return backup_location_from_path(path, &task->backup, task->err);
}

const char *admin_backup_task_format_path(const struct admin_backup_task *task, const char *suffix,
                                          char path[PATH_MAX])
{
    snprintf(path, PATH_MAX, ADMIN_BACKUP_DIR "/%s%s", task->store.registry->params.name, suffix);
    return path;
}

int admin_backup_task_load_key(struct admin_backup_task *task)
{
    char path[PATH_MAX];
    const struct admin_file *file =
        admin_change_get(task->change, admin_backup_task_format_path(task, ".key", path));

    if (!file || !admin_recovery_parse_public_key(file->data, &task->key))
        return err_set(task->err, EPERM, "%s is missing or damaged; run reghactl backup init",
                       path);
    task->job.list_key = task->key.bytes;
    memcpy(task->marker.key, task->key.fingerprint, sizeof(task->marker.key));
    file = admin_change_get(
        task->change, admin_backup_task_format_path(task, ADMIN_BACKUP_TASK_OWNER_SUFFIX, path));
    const bool has_own_id = file && file->length >= DIGEST_TEXT_BYTES - 1;
    memcpy(task->marker.owner, has_own_id ? file->data : task->key.fingerprint,
           DIGEST_TEXT_BYTES - 1);
    return 0;
}

int admin_backup_task_lock_archive(struct admin_backup_task *task, struct backup_archive *archive)
{
    int r = cluster_state_check(task->store.registry, &cli_state_for_backup, task->err);

    if (r == 0)
        r = admin_backup_task_locate_backup(task);
    if (r == 0)
        r = admin_backup_task_load_key(task);
    if (r == 0)
        r = backup_archive_open(archive, &task->backup);
    return r < 0 ? r : backup_archive_lock(archive, task->marker.owner);
}

static void clear_progress(struct admin_backup_task *task)
{
    if (task->has_progress_line)
        fputs("\r\033[K", stderr);
    task->has_progress_line = false;
}

void admin_backup_task_print(struct admin_backup_task *task, const char *format, ...)
{
    va_list arguments;

    clear_progress(task);
    va_start(arguments, format);
    vfprintf(task->call->out, format, arguments);
    va_end(arguments);
    fputc('\n', task->call->out);
}

void admin_backup_task_add_number(const struct admin_backup_task *task, const char *name,
                                  uint64_t value)
{
    if (task->call->json)
        json_object_object_add(task->call->json, name, json_object_new_int64((int64_t)value));
}

void admin_backup_task_add_string(const struct admin_backup_task *task, const char *name,
                                  const char *value)
{
    if (task->call->json)
        json_object_object_add(task->call->json, name, json_object_new_string(value));
}

static void print_outage(struct admin_backup_task *task, const struct backup_job *job)
{
    for (size_t i = 0; i < BACKUP_SIDE_COUNT && !task->has_printed_outage; i++) {
        if (!job->stores[i] || job->stores[i]->availability != STORE_FAILING)
            continue;
        clear_progress(task);
        fprintf(stderr, "Waiting, because requests to %s fail\n", job->locations[i]->name);
        task->has_printed_outage = true;
    }
}

static void print_progress(void *owner, const struct backup_job *job)
{
    struct admin_backup_task *task = owner;
    const bool is_terminal = isatty(STDERR_FILENO);
    char done[WORLD_GC_SIZE_BYTES], total[WORLD_GC_SIZE_BYTES];
    uint64_t request_count = 0;

    print_outage(task, job);
    if (!is_terminal && ++task->progress_count % LOGGED_PROGRESS_INTERVAL_S != 0)
        return;
    for (size_t i = 0; i < BACKUP_SIDE_COUNT; i++)
        request_count += job->stores[i] ? job->stores[i]->request_count : 0;
    clear_progress(task);
    fprintf(stderr, "%s of %s read, %" PRIu64 " requests%s",
            world_gc_format_size(job->read_bytes, done),
            world_gc_format_size(job->bytes_to_read, total), request_count,
            is_terminal ? "" : "\n");
    task->has_progress_line = is_terminal;
}

/* The keys of a foreign storage reach root's terminal. */
static void make_printable(char *text)
{
    for (; *text != '\0'; text++)
        if (!isprint((unsigned char)*text))
            *text = '?';
}

static void print_outcome(void *owner, enum backup_outcome outcome, const char *subject,
                          const char *detail)
{
    static const struct {
        const char *name, *dry_run_label, *detail_prefix;
    } kinds[BACKUP_OUTCOME_COUNT] = {
        [BACKUP_OUTCOME_DAMAGED] = {"damaged", "damaged", ": "},
        [BACKUP_OUTCOME_RESTORED] = {"restored", "would restore", ""},
        [BACKUP_OUTCOME_MOVED] = {"kept", "would keep", ": it points to another image than "},
        [BACKUP_OUTCOME_PRUNED] = {"pruned", "would prune", ""},
        [BACKUP_OUTCOME_SKIPPED] = {"skipped", "would skip", ": "},
        [BACKUP_OUTCOME_DELETED] = {"deleted", "would delete", ""},
        [BACKUP_OUTCOME_CONFLICT] = {"conflict", "conflict", ": "},
        [BACKUP_OUTCOME_LEGACY] = {"legacy", "legacy", ": "},
        [BACKUP_OUTCOME_PARTIAL] = {"partial", "partial", ": "},
        [BACKUP_OUTCOME_HEALED] = {"healed", "would heal", ": the backup's copy "},
    };
    struct admin_backup_task *task = owner;
    const char *name = kinds[outcome].name;
    struct json_object *list;
    char text[STORE_KEY_BYTES];

    if (task->lists_only_damage && outcome != BACKUP_OUTCOME_DAMAGED &&
        outcome != BACKUP_OUTCOME_LEGACY)
        return;
    strbuf_format_message(text, sizeof(text), "%s", subject);
    make_printable(text);
    admin_backup_task_print(task, "%s %s%s%s",
                            task->call->is_dry_run ? kinds[outcome].dry_run_label : name, text,
                            kinds[outcome].detail_prefix, detail);
    if (!task->call->json)
        return;
    if (!json_object_object_get_ex(task->call->json, name, &list)) {
        list = json_object_new_array();
        json_object_object_add(task->call->json, name, list);
    }
    if (list)
        json_object_array_add(list, json_object_new_string(text));
}

static int check_space(void *owner, uint64_t size_bytes, struct err *err)
{
    const struct admin_backup_task *task = owner;

    if (task->job.locations[BACKUP_TARGET] == &task->backup)
        return admin_backup_space_check_backup(&task->backup, size_bytes, err);
    return admin_backup_space_check_store(&task->store, size_bytes, err);
}

/*
 * A store's lock is taken over at once from a holder of the same name. The name therefore includes
 * a random ID from a local file, which only one process has locked. Returns that file's descriptor.
 */
static int lock_node(const struct admin_backup_task *task, const char *purpose,
                     struct strbuf *holder)
{
    char path[PATH_MAX];
    uint32_t id = randombytes_random();

    snprintf(path, sizeof(path), PROCESS_RUNTIME_DIR "/%s-%s.lock", purpose,
             task->store.registry->params.name);
    (void)mkdir(PROCESS_RUNTIME_DIR, 0755); /* reghad need not have run. */
    CLEANUP(cleanup_close) int fd = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd < 0 || flock(fd, LOCK_EX | LOCK_NB) < 0)
        return errno == EWOULDBLOCK ? err_set(task->err, EBUSY,
                                              "another %s command is running on this node", purpose)
                                    : err_set_from_errno(task->err, "cannot lock %s", path);
    if (pread(fd, &id, sizeof(id), 0) != sizeof(id) && pwrite(fd, &id, sizeof(id), 0) < 0)
        return err_set_from_errno(task->err, "cannot write %s", path);
    strbuf_format(holder, "%s-%s-%08" PRIx32, settings_get_local_node_name(task->settings), purpose,
                  id);
    return cleanup_take_fd(&fd);
}

static int run_once(struct admin_backup_task *task, const char *purpose,
                    int (*step)(struct admin_backup_task *task))
{
    struct strbuf holder = strbuf_from_buffer(task->lock_holder, sizeof(task->lock_holder));
    CLEANUP(cleanup_close) int fd = -1;

    task->had_mount_outage = false;
    if (purpose && !task->call->is_dry_run) {
        fd = lock_node(task, purpose, &holder);
        if (fd < 0)
            return fd;
    }
    task->job = (struct backup_job){
        .err = task->err,
        .callbacks = {task, print_outcome, print_progress, check_space},
        .lock_holder = task->lock_holder,
        .tolerated_outage_ns = get_tolerated_outage_ns(task),
        .is_dry_run = task->call->is_dry_run,
        .is_confirmed = task->is_confirmed,
    };
    const int r = step(task);
    task->had_mount_outage = r < 0 && r != -EBUSY && backup_location_is_directory(&task->backup) &&
                             detect_mount_outage(task, task->backup.storage.directory);
    backup_job_fini(&task->job);
    clear_progress(task);
    make_printable(task->err->text);
    return r;
}

struct monotime admin_backup_task_get_deadline(void)
{
    return monotime_add(monotime_now(), get_timeout_ns());
}

static int run_when_unlocked(struct admin_backup_task *task, const char *purpose,
                             int (*step)(struct admin_backup_task *task))
{
    const struct monotime deadline = admin_backup_task_get_deadline();
    int r = run_once(task, purpose, step);

    if (r == -EBUSY)
        fprintf(stderr, "Waiting, because %s\n", task->err->text);
    while (r == -EBUSY && !monotime_is_deadline_reached(deadline, monotime_now())) {
        store_sleep_until(monotime_min(deadline, monotime_add(monotime_now(), RETRY_DELAY_NS)));
        r = run_once(task, purpose, step);
    }
    task->was_locked_out = r == -EBUSY;
    return task->was_locked_out ? -ETIMEDOUT : r;
}

/*
 * A file server that was down may have lost the lock and the writes that were not flushed. A new job
 * therefore continues the work, whereas a bucket's driver repeats single requests.
 */
int admin_backup_task_run(struct admin_backup_task *task, const char *purpose,
                          int (*step)(struct admin_backup_task *task))
{
    int r = run_when_unlocked(task, purpose, step);

    /* A step that reads the key from standard input cannot be repeated. */
    if (task->reads_key)
        return r;
    for (int i = 0; i < MOUNT_OUTAGES_MAX && task->had_mount_outage; i++) {
        if (!wait_for_mount(task, task->backup.storage.directory))
            break;
        r = run_when_unlocked(task, purpose, step);
    }
    return r;
}
