/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/system/garage/server.h"

#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/net/port_owner.h"
#include "base/os/file_save.h"
#include "base/os/privileges.h"
#include "base/os/process.h"
#include "supervisord/settings/garage_toml.h"
#include "supervisord/settings/managed_store.h"
#include "supervisord/settings/syntax/toml_edit.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/config/disk.h"
#include "supervisord/tools/admin/garage/version.h"
#include "supervisord/tools/setup/system/command.h"
#include "supervisord/tools/setup/system/directory.h"
#include "supervisord/tools/setup/system/garage/config.h"
#include "supervisord/tools/setup/system/garage/flush.h"
#include "supervisord/tools/setup/system/garage/metadata.h"

#define START_TIMEOUT_NS (60 * NS_PER_S)
#define PEERS_BYTES      8192
#define RESET_ADVICE     "to start over, run `reghactl reset`, which moves the data aside"
#define NOT_OURS         "regha changes only a Garage that it has created; "

static const char *const subdirectories[] = {SETUP_GARAGE_METADATA_NAME, "data"};

static const char *format_path(const struct setup_garage_server *server, const char *name,
                               char path[PATH_MAX])
{
    snprintf(path, PATH_MAX, "%s/%s", admin_garage_files_get_directory(server->settings), name);
    return path;
}

/* Returns "" if the file cannot be read. */
static const char *read_text(const char *path, struct file *file)
{
    struct err ignored_err;

    return file_read(path, GARAGE_TOML_BYTES_MAX, file, &ignored_err) == 0 ? file->bytes : "";
}

static void format_peers(const struct setup_garage_server *server, struct strbuf *line)
{
    const struct admin_layout_record *record = &server->files.record;
    char host[ADDRESS_TEXT_BYTES];

    strbuf_add(line, "[");
    for (size_t i = 0; i < record->role_count; i++) {
        const int node = settings_find_node(server->settings, record->roles[i].node);

        if (node == SETTINGS_NO_NODE)
            continue;
        strbuf_format(line, "\"%s@", record->roles[i].id);
        setup_garage_config_format_rpc_address(
            address_format_host(&server->settings->nodes[node].address, host), line);
        strbuf_add(line, "\", ");
    }
    strbuf_add(line, "]");
}

/* garage.toml as it is on the disk, and as it should be. */
struct config_file {
    struct file file;
    char wanted[SETUP_GARAGE_TEXT_BYTES];
    bool has_new_settings, has_new_peers; /* Only the former needs a restart. */
};

static void free_config_file(struct config_file *config)
{
    file_free(&config->file);
    explicit_bzero(config->wanted, sizeof(config->wanted));
}

static int plan_config_file(const struct setup_garage_server *server, struct config_file *config,
                            struct err *err)
{
    const struct settings *settings = server->settings;
    const char *current = read_text(GARAGE_TOML_PATH, &config->file);
    char host[ADDRESS_TEXT_BYTES], peers_buffer[PEERS_BYTES];
    struct strbuf peers = strbuf_from_buffer(peers_buffer, sizeof(peers_buffer));
    struct strbuf text = strbuf_from_buffer(config->wanted, sizeof(config->wanted));
    const struct setup_garage_config values = {
        .directory = admin_garage_files_get_directory(settings),
        .host = address_format_host(&settings->nodes[settings->self_index].address, host),
        .rpc_secret = server->files.rpc_secret,
        .admin_token = server->files.api.token};
    char metadata_dir[PATH_MAX];

    strbuf_add(&text, current);
    if (text.is_truncated)
        return err_set(err, EFBIG, GARAGE_TOML_PATH " is larger than %d bytes",
                       SETUP_GARAGE_TEXT_BYTES - 1);
    /* The operator may have taken over the Garage of a former cluster. */
    snprintf(metadata_dir, sizeof(metadata_dir), "\"%s/meta\"", values.directory);
    if (toml_edit_has(&text, "metadata_dir", NULL) &&
        !toml_edit_has(&text, "metadata_dir", metadata_dir))
        return err_set(err, EEXIST,
                       NOT_OURS GARAGE_TOML_PATH " names another directory; " RESET_ADVICE);
    int r = setup_garage_config_update(&values, &text, err);
    config->has_new_settings = strcmp(current, text.data) != 0;
    format_peers(server, &peers);
    config->has_new_peers = !toml_edit_has(&text, "bootstrap_peers", peers.data);
    if (r == 0)
        r = toml_edit_set(&text, "bootstrap_peers", peers.data, err);
    return r < 0 ? err_set(err, -r, GARAGE_TOML_PATH " %s; correct or delete it", err->text) : 0;
}

/* Inspection. */

bool setup_garage_server_find_directory(char ret_directory[PATH_MAX])
{
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    const char *text = read_text(GARAGE_TOML_PATH, &file);
    struct garage_toml toml;
    struct err ignored_err;

    if (!setup_garage_config_has_lines(text, SETUP_GARAGE_MARKER) ||
        garage_toml_parse(text, strlen(text), &toml, &ignored_err) < 0)
        return false;
    char *name = strrchr(toml.metadata_dir, '/');
    if (!name || strcmp(name, "/meta") != 0)
        return false;
    *name = '\0';
    return !setup_garage_config_validate_path(toml.metadata_dir) &&
           strbuf_format_exact(ret_directory, PATH_MAX, "%s", toml.metadata_dir) >= 0;
}

bool setup_garage_server_has_id_file(const char *directory)
{
    char path[PATH_MAX];

    return strbuf_format_exact(path, sizeof(path), "%s/" SETUP_GARAGE_ID_FILE_NAME, directory) >=
               0 &&
           access(path, F_OK) == 0;
}

static int check_program(const char *program, struct err *err)
{
    const char *problem = setup_garage_config_validate_path(program);
    struct admin_version version;

    if (problem)
        return err_set(err, EINVAL, "the path of Garage %s", problem);
    if (access(program, X_OK) < 0)
        return err_set(err, ENOENT,
                       "%s is not a program; install Garage 2 (see regha-install(7)), or name it "
                       "with --garage",
                       program);
    if (strcmp(strrchr(program, '/'), "/garage") != 0)
        return err_set(err, EINVAL, "%s must be named garage, or regha cannot find its process",
                       program);
    if (!admin_version_query(program, &version) || version.support == ADMIN_VERSION_UNSUPPORTED)
        return err_set(err, ENOTSUP, "%s is not Garage 2, or cannot run on this machine", program);
    if (version.support == ADMIN_VERSION_UNTESTED)
        fprintf(stderr,
                "Warning: regha was tested with Garage " MANAGED_STORE_TESTED_VERSIONS
                ", but %s is Garage %s.\n",
                program, version.text);
    return 0;
}

/* The self-contained package's Garage comes first, because another one belongs to the host. */
static const char *find_default_program(void)
{
    static const char *const preferred[] = {"/usr/lib/regha/garage", "/usr/local/bin/garage"};

    for (size_t i = 0; i < ARRAY_SIZE(preferred); i++)
        if (access(preferred[i], X_OK) == 0)
            return preferred[i];
    return "/usr/bin/garage";
}

static int choose_program(struct setup_garage_server *server, const char *unit, struct err *err)
{
    const char *in_use = strstr(unit, "\nExecStart=");
    const char *program = server->requested.program;

    if (!program && in_use)
        program = in_use + strlen("\nExecStart=");
    if (!program)
        program = find_default_program();
    const size_t length = server->requested.program ? strlen(program) : strcspn(program, " \n");
    if (strbuf_format_exact(server->program, sizeof(server->program), "%.*s", (int)length,
                            program) < 0)
        return err_set(err, ENAMETOOLONG, "the path of Garage is too long");
    return check_program(server->program, err);
}

static int refuse_busy_port(uint16_t port, struct err *err)
{
    struct port_owner owner;
    struct err description;

    port_owner_find("", port, &owner);
    port_owner_describe(&owner, description.text, sizeof(description.text));
    return err_set(err, EEXIST, NOT_OURS "%s", description.text);
}

static int check_no_other_garage(const char *toml, const char *unit, struct err *err)
{
    static const uint16_t ports[] = {MANAGED_STORE_S3_PORT, MANAGED_STORE_RPC_PORT,
                                     MANAGED_STORE_ADMIN_PORT};
    char ignored[1];

    if (access(GARAGE_TOML_PATH, F_OK) == 0 &&
        !setup_garage_config_has_lines(toml, SETUP_GARAGE_MARKER))
        return err_set(err, EEXIST, NOT_OURS GARAGE_TOML_PATH " is not from setup");
    if (setup_garage_config_has_lines(unit, SETUP_GARAGE_MARKER))
        return 0;
    if (setup_command_query(ignored, sizeof(ignored), "systemctl cat " MANAGED_STORE_UNIT))
        return err_set(err, EEXIST, NOT_OURS "the unit " MANAGED_STORE_UNIT " is not from setup");
    for (size_t i = 0; i < ARRAY_SIZE(ports); i++)
        if (admin_api_is_port_open("127.0.0.1", ports[i]))
            return refuse_busy_port(ports[i], err);
    return 0;
}

static int refuse_foreign_data(const char *directory, const char *path, struct err *err)
{
    char former_directory[PATH_MAX];

    if (setup_garage_server_find_directory(former_directory) &&
        strcmp(former_directory, directory) == 0)
        return err_set(err, EEXIST, "%s is not this cluster's; " RESET_ADVICE, path);
    return err_set(err, EEXIST, NOT_OURS "%s is not this cluster's, so move it away", path);
}

static int refuse_missing_data(const struct setup_garage_server *server, struct err *err)
{
    char path[PATH_MAX];
    const char *directory = admin_garage_files_get_directory(server->settings);

    if (access(format_path(server, "data", path), F_OK) == 0 &&
        setup_garage_metadata_find(directory, path))
        directory = path;
    return err_set(err, ENOENT,
                   "%s lacks this node's storage; mount its disk, or for a new disk run "
                   "`reghactl node replace %s` on another node",
                   directory, settings_get_local_node_name(server->settings));
}

int setup_garage_server_validate(const struct setup_server_choices *choices, const char *directory,
                                 struct err *err)
{
    if (choices->metadata_directory[0] == '\0')
        return 0;
    return setup_garage_metadata_validate(directory, choices->metadata_directory, err);
}

int setup_garage_server_stage_defaults(const struct setup_server_choices *choices,
                                       struct admin_change *change, struct err *err)
{
    char line[sizeof(choices->metadata_directory) + 1];

    if (choices->metadata_directory[0] == '\0')
        return 0;
    snprintf(line, sizeof(line), "%s\n", choices->metadata_directory);
    return admin_change_put(change, MANAGED_STORE_METADATA_DIRECTORY, line, ADMIN_ACCESS_PUBLIC,
                            err);
}

static int choose_metadata_directory(struct setup_garage_server *server,
                                     const struct admin_snapshot *files, struct err *err)
{
    const struct admin_file *file = admin_snapshot_find(files, MANAGED_STORE_METADATA_DIRECTORY);
    const char *text = file ? file->data + string_bom_bytes(file->data) : "";
    char cluster_default[PATH_MAX];
    const struct setup_garage_metadata_wishes wishes = {server->requested.metadata_directory,
                                                        cluster_default};

    strbuf_format_message(cluster_default, PATH_MAX, "%.*s", (int)strcspn(text, "\r\n"), text);
    return setup_garage_metadata_choose(admin_garage_files_get_directory(server->settings), &wishes,
                                        server->metadata_directory, err);
}

/* The data of another cluster would merge its layout into this one. */
static int inspect_directory(struct setup_garage_server *server, struct err *err)
{
    const char *directory = admin_garage_files_get_directory(server->settings);
    const char *problem = setup_garage_config_validate_path(directory);
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    char path[PATH_MAX];
    const bool is_ours =
        strcmp(read_text(format_path(server, SETUP_GARAGE_ID_FILE_NAME, path), &file),
               server->files.id) == 0;

    if (problem)
        return err_set(err, EINVAL, "the storage directory %s", problem);
    for (size_t i = 0; i < ARRAY_SIZE(subdirectories); i++) {
        const bool exists = access(format_path(server, subdirectories[i], path), F_OK) == 0;

        if (exists && !is_ours)
            return refuse_foreign_data(directory, path, err);
        server->creates_directories |= !exists;
    }
    if (server->creates_directories && setup_directory_check_not_reserved(directory, err) < 0)
        return -EINVAL;
    if (server->creates_directories && !server->may_be_empty)
        return refuse_missing_data(server, err);
    return 0;
}

/* The servers of an existing store get a health issue instead, so that nodes can still be replaced. */
static int check_patches(const struct setup_garage_server *server, struct err *err)
{
    const bool is_new_store =
        server->creates_directories && (server->is_founder || server->files.record.version == 0);

    if (!is_new_store || admin_version_is_program_patched(server->program) ||
        admin_version_is_unpatched_accepted())
        return 0;
    return err_set(
        err, ENOTSUP,
        "%s can lose a manifest if a push is cancelled; install Garage " MANAGED_STORE_SAFE_VERSION
        " or later (see regha-install(7))",
        server->program);
}

int setup_garage_server_inspect(struct setup_garage_server *server,
                                const struct admin_snapshot *files, struct err *err)
{
    CLEANUP(file_free) struct file toml_file = {.bytes = NULL};
    CLEANUP(file_free) struct file unit_file = {.bytes = NULL};
    const char *toml = read_text(GARAGE_TOML_PATH, &toml_file);
    const char *unit = read_text(SETUP_GARAGE_UNIT_PATH, &unit_file);
    CLEANUP(free_config_file) struct config_file config = {.has_new_settings = false};
    char ignored[1];

    if (!setup_command_has_systemd())
        return err_set(err, ENOTSUP, "regha can run Garage only on a machine with systemd");
    int r = admin_garage_files_read(files, &server->files, err);
    /* Before the first layout, no server has data. */
    server->may_be_empty |= server->files.record.version == 0;
    if (r == 0)
        r = check_no_other_garage(toml, unit, err);
    if (r == 0)
        r = choose_program(server, unit, err);
    if (r == 0)
        r = inspect_directory(server, err);
    if (r == 0)
        r = check_patches(server, err);
    if (r == 0)
        r = choose_metadata_directory(server, files, err);
    if (r == 0)
        r = plan_config_file(server, &config, err);
    if (r == 0)
        r = process_find_program("", "garage-unit", server->unit_script, err);
    if (r < 0)
        return r;
    server->writes_config = config.has_new_settings;
    server->has_new_peers = config.has_new_peers;
    server->writes_unit =
        !setup_command_query(ignored, sizeof(ignored), "%s check %s %s", server->unit_script,
                             server->program, admin_garage_files_get_directory(server->settings));
    struct admin_layout_status status;
    struct err ignored_err;
    server->starts = server->creates_directories || server->writes_config || server->writes_unit ||
                     !setup_command_check_unit_state("is-enabled", MANAGED_STORE_UNIT) ||
                     admin_api_get_status(&server->files.api, NULL, &status, &ignored_err) < 0;
    return 0;
}

void setup_garage_server_print_metadata_plan(const struct setup_garage_server *server, FILE *out)
{
    if (server->creates_directories &&
        strcmp(server->metadata_directory, admin_garage_files_get_directory(server->settings)) != 0)
        fprintf(out, "  keep Garage's metadata in %s\n", server->metadata_directory);
}

void setup_garage_server_warn(const struct setup_garage_server *server)
{
    if (server->creates_directories)
        setup_garage_flush_warn_if_slow(server->metadata_directory, stderr);
}

/* Installation. */

static int write_file(const char *path, const char *text, mode_t mode, struct err *err)
{
    struct file_replace_params params = {.path = path,
                                         .mode = mode,
                                         .flags = FILE_SAVE_DURABLE | FILE_SAVE_MAKE_PARENTS |
                                                  FILE_REPLACE_SET_OWNER |
                                                  FILE_REPLACE_IGNORE_UMASK};
    uid_t ignored_uid;
    int r = privileges_lookup_user(MANAGED_STORE_USER, &ignored_uid, &params.group, err);

    return r < 0 ? r : file_save_bytes(&params, text, strlen(text), err);
}

/* After a reinstallation of the machine, the user may have another ID than its files. */
static int prepare_directories(const struct setup_garage_server *server, struct err *err)
{
    char path[PATH_MAX];
    uid_t uid;
    gid_t gid;
    struct stat status;
    int r = privileges_lookup_user(MANAGED_STORE_USER, &uid, &gid, err);

    if (r == 0 && server->creates_directories)
        r = write_file(format_path(server, SETUP_GARAGE_ID_FILE_NAME, path), server->files.id, 0644,
                       err);
    if (r == 0)
        r = setup_garage_metadata_create(admin_garage_files_get_directory(server->settings),
                                         server->metadata_directory, err);
    for (size_t i = 0; r == 0 && i < ARRAY_SIZE(subdirectories); i++) {
        if (mkdir(format_path(server, subdirectories[i], path), 0700) < 0 && errno != EEXIST)
            return err_set_from_errno(err, "cannot create %s", path);
        if (stat(path, &status) < 0 || status.st_uid != uid)
            r = setup_command_run(err, "chown -R " MANAGED_STORE_USER ": %s/", path);
    }
    return r;
}

static int write_files(const struct setup_garage_server *server, struct err *err)
{
    CLEANUP(free_config_file) struct config_file config = {.has_new_settings = false};
    int r = plan_config_file(server, &config, err);

    if (r == 0 && config.has_new_settings && config.file.bytes)
        r = admin_disk_keep_copy(GARAGE_TOML_PATH, stdout, err);
    if (r == 0 && (config.has_new_settings || config.has_new_peers))
        r = write_file(GARAGE_TOML_PATH, config.wanted, 0640, err);
    if (r == 0)
        r = setup_garage_metadata_update_drop_in(admin_garage_files_get_directory(server->settings),
                                                 server->metadata_directory, err);
    if (r == 0 && server->writes_unit)
        r = setup_command_run(err, "%s write %s %s", server->unit_script, server->program,
                              admin_garage_files_get_directory(server->settings));
    return r;
}

static int start(const struct setup_garage_server *server, struct err *err)
{
    int r = getpwnam(MANAGED_STORE_USER)
                ? 0
                : setup_command_run(err,
                                    "useradd --system --user-group --home-dir /nonexistent --shell "
                                    "/usr/sbin/nologin " MANAGED_STORE_USER);

    if (r == 0)
        r = prepare_directories(server, err);
    if (r == 0)
        r = write_files(server, err);
    /* This also makes systemd read the unit. */
    if (r == 0)
        r = setup_command_run(err, "systemctl --quiet enable " MANAGED_STORE_UNIT);
    return r < 0 ? r : setup_command_run(err, "systemctl --quiet restart " MANAGED_STORE_UNIT);
}

/*
 * Garage does not flush its key or the marker of its data directory, and does not start if they are
 * empty. A server that already runs may come from an interrupted setup, which has not flushed them.
 */
static void flush_directories(const struct setup_garage_server *server)
{
    char path[PATH_MAX];

    for (size_t i = 0; i < ARRAY_SIZE(subdirectories); i++) {
        CLEANUP(cleanup_close)
        const int fd = open(format_path(server, subdirectories[i], path), O_RDONLY | O_CLOEXEC);

        if (fd >= 0)
            (void)syncfs(fd);
    }
}

int setup_garage_server_install(const struct setup_garage_server *server,
                                struct admin_layout_status *ret_status, struct err *err)
{
    int r = server->starts ? start(server, err) : 0;
    const struct monotime deadline = monotime_add(monotime_now(), START_TIMEOUT_NS);

    if (r < 0)
        return r;
    while ((r = admin_api_get_status(&server->files.api, NULL, ret_status, err)) == -ECONNREFUSED &&
           !monotime_is_deadline_reached(deadline, monotime_now()))
        admin_daemon_pause();
    if (server->starts)
        sync(); /* This includes the unit and the link that enables it. */
    else
        flush_directories(server);
    return r;
}

int setup_garage_server_save_peers(const struct setup_garage_server *server, struct err *err)
{
    CLEANUP(free_config_file) struct config_file config = {.has_new_settings = false};
    int r = plan_config_file(server, &config, err);

    /* New settings are left for the next run, which restarts the server. */
    if (r < 0 || !config.has_new_peers || config.has_new_settings)
        return r;
    r = write_file(GARAGE_TOML_PATH, config.wanted, 0640, err);
    /* The running server knows these peers, so a newer file must not suggest a restart. */
    const struct timespec times[] = {config.file.stat.st_atim, config.file.stat.st_mtim};
    if (r == 0)
        (void)utimensat(AT_FDCWD, GARAGE_TOML_PATH, times, 0);
    return r;
}
