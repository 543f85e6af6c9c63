/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/source/source.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdarg.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/net/url.h"
#include "base/strbuf.h"
#include "supervisord/distribution/registry_binary.h"
#include "supervisord/tools/setup/adopt/source/containers.h"
#include "supervisord/tools/setup/adopt/source/starter.h"
#include "supervisord/tools/store/directory.h"

#define CA_VARIABLE "SSL_CERT_FILE="
#define PATH_HINT   "name its directory or config.yml instead"

__attribute__((format(printf, 2, 3))) static char *format_string(const struct setup_source *source,
                                                                 const char *format, ...)
{
    char text[PATH_MAX + 64];
    struct strbuf buffer = strbuf_from_buffer(text, sizeof(text));
    va_list arguments;

    va_start(arguments, format);
    strbuf_vformat(&buffer, format, arguments);
    va_end(arguments);
    return buffer.is_truncated ? NULL : arena_strdup(source->arena, text);
}

static int fail_no_memory(struct err *err)
{
    return err_set(err, ENOMEM, "out of memory");
}

const char *setup_source_locate_file(const struct setup_source *source, const char *path)
{
    const struct setup_process *process = source->process;
    struct setup_inspect_mount mount;

    if (!process || !process->engine)
        return path;
    if (setup_inspect_find_mount(&process->container, path, &mount))
        return arena_strdup(source->arena, mount.host_path);
    return format_string(source, "/proc/%d/root%s", (int)process->pid, path);
}

/* Selecting the process. */

static bool is_same_file(const char *a, const char *b)
{
    struct stat status_a, status_b;

    return stat(a, &status_a) == 0 && stat(b, &status_b) == 0 &&
           status_a.st_dev == status_b.st_dev && status_a.st_ino == status_b.st_ino;
}

bool setup_source_has_name(const char *own_name, const char *name)
{
    if (own_name[0] == '/')
        return is_same_file(own_name, name);
    return string_has_prefix(own_name, name) &&
           (own_name[strlen(name)] == '\0' || strcmp(own_name + strlen(name), ".service") == 0);
}

static bool has_name(const struct setup_process *process, const char *name)
{
    if (process->is_in_unknown_container)
        return false;
    return setup_source_has_name(setup_processes_get_name(process), name) ||
           (!process->engine && is_same_file(name, process->config_path));
}

static const struct setup_process *find_by_name(const struct setup_processes *processes,
                                                const char *name)
{
    for (size_t i = 0; i < processes->count; i++)
        if (has_name(&processes->items[i], name))
            return &processes->items[i];
    return NULL;
}

static int select_only_process(struct setup_source *source, struct err *err)
{
    const struct setup_processes *processes = source->processes;
    char names[ERR_TEXT_BYTES];
    struct strbuf list = strbuf_from_buffer(names, sizeof(names));

    if (processes->count == 0)
        return err_set(err, ENOENT, "no registry runs on this machine; start it, or " PATH_HINT);
    if (processes->count == 1 && processes->items[0].is_in_unknown_container)
        return err_set(
            err, ENOTSUP,
            "the registry runs in a container that is not root's docker or podman; " PATH_HINT);
    if (processes->count == 1) {
        source->process = &processes->items[0];
        return 0;
    }
    for (size_t i = 0; i < processes->count; i++)
        if (!processes->items[i].is_in_unknown_container)
            strbuf_add_item(&list, ", ", "%s", setup_processes_get_name(&processes->items[i]));
    return err_set(err, EINVAL, "several registries run on this machine; name one of: %s", names);
}

static size_t count_containers(const struct setup_processes *processes)
{
    size_t count = 0;

    for (size_t i = 0; i < processes->count; i++)
        count += processes->items[i].engine || processes->items[i].is_in_unknown_container;
    return count;
}

int setup_source_is_running(const char *name, size_t other_count, struct err *err)
{
    CLEANUP(setup_processes_free) struct setup_processes *processes = NULL;
    const int r = setup_processes_find(&processes, err);

    if (r < 0)
        return r;
    if (find_by_name(processes, name))
        return 1;
    if (count_containers(processes) > other_count)
        return err_set(
            err, EBUSY,
            "a new registry container runs on this machine, and may be %s with another name; stop it",
            name);
    return 0;
}

/* The settings. */

static int read_config(struct setup_source *source, const char *path, const char *directory,
                       struct err *err)
{
    struct registry_config_source *config = &source->storage.config;
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    int r = path ? file_read(path, REGISTRY_YAML_BYTES_MAX, &file, err) : -ENOMEM;

    if (r < 0)
        return path ? err_set(err, -r, "%s %s", path, err->text) : fail_no_memory(err);
    char *copy = arena_allocate(source->arena, 1, file.length_bytes + 1);
    if (!copy)
        return fail_no_memory(err);
    config->yaml = memcpy(copy, file.bytes, file.length_bytes);
    config->yaml_bytes = file.length_bytes;
    r = setup_source_config_parse(config, directory, &source->config, err);
    return r < 0 ? err_set(err, -r, "%s: %s", source->description, err->text) : 0;
}

static int locate_optional_file(const struct setup_source *source, const char *path,
                                const char **ret_path, struct err *err)
{
    if (path[0] == '\0')
        return 0;
    *ret_path = setup_source_locate_file(source, path);
    return *ret_path ? 0 : fail_no_memory(err);
}

static void find_own_address(struct setup_source *source)
{
    const struct registry_config_info *info = &source->config.info;
    const struct setup_process *process = source->process;
    const bool is_wildcard = strcmp(info->host, "0.0.0.0") == 0 || strcmp(info->host, "::") == 0;

    source->own_host = is_wildcard ? "" : info->host;
    source->own_port = info->port;
    if (process && process->engine && !process->container.uses_host_network)
        source->own_port =
            setup_inspect_find_published_port(&process->container, info->port, &source->own_host);
    source->has_unknown_proxy = setup_source_is_private(source);
}

bool setup_source_is_private(const struct setup_source *source)
{
    return source->own_port == 0 ||
           (source->own_host[0] != '\0' && registry_endpoint_is_loopback(source->own_host));
}

static int locate_certificate(struct setup_source *source, struct err *err)
{
    const struct registry_config_info *info = &source->config.info;
    const int r =
        locate_optional_file(source, info->certificate_path, &source->certificate_path, err);

    return r < 0 ? r : locate_optional_file(source, info->key_path, &source->key_path, err);
}

static int read_client_settings(struct setup_source *source, struct err *err)
{
    const struct registry_config_info *info = &source->config.info;
    struct url url;

    find_own_address(source);
    if (url_parse(info->external_url, &url) == URL_OK) {
        source->public_name = arena_strdup(source->arena, url.host);
        /* The registry directs uploads there, so another port is that of a proxy. */
        source->has_unknown_proxy |= url.port != source->own_port;
    }
    const int r = locate_optional_file(source, info->htpasswd_path, &source->users_path, err);
    if (r < 0 || source->has_unknown_proxy)
        return r;
    source->port = source->own_port;
    source->client_host = source->own_host;
    return locate_certificate(source, err);
}

int setup_source_keep_proxy(struct setup_source *source, struct err *err)
{
    if (source->has_users_in_proxy)
        source->users_path = NULL;
    source->has_users_in_proxy = source->may_have_login_in_proxy = false;
    source->proxy_file = source->certificate_path = source->key_path = NULL;
    source->site_names = NULL;
    source->client_host = "";
    source->proxy_stop = (struct setup_stop){.action_count = 0};
    source->losses = (struct setup_losses){.arena = source->arena};
    return locate_certificate(source, err);
}

/* The storage. */

/* Docker mounts a volume with options, such as one on NFS, only while a container uses it. */
static bool is_in_mounted_volume(const char *path)
{
    const char *end = strstr(path, "/_data");
    char volume[PATH_MAX];
    struct statx status;

    if (!end)
        return false;
    snprintf(volume, sizeof(volume), "%.*s/_data", (int)(end - path), path);
    return statx(AT_FDCWD, volume, 0, 0, &status) == 0 &&
           (status.stx_attributes & STATX_ATTR_MOUNT_ROOT);
}

static int locate_volume(struct setup_source *source, bool is_removed_at_stop, struct err *err)
{
    const char *directory = source->config.storage.directory;
    struct setup_inspect_mount mount;

    if (!setup_inspect_find_mount(&source->process->container, directory, &mount))
        return err_set(err, ENOTSUP,
                       "%s has its images in the container itself; copy %s out, and " PATH_HINT,
                       source->description, directory);
    if (mount.is_temporary || is_in_mounted_volume(mount.host_path))
        return err_set(
            err, ENOTSUP,
            "the volume of %s is unmounted when the container stops; mount that storage yourself, and " PATH_HINT,
            source->description);
    if (mount.is_anonymous_volume && is_removed_at_stop)
        return err_set(
            err, ENOTSUP,
            "a stop of %s can delete its unnamed volume; move %s to a named volume first",
            source->description, mount.host_path);
    const char *inside = format_string(source, "/proc/%d/root%s/" STORE_DIRECTORY_TREE,
                                       (int)source->process->pid, directory);
    const char *outside = format_string(source, "%s/" STORE_DIRECTORY_TREE, mount.host_path);
    source->storage.directory = arena_strdup(source->arena, mount.host_path);
    if (!inside || !outside || !source->storage.directory)
        return fail_no_memory(err);
    if (access(inside, F_OK) == 0 && !is_same_file(inside, outside))
        return err_set(err, ENOTSUP, "%s sees other images than %s has; check its mounts",
                       source->description, mount.host_path);
    return 0;
}

/* The container's own files are gone by the time of the last import. */
static int locate_storage_ca(const struct setup_source *source, const char **environment,
                             struct err *err)
{
    struct setup_inspect_mount mount;

    for (const char **variable = environment; *variable; variable++) {
        if (!string_has_prefix(*variable, CA_VARIABLE))
            continue;
        *variable = setup_inspect_find_mount(&source->process->container,
                                             *variable + strlen(CA_VARIABLE), &mount)
                        ? format_string(source, CA_VARIABLE "%s", mount.host_path)
                        : CA_VARIABLE;
        if (!*variable)
            return fail_no_memory(err);
    }
    return 0;
}

int setup_source_locate_storage(const struct setup_source_storage *storage,
                                struct backup_location *ret_location, struct err *err)
{
    struct registry_storage bucket;

    if (storage->directory[0] != '\0')
        return backup_location_from_path(storage->directory, ret_location, err);
    int r = registry_yaml_parse_with_environment(&storage->config, NULL, &bucket, err);
    if (r == 0)
        r = backup_location_from_storage(&bucket, ret_location, err);
    explicit_bzero(&bucket, sizeof(bucket));
    return r;
}

/* The kinds of source. */

static const char *describe(const struct setup_source *source)
{
    const struct setup_process *process = source->process;

    if (process && process->engine)
        return format_string(source, "the %s container %s", process->engine, source->name);
    if (process && process->unit[0] != '\0')
        return source->name;
    return format_string(source, "the registry of %s", source->name);
}

static int use_own_directory(struct setup_source *source, const char *working_directory,
                             struct err *err)
{
    const char *directory = source->config.storage.directory;

    if (source->config.storage.driver != REGISTRY_STORAGE_FILESYSTEM)
        return 0;
    source->storage.directory = directory[0] == '/'
                                    ? directory
                                    : format_string(source, "%s/%s", working_directory, directory);
    return source->storage.directory ? 0 : fail_no_memory(err);
}

static bool add_neighbor(void *owner, const char *engine, struct setup_inspect *container)
{
    struct setup_source *source = owner;
    char *names = source->neighbors;

    if (strcmp(engine, source->process->engine) == 0 &&
        setup_inspect_is_neighbor(&source->process->container, container))
        strbuf_format_message(names, sizeof(source->neighbors), "%s%s%s", names,
                              names[0] != '\0' ? ", " : "", container->name);
    return true;
}

static int load_process(struct setup_source *source, struct err *err)
{
    const struct setup_process *process = source->process;
    const char *program = format_string(source, "/proc/%d/exe", (int)process->pid);
    const char **environment = NULL;

    source->name = setup_processes_get_name(process);
    source->other_container_count =
        process->engine ? count_containers(source->processes) - 1 : SETUP_PROCESSES_MAX;
    source->description = describe(source);
    if (!program || !source->description)
        return fail_no_memory(err);
    int r = setup_processes_read_environment(process, source->arena, &environment, err);
    if (r == 0 && process->engine)
        r = locate_storage_ca(source, environment, err);
    if (r < 0)
        return r;
    source->storage.config.environment = environment;
    source->storage.config.major_version = registry_binary_detect_major_version(program);
    r = read_config(source, setup_source_locate_file(source, process->config_path),
                    process->directory, err);
    if (r == 0)
        r = read_client_settings(source, err);
    if (r == 0)
        r = setup_starter_plan_stop(process, &source->stop, err);
    if (r < 0)
        return r;
    if (process->engine)
        setup_containers_for_each(add_neighbor, source);
    if (process->engine && source->config.storage.driver == REGISTRY_STORAGE_FILESYSTEM)
        return locate_volume(source, r == 1, err);
    return use_own_directory(source, process->directory, err);
}

static int load_path(struct setup_source *source, const char *name, struct err *err)
{
    CLEANUP(cleanup_free_string) char *path = realpath(name, NULL);
    struct stat status;

    if (!path || stat(path, &status) < 0)
        return err_set(
            err, ENOENT,
            "%s is neither a running registry's container or service, nor a directory or config.yml",
            name);
    source->name = arena_strdup(source->arena, path);
    source->description = source->name ? describe(source) : NULL;
    if (!source->description)
        return fail_no_memory(err);
    setup_stop_add_manual_step(&source->stop,
                               "stop the old registry for good, or make it read-only");
    if (S_ISDIR(status.st_mode)) {
        source->storage.directory = source->name;
        return 0;
    }
    const char *directory = dirname(path);
    int r = read_config(source, source->name, directory, err);
    if (r == 0)
        r = read_client_settings(source, err);
    return r < 0 ? r : use_own_directory(source, directory, err);
}

int setup_source_find(const char *name, struct setup_source *source, struct err *err)
{
    source->arena = source->losses.arena = arena_new();
    source->storage.directory = source->own_host = source->client_host = "";
    int r = source->arena ? setup_processes_find(&source->processes, err) : fail_no_memory(err);
    if (r < 0)
        return r;
    if (name)
        source->process = find_by_name(source->processes, name);
    else
        r = select_only_process(source, err);
    if (r < 0)
        return r;
    return source->process ? load_process(source, err) : load_path(source, name, err);
}

void setup_source_fini(struct setup_source *source)
{
    setup_source_config_fini(&source->config);
    setup_processes_free(&source->processes);
    arena_free(source->arena);
    source->arena = NULL;
}

void setup_source_digest_access(const struct setup_source *source,
                                char ret_digest[DIGEST_TEXT_BYTES])
{
    char text[64];

    snprintf(text, sizeof(text), "%u %u %d %d %d %s", source->own_port,
             source->proxy_file ? source->port : 0U, source->certificate_path != NULL,
             source->has_users_in_proxy, source->may_have_login_in_proxy,
             source->config.info.auth_backend);
    digest_compute(text, strlen(text), ret_digest);
}
