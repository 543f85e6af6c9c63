/* SPDX-License-Identifier: GPL-2.0-or-later */
/* regha-admin - the commands of reghactl that change the configuration as root; see reghactl(1). */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <json.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/os/secrets.h"
#include "base/os/version.h"
#include "base/strbuf.h"
#include "base/text/command_help.h"
#include "supervisord/settings/applied.h"
#include "supervisord/settings/garage_server.h"
#include "supervisord/settings/minio_server.h"
#include "supervisord/tools/admin/backup/backup.h"
#include "supervisord/tools/admin/backup/restore.h"
#include "supervisord/tools/admin/change/apply.h"
#include "supervisord/tools/admin/config/disk.h"
#include "supervisord/tools/admin/config/session.h"
#include "supervisord/tools/admin/garage/lmdb_snapshot.h"
#include "supervisord/tools/admin/keys/key.h"
#include "supervisord/tools/admin/monitor/hook.h"
#include "supervisord/tools/admin/monitor/monitor.h"
#include "supervisord/tools/admin/nodes/node.h"
#include "supervisord/tools/admin/registry/command.h"
#include "supervisord/tools/admin/shared/shared.h"
#include "supervisord/tools/admin/shared/writer.h"
#include "supervisord/tools/admin/tls/certificate_command.h"
#include "supervisord/tools/admin/tls/proxy.h"
#include "supervisord/tools/admin/users/user.h"
#include "supervisord/tools/backup/parser.h"

#define EXIT_USAGE        2
#define EXIT_DENIED       4
#define EXIT_TIMEOUT      5
#define EXIT_PRECONDITION 6

static int run_init(struct admin_call *call, int argc, char **argv, struct err *err)
{
    (void)argv;
    return argc > 0 ? ADMIN_CALL_USAGE_ERROR : admin_shared_create(call, err);
}

/* Runs before reghad starts. A command that holds the lock may be waiting for that start. */
static int run_prepare(struct admin_call *call, int argc, char **argv, struct err *err)
{
    CLEANUP(cleanup_close) const int lock_fd = admin_disk_lock_within(0, err);
    CLEANUP(admin_state_free) struct admin_state *state = NULL;

    (void)argv;
    if (argc > 0 || call->is_dry_run)
        return ADMIN_CALL_USAGE_ERROR;
    if (lock_fd < 0 && access(SETTINGS_APPLIED_PATH, F_OK) == 0)
        return 0;
    (void)unlink(SETTINGS_APPLIED_PATH);
    const int r = admin_state_load(call->out, &state, err);
    if (r < 0 || state->generation.serial == 0)
        return r;
    return admin_disk_record_applied(admin_generation_get_active(&state->generation), call->out,
                                     err);
}

static int run_store(struct admin_call *call, int argc, char **argv, struct err *err)
{
    struct garage_server garage;
    struct minio_server minio;

    (void)argv;
    if (argc > 0)
        return ADMIN_CALL_USAGE_ERROR;
    (void)garage_server_inspect(NULL, &garage); /* reghad reports the saved error. */
    garage_server_replace_hidden_paths(&garage);
    int r = call->is_dry_run ? 0 : garage_server_save(&garage);
    minio_server_inspect(&minio);
    if (r == 0 && !call->is_dry_run)
        r = minio_server_save(&minio);
    return r < 0 ? err_set(err, -r, "cannot save the server's settings: %s", strerror(-r)) : 0;
}

/* reghactl does not offer the last commands: setup, systemd, regha-init and a recipe run them. */
#define INTERNAL_COMMAND_COUNT 7
static const struct command {
    const char *name;
    admin_call_handler *run;
} commands[] = {
    {"apply", admin_apply_run},
    {"certificate", admin_certificate_command_run},
    {"user", admin_user_run},
    {"node", admin_node_run},
    {"backup", admin_backup_run},
    {"restore", admin_restore_run},
    {"import", admin_restore_run_import},
    {"key", admin_key_run},
    {"registry", admin_registry_command_run},
    {"init", run_init},
    {"sync", admin_writer_run},
    {"store", run_store},
    {"prepare", run_prepare},
    {"monitor", admin_monitor_run},
    {"proxy", admin_proxy_run},
    {"find-snapshot", admin_lmdb_snapshot_find},
};

static void print_usage(const struct command *only, FILE *out)
{
    for (const struct command_help *entry = command_help_entries; entry->summary; entry++) {
        if (!only || !entry->name || !command_help_starts_with(entry->name, only->name))
            continue;
        fputs("usage: reghactl ", out);
        command_help_write_synopsis(entry, out);
        fputc('\n', out);
    }
    if (!only || only >= commands + ARRAY_SIZE(commands) - INTERNAL_COMMAND_COUNT)
        fputs(
            "usage: regha-admin init | sync [--offline] | store | prepare | monitor | proxy | find-snapshot DIRECTORY (internal; see reghactl help)\n",
            out);
    fputs(COMMAND_HELP_ADMIN_OPTIONS, out);
}

static bool is_option(const char *argument, const char *short_name, const char *long_name)
{
    return strcmp(argument, short_name) == 0 || strcmp(argument, long_name) == 0;
}

/* Removes the common options from `argv` and returns the number of remaining arguments. */
static int take_common_options(int argc, char **argv, struct admin_call *call, bool *ret_help)
{
    int count = 0;

    for (int i = 1; i < argc; i++) {
        if (is_option(argv[i], "-j", "--json"))
            call->out = stderr;
        else if (is_option(argv[i], "-h", "--help"))
            *ret_help = true;
        else if (strcmp(argv[i], "--dry-run") == 0)
            call->is_dry_run = true;
        else if (strcmp(argv[i], "--force") == 0)
            call->is_forced = true;
        else
            argv[count++] = argv[i];
    }
    argv[count] = NULL;
    return count;
}

static const struct command *find_command(const char *name)
{
    for (size_t i = 0; name && i < ARRAY_SIZE(commands); i++)
        if (strcmp(commands[i].name, name) == 0)
            return &commands[i];
    return NULL;
}

static void print_json(const struct admin_call *call, const char *error)
{
    json_object_object_add(call->json, "changed", json_object_new_boolean(call->is_changed));
    if (error)
        json_object_object_add(call->json, "error", json_object_new_string(error));
    puts(json_object_to_json_string_ext(call->json, JSON_C_TO_STRING_NOSLASHESCAPE));
}

static int get_exit_status(int r)
{
    if (r == -ETIMEDOUT)
        return EXIT_TIMEOUT;
    if (r == -EAGAIN || r == -EPERM)
        return EXIT_PRECONDITION;
    return r < 0 || fflush(stdout) != 0 ? EXIT_FAILURE : EXIT_SUCCESS;
}

static int run_command(const struct command *command, struct admin_call *call, int argc,
                       char **argv)
{
    struct err err = {""};
    int r = admin_session_check_socket(&err);

    if (r == 0)
        r = command->run(call, argc, argv, &err);
    admin_session_finish(call, r);
    if (r == ADMIN_CALL_USAGE_ERROR) {
        print_usage(command, stderr);
        return EXIT_USAGE;
    }
    if (call->json)
        print_json(call, r < 0 ? err.text : NULL);
    if (r < 0)
        fprintf(stderr, "reghactl %s: %s\n", command->name, err.text);
    return get_exit_status(r);
}

int main(int argc, char **argv)
{
    if (secrets_init() < 0)
        return EXIT_FAILURE;

    struct admin_call call = {.out = stdout};
    bool wants_help = false;

    if (argc == 2 && strcmp(argv[1], BACKUP_PARSER_COMMAND) == 0)
        _exit(backup_parser_serve()); /* LeakSanitizer cannot run without privileges. */
    if (argc == 4 && strcmp(argv[1], ADMIN_HOOK_COMMAND) == 0)
        return admin_hook_run(argv[2], argv[3]);
    if (argc == 2 && is_option(argv[1], "-V", "--version")) {
        printf("regha-admin %s\n", version_get());
        return EXIT_SUCCESS;
    }
    struct strbuf line = strbuf_from_buffer(call.command, sizeof(call.command));
    for (int i = 1; i < argc; i++) /* No command takes a secret as an argument. */
        strbuf_add_item(&line, " ", "%s", argv[i]);
    const int count = take_common_options(argc, argv, &call, &wants_help);
    const struct command *command = find_command(argv[0]);
    if (wants_help || !command) {
        print_usage(command, wants_help ? stdout : stderr);
        return wants_help ? EXIT_SUCCESS : EXIT_USAGE;
    }
    if (geteuid() != 0) {
        fprintf(stderr, "reghactl %s: this command must run as root\n", command->name);
        return EXIT_DENIED;
    }
    if (call.out == stderr && !(call.json = json_object_new_object())) {
        fprintf(stderr, "reghactl %s: out of memory\n", command->name);
        return EXIT_FAILURE;
    }
    call.is_read_only = count > 1 && (strcmp(argv[1], "list") == 0 ||
                                      strcmp(argv[1], "show") == 0 || strcmp(argv[1], "ca") == 0);
    umask(022);
    setvbuf(stdout, NULL, _IOLBF, 0); /* Progress must appear in order with errors. */
    const int status = run_command(command, &call, count - 1, argv + 1);
    json_object_put(call.json);
    return status;
}
