/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/supervisord/simulation/commands.h"

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/os/file_save.h"
#include "supervisord/tools/admin/change/apply.h"
#include "supervisord/tools/admin/change/change.h"
#include "supervisord/tools/admin/keys/key.h"
#include "supervisord/tools/admin/nodes/join.h"
#include "supervisord/tools/admin/nodes/join_file.h"
#include "supervisord/tools/admin/nodes/node.h"
#include "supervisord/tools/admin/shared/shared.h"
#include "tests/supervisord/simulation/counters.h"
#include "tests/supervisord/simulation/daemon.h"
#include "tests/supervisord/simulation/installed.h"
#include "tests/supervisord/simulation/invariants.h"
#include "tests/supervisord/simulation/network.h"
#include "tests/supervisord/simulation/scheduler.h"
#include "tests/supervisord/simulation/trace.h"

#define JOIN_FILE_PATH "/run/regha.join"

struct command {
    char line[96];
    int (*run)(struct command *command, struct admin_call *call, struct err *err);
    bool needs_majority; /* Success means that the node had the cluster's current files. */
    enum sim_file file;
    unsigned mark;
    const char *extra_line;
    const struct sim_machine *node;
    const struct sim_inode *join_file;
    int result;
};

static struct err last_error;

const char *sim_commands_get_last_error(void)
{
    return last_error.text;
}

static void run_process(void *data)
{
    struct command *command = data;
    const struct sim_machine *machine = sim_current_machine();
    const struct sim_marks earlier = sim_history.acknowledged;
    struct admin_call call = {.out = sim_trace_stream()};
    struct err err = {""};

    sim_trace("$ %s", command->line);
    command->result = command->run(command, &call, &err);
    last_error = err;
    if (command->result < 0) {
        sim_trace("\"%s\" fails: %s", command->line, err.text);
        return;
    }
    sim_trace("\"%s\" succeeds", command->line);
    if (!command->needs_majority)
        return;
    sim_counters_add(SIM_CHANGES, call.is_changed);
    sim_invariants_acknowledge(machine, earlier, command->mark);
    if (command->mark && (sim_history.foreign & sim_network.split & sim_machine_bit(machine)))
        sim_marks_add(&sim_history.foreign_marks, command->mark);
}

static int execute(struct sim_machine *machine, struct command *command)
{
    static unsigned running_count;

    command->result = -EINTR;
    if (!machine->is_on)
        return -EINTR;
    sim_counters_add(SIM_CONCURRENT_COMMANDS, running_count++ > 0);
    sim_process_join(sim_process_start(machine, SIM_PROCESS_COMMAND, run_process, command));
    running_count--;
    if (command->result < 0)
        sim_count(SIM_FAILED_COMMANDS);
    return command->result;
}

/* The product's commands. */

static admin_call_handler *find_handler(const char *name)
{
    if (strcmp(name, "init") == 0)
        return admin_shared_create;
    if (strcmp(name, "apply") == 0)
        return admin_apply_run;
    if (strcmp(name, "key rotate") == 0)
        return admin_key_run;
    if (strcmp(name, "node add") == 0)
        return admin_node_add;
    return strcmp(name, "node replace") == 0 ? admin_node_replace : admin_node_remove;
}

static int run_line(struct command *command, struct admin_call *call, struct err *err)
{
    char words[sizeof(command->line)], *rest = words, *argv[16];
    int argc = 0;
    struct cli_line line;

    memcpy(words, command->line, sizeof(words));
    while (rest)
        argv[argc++] = strsep(&rest, " ");
    if (cli_line_parse(
            &(struct cli_line_input){argv, (size_t)argc, .programs = CLI_ADMIN | CLI_SERVICE},
            &line) < 0)
        abort();
    call->line = &line;
    call->is_forced = cli_line_has(&line, "--force");
    const int r = find_handler(line.command->name)(call, err);
    call->line = NULL;
    return r;
}

int sim_commands_run(struct sim_machine *machine, const char *format, ...)
{
    struct command command = {.run = run_line};
    va_list args;

    va_start(args, format);
    vsnprintf(command.line, sizeof(command.line), format, args);
    va_end(args);
    command.needs_majority = strcmp(command.line, "apply") == 0 || strstr(command.line, "rotate") ||
                             (strstr(command.line, "remove") && !strstr(command.line, "--force"));
    return execute(machine, &command);
}

/* Changes of one file. */

static int put_mark(const struct command *command, struct admin_change *change, struct err *err)
{
    static const enum admin_access accesses[SIM_FILE_COUNT] = {
        [SIM_FILE_NOTES] = ADMIN_ACCESS_ROOT,
        [SIM_FILE_REGHA_CONF] = ADMIN_ACCESS_PUBLIC,
        [SIM_FILE_CONFIG_YML] = ADMIN_ACCESS_REGISTRY};
    const char *path = sim_config_paths[command->file];
    char text[8 * SIM_MARKS_MAX];

    snprintf(text, sizeof(text), "%s%s#%u\n", admin_change_get(change, path)->data,
             command->extra_line, command->mark);
    return admin_change_put(change, path, text, accesses[command->file], err);
}

static int put_role(const struct sim_machine *node, struct admin_change *change, struct err *err)
{
    const char *old_text = admin_change_get(change, ADMIN_REGHA_CONF)->data;
    const char *entry = strstr(old_text, node->address);
    char text[8 * SIM_MARKS_MAX];

    if (!entry)
        return err_set(err, ENOENT, "there is no node %s", node->name);
    const char *options = strchr(entry, ';') + 1, *end = strchr(options, '}');
    snprintf(text, sizeof(text), "%.*s %s%s", (int)(options - old_text), old_text,
             end == options + 1 ? "witness = true; " : "", end);
    return admin_change_put(change, ADMIN_REGHA_CONF, text, ADMIN_ACCESS_PUBLIC, err);
}

static int run_change(struct command *command, struct admin_call *call, struct err *err)
{
    struct admin_change *change = NULL;
    int r = admin_shared_is_enabled() ? admin_change_begin(call, &change, err)
                                      : err_set(err, EPERM, "this machine has not joined");

    if (r == 0 && command->mark)
        r = put_mark(command, change, err);
    if (r == 0 && command->node)
        r = put_role(command->node, change, err);
    if (r == 0)
        r = admin_change_commit(change, err);
    admin_change_free(change);
    return r;
}

static int change_file(struct sim_machine *machine, enum sim_file file, const char *extra_line)
{
    struct command command = {.run = run_change,
                              .needs_majority = true,
                              .file = file,
                              .mark = sim_marks_next(),
                              .extra_line = extra_line};

    snprintf(command.line, sizeof(command.line), "%s %s with #%u",
             extra_line[0] != '\0' ? "break" : "change", strrchr(sim_config_paths[file], '/') + 1,
             command.mark);
    return execute(machine, &command);
}

int sim_commands_change(struct sim_machine *machine, enum sim_file file)
{
    return change_file(machine, file, "");
}

int sim_commands_break_registry(struct sim_machine *machine)
{
    return change_file(machine, SIM_FILE_CONFIG_YML, SIM_CONFIG_BROKEN_LINE);
}

int sim_commands_change_role(struct sim_machine *machine, const struct sim_machine *node)
{
    struct command command = {.run = run_change, .needs_majority = true, .node = node};

    snprintf(command.line, sizeof(command.line), "change the role of %s", node->name);
    return execute(machine, &command);
}

int sim_commands_change_nothing(struct sim_machine *machine)
{
    struct command command = {.line = "change nothing", .run = run_change, .needs_majority = true};

    return execute(machine, &command);
}

/* Joining. */

/* The simulator has no tickets, so a join file carries the export. */
static int run_export(struct command *command, struct admin_call *, struct err *err)
{
    static struct admin_snapshot files;
    CLEANUP(cleanup_free_string) char *export = NULL, *text = NULL;
    size_t export_bytes, text_bytes;
    int r = admin_shared_export(&export, &export_bytes, err);

    if (r < 0)
        return r;
    files =
        (struct admin_snapshot){1, {{"shared", export, export_bytes, "root", "root", .mode = 0}}};
    FILE *stream = open_memstream(&text, &text_bytes);
    admin_join_file_format(&files, stream);
    fclose(stream);
    r = file_save_bytes(&(struct file_replace_params){.path = JOIN_FILE_PATH,
                                                      .mode = 0600,
                                                      .flags = FILE_SAVE_MAKE_PARENTS},
                        text, text_bytes, err);
    command->join_file = sim_disk_find(&sim_current_machine()->disk->live, JOIN_FILE_PATH);
    return r;
}

static int install_join_file(struct admin_call *call, struct err *err)
{
    struct admin_join *join = NULL;
    int r = admin_join_load(JOIN_FILE_PATH, &join, err);

    if (r >= 0)
        r = admin_join_compare(join, err);
    if (r == 0)
        r = admin_join_install(join, call, err);
    admin_join_free(join);
    return r;
}

static int run_join(struct command *command, struct admin_call *call, struct err *err)
{
    struct sim_machine *machine = sim_current_machine();
    const struct sim_entry place = sim_disk_resolve(&machine->disk->live, NULL, JOIN_FILE_PATH);

    sim_disk_append(sim_disk_create(machine->disk, &place, command->join_file->mode),
                    command->join_file->bytes, command->join_file->length);
    sim_history.foreign |= sim_machine_bit(machine);
    sim_history.must_join |= sim_machine_bit(machine);
    int r = install_join_file(call, err);
    if (r == -EBUSY) {
        sim_trace("the operator stops reghad, because %s", err->text);
        sim_daemon_stop(machine);
        r = install_join_file(call, err);
    }
    sim_daemon_start(machine);
    sim_machine_start_writer(machine);
    if (r < 0)
        return r;
    sim_history.foreign &= ~sim_machine_bit(machine);
    sim_history.must_join &= ~sim_machine_bit(machine);
    sim_invariants_forget_state(machine);
    return 0;
}

int sim_commands_join(struct sim_machine *machine, struct sim_machine *source)
{
    struct command command = {.line = "setup --write-join-file", .run = run_export};
    const int r = execute(source, &command);

    if (r < 0)
        return r;
    snprintf(command.line, sizeof(command.line), "setup --join (from %s)", source->name);
    command.run = run_join;
    return execute(machine, &command);
}
