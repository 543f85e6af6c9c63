/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/ssh/join.h"

#include <fcntl.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/os/process.h"
#include "supervisord/tools/setup/command.h"
#include "supervisord/tools/setup/prompt.h"

static int execute_script(char *const *argv, const char *token, struct err *err)
{
    int fds[2];

    if (pipe2(fds, O_CLOEXEC) < 0)
        return err_set_from_errno(err, "cannot create a pipe");
    CLEANUP(cleanup_close) const int read_fd = fds[0];
    CLEANUP(cleanup_close) const int write_fd = fds[1];
    if (dprintf(write_fd, "%s\n", token) < 0 || dup2(read_fd, STDIN_FILENO) < 0)
        return err_set_from_errno(err, "cannot pass the token to join-nodes");
    execv(argv[0], argv);
    return err_set_from_errno(err, "cannot run join-nodes");
}

int setup_ssh_join_offer(const struct setup_options *options, struct admin_invite *invite,
                         struct err *err)
{
    char script[PATH_MAX];
    char *argv[SETTINGS_NODES_MAX + 2] = {script};
    struct err ignored_err;

    if (invite->node_count == 0 || options->assume_yes || options->prints_json ||
        !setup_prompt_has_terminal())
        return 0;
    /* The nodes fetch their configuration from reghad. */
    if (process_find_program("", "join-nodes", script, &ignored_err) < 0 ||
        !setup_command_check_unit_state("is-active", "reghad.service"))
        return 0;

    fputs("\nSetup can install this directory's packages and run the join line on", stdout);
    for (size_t i = 0; i < invite->node_count; i++) {
        argv[i + 1] = invite->addresses[i];
        printf("%s %s", i > 0 ? "," : "", invite->addresses[i]);
    }
    puts(".\nFirst save any password or key above, because more output follows.");
    if (!setup_prompt_confirm("Do that now, with your ssh?", true))
        return 0;
    return execute_script(argv, invite->token, err);
}
