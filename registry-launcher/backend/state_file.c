/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/backend/state_file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/monotime.h"
#include "base/strbuf.h"
#include "registry-launcher/spawn/process.h"
#include "registry-launcher/validation.h"

#define STATE_FILE_SUFFIX ".state"
/* Drain timeout for an adopted registry that must stop before reghad has sent its parameters. */
#define DEFAULT_DRAIN_TIMEOUT_NS (30 * NS_PER_S)

static const struct wire_field draining_process_fields[] = {
    WIRE_BOUNDED_INT_FIELD(registry_draining_process, pid, INT32_MAX),
    WIRE_INT_FIELD(registry_draining_process, start_time_ticks),
    WIRE_BOUNDED_INT_FIELD(registry_draining_process, started_ns, INT64_MAX),
    WIRE_BOUNDED_INT_FIELD(registry_draining_process, deadline_ns, INT64_MAX),
    WIRE_TEXT_FIELD(registry_draining_process, cgroup),
    WIRE_END_OF_FIELDS,
};

/* All launcher versions read this layout: only append fields, never change them. */
static const struct wire_field state_file_fields[] = {
    WIRE_TEXT_FIELD(registry_state_file, boot_id),
    WIRE_BOUNDED_INT_FIELD(registry_state_file, pid, INT32_MAX),
    WIRE_INT_FIELD(registry_state_file, start_time_ticks),
    WIRE_BOUNDED_INT_FIELD(registry_state_file, started_ns, INT64_MAX),
    WIRE_BOUNDED_INT_FIELD(registry_state_file, backend, REGISTRY_BACKEND_SYSTEMD),
    WIRE_BOOL_FIELD(registry_state_file, readonly),
    WIRE_BOOL_FIELD(registry_state_file, disable_upload_purging),
    WIRE_TEXT_FIELD(registry_state_file, config_digest),
    WIRE_TEXT_FIELD(registry_state_file, bundle_dir_digest),
    WIRE_TEXT_FIELD(registry_state_file, cgroup),
    WIRE_BOUNDED_INT_FIELD(registry_state_file, first_draining_process.pid, INT32_MAX),
    WIRE_INT_FIELD(registry_state_file, first_draining_process.start_time_ticks),
    WIRE_BOUNDED_INT_FIELD(registry_state_file, first_draining_process.deadline_ns, INT64_MAX),
    WIRE_TEXT_FIELD(registry_state_file, first_draining_process.cgroup),
    WIRE_BOOL_FIELD(registry_state_file, uses_second_slot),
    WIRE_BOOL_FIELD(registry_state_file, disable_descriptor_cache),
    WIRE_BOOL_FIELD(registry_state_file, reserved),
    WIRE_BOOL_FIELD(registry_state_file, disable_debug_server),
    WIRE_BOUNDED_INT_FIELD(registry_state_file, slot, REGISTRY_SLOT_COUNT - 1),
    WIRE_ARRAY_FIELD(registry_state_file, draining_processes, slot_count, draining_process_fields),
    WIRE_BOOL_FIELD(registry_state_file, disable_redirects),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

static const struct wire_layout state_file_layout = {
    .type = 1,
    .version = 3,
    .struct_bytes = sizeof(struct registry_state_file),
    .fields = state_file_fields,
    .name = "state of a registry",
};

/* Content of the state file: serialized messages, each prefixed with its 16-bit length. */
struct state_file_buffer {
    uint8_t bytes[2 * (2 + WIRE_MESSAGE_BYTES_MAX)];
    size_t length_bytes;
};

static int append_message(struct state_file_buffer *file, const struct wire_layout *layout,
                          const void *value)
{
    uint8_t *out = file->bytes + file->length_bytes;
    const int length = wire_encode(layout, value, out + 2, WIRE_MESSAGE_BYTES_MAX);

    if (length < 0)
        return length;
    out[0] = (uint8_t)length;
    out[1] = (uint8_t)(length >> 8);
    file->length_bytes += 2 + (size_t)length;
    return 0;
}

static int read_message(const struct state_file_buffer *file, size_t *offset,
                        const struct wire_layout *layout, void *value)
{
    if (file->length_bytes - *offset < 2)
        return -EPROTO;
    const size_t length = (size_t)file->bytes[*offset] | (size_t)file->bytes[*offset + 1] << 8;
    if (length > file->length_bytes - *offset - 2)
        return -EPROTO;
    const uint8_t *bytes = file->bytes + *offset + 2;
    *offset += 2 + length;
    return wire_decode(layout, bytes, length, value, layout->struct_bytes);
}

static int build_path(char path[PATH_MAX], const char *dir, const char *name, const char *suffix)
{
    return strbuf_format_exact(path, PATH_MAX, "%s/%s%s", dir, name, suffix);
}

static void convert_to_two_slots(struct registry_state_file *state)
{
    size_t slot = 0;

    while (slot < REGISTRY_SLOT_COUNT - 1 && state->draining_processes[slot].pid == 0)
        slot++;
    state->slot_count = REGISTRY_SLOT_COUNT;
    state->first_draining_process = state->draining_processes[slot];
    state->uses_second_slot = state->slot == 1;
}

static void convert_from_two_slots(struct registry_state_file *state)
{
    /* The exec backend recorded the slot only in the name of the cgroup. */
    const char *suffix = strrchr(state->cgroup, '+');

    state->slot = state->uses_second_slot || (suffix != NULL && strcmp(suffix, "+2") == 0);
    state->draining_processes[1 - state->slot] = state->first_draining_process;
    state->draining_processes[1 - state->slot].started_ns = state->started_ns;
}

int registry_state_file_write(const char *dir, struct registry_state_file *state,
                              const struct registry_desired_state *desired_state, struct err *err)
{
    const char *name = desired_state->params.name;
    struct state_file_buffer file = {.length_bytes = 0};
    char path[PATH_MAX] = "", temp_path[PATH_MAX] = "";
    const struct file_replace_params target = {
        .path = path, .temporary_path = temp_path, .mode = 0600};
    int r = file_read_boot_id(state->boot_id, sizeof(state->boot_id), err);

    convert_to_two_slots(state);
    if (r == 0)
        r = append_message(&file, &state_file_layout, state);
    if (r == 0)
        r = append_message(&file, &registry_message_desired_state_layout, desired_state);
    if (r == 0)
        r = build_path(path, dir, name, STATE_FILE_SUFFIX);
    if (r == 0)
        r = build_path(temp_path, dir, name, ".new");
    if (r == 0)
        r = file_replace(AT_FDCWD, &target, file.bytes, file.length_bytes);
    return r == 0 ? 0
                  : err_set(err, -r, "cannot write the state file of \"%s\" in %s: %s", name, dir,
                            strerror(-r));
}

static int read_file(const char *path, struct state_file_buffer *file)
{
    struct stat stat;

    CLEANUP(cleanup_close)
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd < 0 || fstat(fd, &stat) < 0)
        return -errno;
    if (!S_ISREG(stat.st_mode) || stat.st_uid != geteuid() ||
        (stat.st_mode & (S_IRWXG | S_IRWXO)) != 0)
        return -EACCES;
    const ssize_t length = read(fd, file->bytes, sizeof(file->bytes));
    if (length < 0)
        return -errno;
    file->length_bytes = (size_t)length;
    return 0;
}

static int parse_file(const struct state_file_buffer *file, const char *name,
                      struct registry_state_file *state,
                      struct registry_desired_state *desired_state)
{
    char boot_id[sizeof(state->boot_id)];
    struct err ignored_err;
    size_t offset = 0;
    int r = read_message(file, &offset, &state_file_layout, state);

    if (r == 0)
        r = file_read_boot_id(boot_id, sizeof(boot_id), &ignored_err);
    if (r < 0)
        return r;
    if (state->slot_count == 0)
        convert_from_two_slots(state);
    state->is_from_previous_boot = strcmp(boot_id, state->boot_id) != 0;
    state->has_desired_state =
        read_message(file, &offset, &registry_message_desired_state_layout, desired_state) == 0 &&
        registry_validation_check_registry_desired_state(desired_state) == NULL &&
        strcmp(desired_state->params.name, name) == 0;
    if (!state->has_desired_state) {
        *desired_state = (struct registry_desired_state){
            .params = {.drain_timeout_ns = DEFAULT_DRAIN_TIMEOUT_NS}, .should_run = true};
        snprintf(desired_state->params.name, sizeof(desired_state->params.name), "%s", name);
    }
    return 0;
}

int registry_state_file_read(const char *dir, const char *name,
                             struct registry_state_file *ret_state,
                             struct registry_desired_state *ret_desired_state, struct err *err)
{
    struct state_file_buffer file;
    char path[PATH_MAX];
    int r = registry_validation_is_valid_name(name) ? build_path(path, dir, name, STATE_FILE_SUFFIX)
                                                    : -EINVAL;

    if (r == 0)
        r = read_file(path, &file);
    if (r == 0)
        r = parse_file(&file, name, ret_state, ret_desired_state);
    return r == 0 ? 0
                  : err_set(err, -r, "cannot load the state file of \"%.32s\" in %s: %s", name, dir,
                            strerror(-r));
}

static bool is_process_alive(int64_t pid, uint64_t start_time_ticks)
{
    struct registry_process process;

    if (registry_process_open((pid_t)pid, start_time_ticks, &process) < 0)
        return false;
    registry_process_detach(&process);
    return true;
}

bool registry_state_file_has_live_process(const struct registry_state_file *state)
{
    for (size_t slot = 0; slot < REGISTRY_SLOT_COUNT; slot++)
        if (is_process_alive(state->draining_processes[slot].pid,
                             state->draining_processes[slot].start_time_ticks))
            return true;
    return is_process_alive(state->pid, state->start_time_ticks);
}

void registry_state_file_remove(const char *dir, const char *name)
{
    char path[PATH_MAX];

    if (build_path(path, dir, name, STATE_FILE_SUFFIX) == 0)
        (void)unlink(path);
}

/* Extracts the registry name from "NAME.state". Returns false for other files. */
static bool parse_state_file_name(const char *file, char name[REGISTRY_NAME_BYTES])
{
    const size_t length = strlen(file);
    const size_t suffix_length = sizeof(STATE_FILE_SUFFIX) - 1;

    if (length <= suffix_length || length - suffix_length >= REGISTRY_NAME_BYTES ||
        strcmp(file + length - suffix_length, STATE_FILE_SUFFIX) != 0)
        return false;
    memcpy(name, file, length - suffix_length);
    name[length - suffix_length] = '\0';
    return registry_validation_is_valid_name(name);
}

size_t registry_state_file_list(const char *dir,
                                char names[REGISTRY_INSTANCES_MAX][REGISTRY_NAME_BYTES])
{
    size_t count = 0;
    DIR *entries = opendir(dir);

    if (entries == NULL)
        return 0;
    for (const struct dirent *entry = readdir(entries);
         entry != NULL && count < REGISTRY_INSTANCES_MAX; entry = readdir(entries))
        if (parse_state_file_name(entry->d_name, names[count]))
            count++;
    closedir(entries);
    return count;
}
