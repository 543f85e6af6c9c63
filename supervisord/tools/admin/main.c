/* SPDX-License-Identifier: GPL-2.0-or-later */
/* regha-admin - the commands of reghactl that change the configuration as root; see reghactl(1). */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <json.h>

#include "base/cleanup.h"
#include "base/cli/help.h"
#include "base/macro.h"
#include "base/os/secrets.h"
#include "base/os/trace.h"
#include "base/os/version.h"
#include "base/strbuf.h"
#include "supervisord/settings/applied.h"
#include "supervisord/settings/garage_server.h"
#include "supervisord/settings/minio_server.h"
#include "supervisord/settings/node_programs.h"
#include "supervisord/tools/admin/backup/backup.h"
#include "supervisord/tools/admin/backup/restore.h"
#include "supervisord/tools/admin/cache/add.h"
#include "supervisord/tools/admin/cache/list.h"
#include "supervisord/tools/admin/cache/remove.h"
#include "supervisord/tools/admin/certbot/command.h"
#include "supervisord/tools/admin/change/apply.h"
#include "supervisord/tools/admin/change/cluster_state.h"
#include "supervisord/tools/admin/check/command.h"
#include "supervisord/tools/admin/config/disk.h"
#include "supervisord/tools/admin/config/session.h"
#include "supervisord/tools/admin/garage/lmdb_snapshot.h"
#include "supervisord/tools/admin/keys/key.h"
#include "supervisord/tools/admin/migration/gc_pause.h"
#include "supervisord/tools/admin/monitor/hook.h"
#include "supervisord/tools/admin/monitor/monitor.h"
#include "supervisord/tools/admin/nodes/node.h"
#include "supervisord/tools/admin/nodes/restart.h"
#include "supervisord/tools/admin/proxy/command.h"
#include "supervisord/tools/admin/proxy/update.h"
#include "supervisord/tools/admin/registry/command.h"
#include "supervisord/tools/admin/revisions/revision.h"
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

/* Runs before reghad starts. A command that holds the lock may be waiting for that start. */
static int run_prepare(struct admin_call *call, struct err *err)
{
    CLEANUP(cleanup_close) const int lock_fd = admin_disk_lock_within(0, err);
    CLEANUP(admin_state_free) struct admin_state *state = NULL;

    if (call->is_dry_run)
        return err_set(err, ADMIN_CALL_EUSAGE, "this command has no --dry-run");
    if (lock_fd < 0 && access(SETTINGS_APPLIED_PATH, F_OK) == 0)
        return 0;
    (void)unlink(SETTINGS_APPLIED_PATH);
    const int r = admin_state_load(call->out, &state, err);
    if (r < 0 || state->generation.serial == 0)
        return r;
    return admin_disk_record_applied(admin_generation_get_active(&state->generation), call->out,
                                     err);
}

static int run_store(struct admin_call *call, struct err *err)
{
    struct garage_server garage;
    struct minio_server minio;

    (void)garage_server_inspect(NULL, &garage); /* reghad reports the saved error. */
    garage_server_replace_hidden_paths(&garage);
    int r = call->is_dry_run ? 0 : garage_server_save(&garage);
    minio_server_inspect(&minio);
    if (r == 0 && !call->is_dry_run)
        r = minio_server_save(&minio);
    return r < 0 ? err_set(err, -r, "cannot save the server's settings: %s", strerror(-r)) : 0;
}

static int run_programs(struct admin_call *call, struct err *err)
{
    const int r = call->is_dry_run ? 0 : node_programs_save_replaced("/proc", NODE_PROGRAMS_REPORT);

    return r < 0 ? err_set(err, -r, "cannot save " NODE_PROGRAMS_REPORT ": %s", strerror(-r)) : 0;
}

/* base/cli/table.c describes these commands. */
static const struct {
    const char *name;
    admin_call_handler *run;
} handlers[] = {
    {"apply", admin_apply_run},
    {"check", admin_check_command_run},
    {"certificate show", admin_certificate_command_show},
    {"certificate ca", admin_certificate_command_ca},
    {"certificate renew", admin_certificate_command_renew},
    {"certificate install", admin_certificate_command_install},
    {"certificate replace-ca", admin_certificate_command_replace_ca},
    {"certificate certbot", admin_certbot_command_run},
    {"user add", admin_user_add},
    {"user passwd", admin_user_passwd},
    {"user remove", admin_user_remove},
    {"user list", admin_user_list},
    {"user enable-roles", admin_user_enable_roles},
    {"user rotate-key", admin_user_rotate_key},
    {"node add", admin_node_add},
    {"node replace", admin_node_replace},
    {"node remove", admin_node_remove},
    {"node restart", admin_restart_run},
    {"backup", admin_backup_run},
    {"backup init", admin_backup_run_init},
    {"backup list", admin_backup_run_list},
    {"backup check", admin_backup_run_check},
    {"backup prune", admin_backup_run_prune},
    {"backup follow", admin_backup_run_follow},
    {"backup promote", admin_backup_run_promote},
    {"backup demote", admin_backup_run_demote},
    {"restore", admin_restore_run},
    {"import", admin_restore_run_import},
    {"key rotate", admin_key_run},
    {"registry upgrade", admin_registry_command_upgrade},
    {"registry downgrade", admin_registry_command_downgrade},
    {"cache add", admin_cache_add_run},
    {"cache list", admin_cache_list_run},
    {"cache remove", admin_cache_remove_run},
    {"revision list", admin_revision_list},
    {"revision diff", admin_revision_diff},
    {"revision restore", admin_revision_restore},
    {"init", admin_shared_create},
    {"sync", admin_writer_run},
    {"store", run_store},
    {"programs", run_programs},
    {"prepare", run_prepare},
    {"finish-gc", admin_migration_gc_pause_finish},
    {"monitor", admin_monitor_run},
    {"proxy", admin_proxy_run},
    {"proxy rules", admin_proxy_command_rules},
    {"proxy web", admin_proxy_command_web},
    {"update-proxy", admin_proxy_update_run},
    {"find-snapshot", admin_lmdb_snapshot_find},
};

static bool is_option(const char *argument, const char *short_name, const char *long_name)
{
    return strcmp(argument, short_name) == 0 || strcmp(argument, long_name) == 0;
}

static bool wants_help(int argc, char **argv)
{
    for (int i = 1; i < argc; i++)
        if (is_option(argv[i], "-h", "--help"))
            return true;
    return false;
}

/* `command` is NULL if the arguments name none. */
static void print_help(const struct cli_command *command, FILE *out)
{
    if (command) {
        cli_help_write_command(command, out);
        return;
    }
    fputs("usage: regha-admin COMMAND (internal; see reghactl help)\n\n", out);
    CLI_TABLE_FOR_EACH (entry, CLI_SERVICE)
        cli_help_write_line(entry, out);
}

static int run_handler(struct admin_call *call, struct err *err)
{
    for (size_t i = 0; i < ARRAY_SIZE(handlers); i++)
        if (strcmp(handlers[i].name, call->line->command->name) == 0)
            return handlers[i].run(call, err);
    return err_set(err, ENOSYS, "the command has no handler");
}

static void print_error(const struct cli_command *command, const char *text)
{
    fprintf(stderr, "reghactl %.*s: %s\n", (int)strcspn(command->name, " "), command->name, text);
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

static int run_command(struct admin_call *call)
{
    struct err err = {""};
    int r = admin_session_check_socket(&err);

    if (r == 0)
        r = admin_cluster_state_check_line(call->line, &err);
    if (r == 0)
        r = run_handler(call, &err);
    admin_session_finish(call, r);
    if (r == -ADMIN_CALL_EUSAGE) {
        cli_help_write_usage_error(call->line->command, err.text, stderr);
        return EXIT_USAGE;
    }
    if (call->json)
        print_json(call, r < 0 ? err.text : NULL);
    if (r < 0)
        print_error(call->line->command, err.text);
    return get_exit_status(r);
}

static int run_line(const struct cli_line *line, char **argv)
{
    const bool prints_json = cli_line_has(line, "--json");
    struct admin_call call = {
        .line = line,
        .is_dry_run = cli_line_has(line, "--dry-run"),
        .is_forced = cli_line_has(line, "--force"),
        .is_read_only = line->command->is_read_only,
        .out = prints_json ? stderr : stdout,
        .json = prints_json ? json_object_new_object() : NULL,
    };
    struct strbuf text = strbuf_from_buffer(call.command, sizeof(call.command));

    if (prints_json && !call.json) {
        print_error(line->command, "out of memory");
        return EXIT_FAILURE;
    }
    while (*++argv) /* No command takes a secret as an argument. */
        strbuf_add_item(&text, " ", "%s", *argv);
    if (cli_line_has(line, "--verbose"))
        trace_enable();
    umask(022);
    setvbuf(stdout, NULL, _IOLBF, 0); /* Progress must appear in order with errors. */
    const int status = run_command(&call);
    json_object_put(call.json);
    return status;
}

int main(int argc, char **argv)
{
    if (secrets_init() < 0)
        return EXIT_FAILURE;

    const struct cli_line_input input = {argv + 1, (size_t)argc - 1,
                                         .programs = CLI_ADMIN | CLI_SERVICE};
    struct cli_line line;

    if (argc == 2 && strcmp(argv[1], BACKUP_PARSER_COMMAND) == 0)
        _exit(backup_parser_serve()); /* LeakSanitizer cannot run without privileges. */
    if (argc == 4 && strcmp(argv[1], ADMIN_HOOK_COMMAND) == 0)
        return admin_hook_run(argv[2], argv[3]);
    if (argc == 2 && is_option(argv[1], "-V", "--version")) {
        printf("regha-admin %s\n", version_get());
        return EXIT_SUCCESS;
    }
    const int r = cli_line_parse(&input, &line);
    if (wants_help(argc, argv)) {
        print_help(line.command, stdout);
        return EXIT_SUCCESS;
    }
    if (!line.command) {
        print_help(NULL, stderr);
        return EXIT_USAGE;
    }
    if (geteuid() != 0) {
        print_error(line.command, "this command must run as root");
        return EXIT_DENIED;
    }
    if (r < 0) {
        cli_help_write_usage_error(line.command, line.err.text, stderr);
        return EXIT_USAGE;
    }
    return run_line(&line, argv);
}
