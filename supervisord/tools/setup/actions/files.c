/* SPDX-License-Identifier: GPL-2.0-or-later */
/* files - the actions on the configuration, and on the records from which a command is repeated. */
#include <dirent.h>
#include <errno.h>
#include <glob.h>
#include <string.h>
#include <unistd.h>

#include "base/macro.h"
#include "base/os/file_save.h"
#include "base/os/process.h"
#include "base/strbuf.h"
#include "supervisord/settings/garage_toml.h"
#include "supervisord/tools/admin/backup/rebuild_pin.h"
#include "supervisord/tools/admin/config/disk.h"
#include "supervisord/tools/admin/proxy/nginx.h"
#include "supervisord/tools/admin/shared/shared.h"
#include "supervisord/tools/admin/users/roles.h"
#include "supervisord/tools/setup/actions/action.h"
#include "supervisord/tools/setup/adopt/adoption.h"
#include "supervisord/tools/setup/adopt/cutover.h"
#include "supervisord/tools/setup/choices/draft/record.h"
#include "supervisord/tools/setup/model/config.h"
#include "supervisord/tools/setup/plan/edits.h"
#include "supervisord/tools/setup/system/aside.h"
#include "supervisord/tools/setup/system/command.h"
#include "supervisord/tools/setup/system/firewall/firewall_record.h"
#include "supervisord/tools/setup/system/garage/config.h"
#include "supervisord/tools/setup/system/terminal/admins.h"
#include "supervisord/tools/setup/system/terminal/interrupt.h"

/* The records. */

/* The answers could not reproduce the operator's own config.yml, and a reset needs systemd. */
static bool founds_draft(const struct setup_facts *facts)
{
    return !facts->machine->settings && facts->machine->needs_new_registry_config &&
           facts->choices->enables[SETUP_FEATURE_SHARED_CONFIG] && !facts->choices->adoption &&
           setup_command_has_systemd();
}

static void describe_answers(const struct setup_facts *facts)
{
    if (founds_draft(facts))
        puts("  save the answers in " SETUP_RECORD_PATH);
}

/* Also removes the records of another command that was interrupted before it wrote regha.conf. */
static int save_answers(struct setup_execution *run, struct err *err)
{
    const struct setup_facts *facts = run->facts;
    const int r =
        facts->machine->is_reghad_running
            ? 0
            : file_save_text(SETUP_MACHINE_UNFINISHED_PATH, "", 0600, FILE_SAVE_MAKE_PARENTS, err);

    if (r < 0)
        return r;
    if (facts->is_new_node)
        setup_adopt_record_remove();
    if (founds_draft(facts))
        return setup_record_save(facts->choices, err);
    if (!facts->machine->settings || facts->machine->join)
        setup_record_remove();
    return 0;
}

static int begin_adoption(struct setup_execution *run, struct err *err)
{
    return setup_adopt_record_save(&run->facts->choices->adoption->record, err);
}

static int abandon_adoption(const struct setup_reset *reset, struct err *err)
{
    if (setup_adopt_cutover_abandon(reset->options, err) < 0)
        fprintf(stderr, "Warning: %s.\n", err->text);
    return 0;
}

/* The copy of config.yml. */

static void describe_copy(const struct setup_facts *facts)
{
    printf("  keep a copy of the current %s\n", facts->machine->registry_path);
}

static int keep_copy(struct setup_execution *run, struct err *err)
{
    return admin_disk_keep_copy(run->facts->machine->registry_path, run->call->out, err);
}

/* Writing the configuration. */

static void describe_files(const struct setup_facts *facts)
{
    const struct setup_machine *machine = facts->machine;
    /* The commit to a running reghad lists the files itself. */
    const bool commit_follows = machine->is_reghad_running && !machine->join &&
                                facts->options->assume_yes && !facts->options->dry_run;

    for (const char *line = facts->file_changes; *line && !commit_follows; line += *line == '\n') {
        const int length = (int)strcspn(line, "\n");
        /* The indented lines are a diff, which is of no use for a file that is replaced whole. */
        if (machine->join)
            printf("%.*s\n", length, line);
        else if (*line != ' ' || !machine->needs_new_registry_config)
            printf("  %.*s\n", length, line);
        line += length;
    }
}

/* Prints the lines of the preview that are not about a file, such as warnings and the login's URL. */
static void summarize_files(const struct setup_facts *facts)
{
    for (const char *line = facts->file_changes; *line; line += *line == '\n') {
        const int length = (int)strcspn(line, "\n");

        if (*line != ' ' && !string_has_prefix(line, "add /") &&
            !string_has_prefix(line, "change /"))
            printf("  %.*s\n", length, line);
        line += length;
    }
}

static void describe_roles(const struct setup_facts *facts)
{
    const struct setup_machine *machine = facts->machine;

    printf("  turn on roles: clients must also reach TCP port %u of the VIP, on every node\n",
           requirements_get_port(&facts->needs.list, REQUIREMENT_SERVICE_LOGIN));
    if (!machine->has_login)
        return;
    puts("    (the existing users keep their passwords and become admins;\n"
         "    " ADMIN_ROLES_INTERRUPTION_TEXT ")");
    setup_admins_print(machine->registry.htpasswd_path, stdout);
}

static int commit_files(struct setup_execution *run, struct admin_call *call, struct err *err)
{
    const struct setup_facts *facts = run->facts;
    struct setup_password password = {.user = ""};
    struct admin_change *change;
    int r = admin_change_begin(call, &change, err);

    if (r < 0)
        return r;
    change->may_be_unconfirmed = true;
    r = setup_edits_stage(facts->machine, facts->choices, change, &password.secret, err);
    const bool adds_user = r == 0 && password.secret.text[0] != '\0';
    if (adds_user) {
        /* That of another user, from an interrupted run. */
        setup_password_report(&run->secrets.password, call);
        memcpy(password.user, facts->choices->login_user, sizeof(password.user));
        r = setup_password_save(&password, err);
    }
    if (r == 0)
        r = admin_change_commit(change, err);
    /* After a timeout the change may still take effect. */
    if (adds_user && (r == 0 || r == -ETIMEDOUT))
        run->secrets.password = password;
    else if (adds_user)
        setup_password_remove_file();
    admin_change_free(change);
    return r;
}

static int write_files(struct setup_execution *run, struct err *err)
{
    const struct setup_machine *machine = run->facts->machine;
    struct admin_call quiet_call = *run->call;

    if (machine->join)
        return admin_join_install(machine->join, run->call, err);
    if (machine->is_reghad_running)
        return commit_files(run, run->call, err);
    /* Without reghad there is no progress to show, and the plan has listed the files. */
    quiet_call.out = fopen("/dev/null", "we");
    if (!quiet_call.out)
        return err_set_from_errno(err, "cannot open /dev/null");
    /* The next run would refuse a config.yml whose keys and certificates are missing. */
    SETUP_INTERRUPT_BLOCK_IN_SCOPE();
    const int r = commit_files(run, &quiet_call, err);
    fclose(quiet_call.out);
    return r;
}

/* Moving it aside. Only runtime files are deleted. */

static void describe_files_undo(const struct setup_reset *reset)
{
    printf("  move this node's configuration, users and keys to %s\n", reset->target);
}

/* regha.conf is left for the end. A corrected draft keeps its firewall rules, and their record. */
static bool should_stay(const char *path)
{
    return strcmp(path, ADMIN_REGHA_CONF) == 0 || strcmp(path, SETUP_FIREWALL_RECORD_UFW) == 0 ||
           strcmp(path, SETUP_FIREWALL_RECORD_FIREWALLD) == 0 ||
           (strcmp(path, ADMIN_LOCAL_DIR) == 0 && setup_firewall_record_exists());
}

/* The directory itself stays, because it may be a mount point. */
static int move_entries(const struct setup_reset *reset, const char *directory, struct err *err)
{
    DIR *dir = opendir(directory);
    char path[PATH_MAX];
    int r = 0;

    if (!dir)
        return errno == ENOENT ? 0 : err_set_from_errno(err, "cannot open %s", directory);
    for (const struct dirent *entry; r == 0 && (entry = readdir(dir));) {
        if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0)
            continue;
        r = setup_aside_join_path(path, directory, entry->d_name, err);
        if (r == 0 && !should_stay(path))
            r = setup_aside_move(reset->target, path, err);
    }
    closedir(dir);
    return r;
}

/* Once regha.conf is gone, the marker would make the operator's Garage look like a purged node's. */
static int disown_garage(struct err *err)
{
    char directory[PATH_MAX];
    const char *const command[] = {
        "sed", "-i", "--follow-symlinks", ("/" SETUP_GARAGE_MARKER_TEXT "/d"), GARAGE_TOML_PATH,
        NULL};

    if (setup_garage_server_find_directory(directory) &&
        process_run(command, STDERR_FILENO, STDERR_FILENO) != 0)
        return err_set(err, EIO, "cannot remove setup's comment from " GARAGE_TOML_PATH);
    return 0;
}

/* A new setup would adopt these files. It reads no config.yml at another path. */
static int move_registry_files(const struct setup_reset *reset, struct err *err)
{
    static const char *const names[] = {"tls.crt",   "tls.key",  "token.crt",
                                        "token.key", "htpasswd", "config.yml"};
    char path[PATH_MAX];
    int r = 0;

    for (size_t i = 0; r == 0 && i < ARRAY_SIZE(names); i++) {
        r = setup_aside_join_path(path, SETUP_CONFIG_REGISTRY_DIR, names[i], err);
        if (r == 0)
            r = setup_aside_move(reset->target, path, err);
    }
    return r;
}

/* The daemons would resume from their runtime files, and reghad would serve the old join tickets. */
static int clear_runtime_files(struct err *err)
{
    if (access(PROCESS_RUNTIME_DIR, F_OK) < 0)
        return 0;
    return setup_command_run(err, "find " PROCESS_RUNTIME_DIR " -xdev -mindepth 1 -delete");
}

static int remove_client_filter(struct err *err)
{
    char program[PATH_MAX];
    const char *const command[] = {program, "--remove-filter", NULL};
    const int r = process_find_program("", "regha-net", program, err);

    if (r == 0 && process_run(command, STDERR_FILENO, STDERR_FILENO) != 0)
        return err_set(err, EIO, "cannot remove the nftables rules of allowed_networks");
    return r;
}

static int restore_system(struct err *err)
{
    if (!setup_command_has_systemd())
        return 0;
    const int r = setup_command_run(err, "systemd-tmpfiles --create regha.conf");
    return r < 0 ? r : setup_command_run(err, "systemctl daemon-reload");
}

/* A file moves after those that it names, so that a reset can be repeated after a failure. */
static int move_files_aside(const struct setup_reset *reset, struct err *err)
{
    static const char *const directories[] = {PROCESS_STATE_DIR, ADMIN_REGHA_DIR, ADMIN_LOCAL_DIR};
    int r = disown_garage(err);

    if (r == 0 && reset->uses_registry_dir)
        r = move_registry_files(reset, err);
    for (size_t i = 0; r == 0 && i < ARRAY_SIZE(directories); i++)
        r = move_entries(reset, directories[i], err);
    if (r == 0)
        r = remove_client_filter(err);
    if (r == 0)
        r = clear_runtime_files(err);
    if (r == 0)
        r = restore_system(err);
    return r < 0 ? r : setup_aside_move(reset->target, ADMIN_REGHA_CONF, err);
}

static void describe_remaining_files(const struct setup_reset *reset)
{
    for (size_t i = 0; reset->settings && i < reset->settings->registry_count; i++) {
        const char *path = reset->settings->registries[i].params.config_path;

        if (strcmp(path, SETUP_CONFIG_REGISTRY_PATH) != 0 && access(path, F_OK) == 0)
            printf("  %s, and the files that it names\n", path);
    }
    if (reset->uses_registry_dir)
        puts("  any " SETUP_CONFIG_REGISTRY_UNIT
             " disabled, and without " SETUP_CONFIG_REGISTRY_PATH);
}

/* Restoring it from a backup. */

static ino_t find_inode(const char *path)
{
    struct stat status;

    return lstat(path, &status) == 0 ? status.st_ino : 0;
}

/* The installation keeps a replaced file as a hard link, so the inode identifies that copy. */
static bool put_back(const char *path, ino_t former_inode)
{
    char pattern[PATH_MAX];
    glob_t copies;

    if (find_inode(path) == former_inode)
        return true;
    if (former_inode == 0)
        return unlink(path) == 0;
    if (strbuf_format_exact(pattern, sizeof(pattern), "%s.before-setup*", path) < 0 ||
        glob(pattern, 0, NULL, &copies) != 0)
        return false;
    for (size_t i = 0; i < copies.gl_pathc; i++)
        if (find_inode(copies.gl_pathv[i]) == former_inode)
            (void)rename(copies.gl_pathv[i], path);
    globfree(&copies);
    return find_inode(path) == former_inode;
}

static void describe_saved_files(const struct setup_facts *facts)
{
    (void)admin_join_print_plan(facts->saved->config, stdout);
}

static int restore_files(struct setup_execution *run, struct err *err)
{
    struct setup_saved_config *saved = run->facts->saved;
    const bool is_explicit = run->facts->options->restore_snapshot != NULL;

    for (size_t i = 0; i < saved->config->files.count; i++)
        saved->former_inodes[i] = find_inode(saved->config->files.files[i].path);
    saved->former_pin = admin_rebuild_pin_read();
    setup_record_remove();
    const int r = admin_join_install(saved->config, run->call, err);
    return r < 0 ? r : admin_rebuild_pin_write(is_explicit ? "" : saved->snapshot, false, err);
}

static int remove_restored_files(const struct setup_reset *reset, struct err *err)
{
    const struct admin_snapshot *files = &reset->saved->config->files;
    const struct admin_rebuild_pin *pin = &reset->saved->former_pin;
    struct json_object *draft = reset->saved->former_draft;

    for (size_t i = 0; i < files->count; i++)
        if (!put_back(files->files[i].path, reset->saved->former_inodes[i]))
            return err_set(
                err, EIO,
                "cannot undo the change of %s; `reghactl reset` moves the restored files aside",
                files->files[i].path);
    puts("The restored files were removed again.");
    const int r = admin_rebuild_pin_write(pin->snapshot, pin->is_released, err);
    return r < 0 || !draft ? r : setup_record_write(draft, err);
}

/* Sharing it. */

/* By now, a rebuild has installed nginx and the saved files, and regha.conf can still be edited. */
static int test_proxy_rules(struct setup_execution *run, struct err *err)
{
    struct admin_snapshot files = {.count = 0};
    struct arena *arena = arena_new();

    if (!arena)
        return err_set(err, ENOMEM, "out of memory");
    int r = admin_disk_read_file(&files, arena, ADMIN_PROXY_RULES, err);
    if (r == 0)
        r = admin_nginx_test_saved_rules(&files, &run->facts->settings->registries[0], stdout, err);
    arena_free(arena);
    if (r < 0)
        puts("Correct " ADMIN_PROXY_RULES ", or remove proxy_rules from " ADMIN_REGHA_CONF "\n"
             "to go on without the rules. Then continue with: reghactl setup --shared-config");
    return r;
}

static int share_config(struct setup_execution *run, struct err *err)
{
    return admin_shared_create(run->call, err);
}

const struct setup_action_type setup_actions_for_files[SETUP_ACTION_COUNT] = {
    [SETUP_ACTION_SAVE_ANSWERS] = {"save-answers", .describe = describe_answers,
                                   .execute = save_answers},
    [SETUP_ACTION_BEGIN_ADOPTION] =
        {"begin-adoption", .text = "record the adoption's progress in " SETUP_ADOPT_RECORD_PATH,
         .execute = begin_adoption, .undo = abandon_adoption},
    [SETUP_ACTION_KEEP_CONFIG] =
        {"keep-config", .describe = describe_copy, .execute = keep_copy,
         .remaining_files = {"{" SETUP_CONFIG_REGISTRY_DIR "/*," GARAGE_TOML_PATH "}.before-setup*",
                             "the copy of a file that setup has replaced"}},
    [SETUP_ACTION_WRITE_FILES] = {"write-files", .describe = describe_files,
                                  .summarize = summarize_files, .execute = write_files,
                                  .describe_undo = describe_files_undo, .undo = move_files_aside,
                                  .undo_moves_files = true,
                                  .describe_remains = describe_remaining_files},
    [SETUP_ACTION_RESTORE_FILES] = {"restore-files", .describe = describe_saved_files,
                                    .execute = restore_files, .undo = remove_restored_files,
                                    .undo_moves_files = true},
    [SETUP_NOTE_ROLES] = {"roles", .describe = describe_roles, .is_always_shown = true},
    [SETUP_ACTION_TEST_PROXY_RULES] = {"test-proxy-rules", .changes_nothing = true,
                                       .execute = test_proxy_rules},
    [SETUP_ACTION_SHARE_CONFIG] =
        {"share-config",
         .text = "share the configuration: root on any node can then change it for all",
         .is_always_shown = true, .execute = share_config},
};
