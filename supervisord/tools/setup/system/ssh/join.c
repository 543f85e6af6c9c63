/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/system/ssh/join.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/os/process.h"
#include "base/os/trace.h"
#include "supervisord/tools/setup/system/command.h"
#include "supervisord/tools/setup/system/terminal/prompt.h"

struct script {
    char path[PATH_MAX];
    char *argv[SETTINGS_NODES_MAX + 5];
    const char *token;
    bool ends_command;
};

static int execute_script(const struct script *script, struct err *err)
{
    int fds[2];

    if (pipe2(fds, O_CLOEXEC) < 0)
        return err_set_from_errno(err, "cannot create a pipe");
    CLEANUP(cleanup_close) const int read_fd = fds[0];
    CLEANUP(cleanup_close) const int write_fd = fds[1];
    if (dprintf(write_fd, "%s\n", script->token) < 0 || dup2(read_fd, STDIN_FILENO) < 0)
        return err_set_from_errno(err, "cannot pass the token to join-nodes");
    trace_program((const char *const *)script->argv);
    execv(script->path, script->argv);
    return err_set_from_errno(err, "cannot run join-nodes");
}

/* Returns false if there is nothing to offer, or the operator declines. */
static bool offer_script(const struct setup_options *options, struct admin_invite *invite,
                         struct script *script)
{
    struct err ignored_err;

    script->token = invite->token;
    if (invite->node_count == 0 || options->prints_json || !setup_prompt_is_interactive(options))
        return false;
    /* The nodes fetch their configuration from reghad. */
    if (process_find_program("", "join-nodes", script->path, &ignored_err) < 0 ||
        !setup_command_check_unit_state("is-active", "reghad.service"))
        return false;

    char **argument = script->argv;
    *argument++ = script->path;
    fputs("\nSetup can install this directory's packages and run the join line on", stdout);
    for (size_t i = 0; i < invite->node_count; i++) {
        *argument++ = invite->addresses[i];
        printf("%s %s", i > 0 ? "," : "", invite->addresses[i]);
    }
    puts(".");
    return setup_prompt_confirm("Do that now, with your ssh?", true);
}

static int run_child(void *argument)
{
    const struct script *script = argument;
    struct err err;

    if (!script->ends_command)
        setenv("REGHA_CALLER_CONTINUES", "1", 1);
    (void)execute_script(script, &err);
    fprintf(stderr, "%s\n", err.text);
    return EXIT_FAILURE;
}

static bool run_script(struct script *script)
{
    fflush(NULL);
    const int fd = process_start_child(run_child, script, KEPT_FDS_NONE, NULL);
    if (script->ends_command) /* After Ctrl-C, the script cleans up and prints how to continue. */
        sigaction(SIGINT, &(struct sigaction){.sa_handler = SIG_IGN}, NULL);
    return fd >= 0 && process_reap_child(fd) == 0;
}

int setup_ssh_join_offer(const struct setup_options *options, struct admin_invite *invite,
                         struct err *err)
{
    struct script script = {.ends_command = true};

    if (!offer_script(options, invite, &script))
        return 0;
    const bool have_joined = run_script(&script);
    sigaction(SIGINT, &(struct sigaction){.sa_handler = SIG_DFL}, NULL);
    return have_joined ? SETUP_SSH_JOIN_DONE : err_set(err, EIO, "not all nodes have joined");
}

int setup_ssh_join_run(const struct setup_options *options, struct admin_invite *invite,
                       struct err *err)
{
    struct script script = {.ends_command = false};

    if (!offer_script(options, invite, &script))
        return 0;
    if (!run_script(&script))
        return err_set(err, EIO, "not all nodes have joined; repeat this command to continue");
    return 0;
}

static bool find_preparation_script(const struct setup_options *options,
                                    const struct settings *settings, struct script *script)
{
    struct err ignored_err;

    return settings->node_count > 1 && !options->prints_json &&
           setup_prompt_is_interactive(options) &&
           process_find_program("", "join-nodes", script->path, &ignored_err) >= 0;
}

bool setup_ssh_join_can_prepare_nodes(const struct setup_options *options,
                                      const struct settings *settings)
{
    return find_preparation_script(options, settings, &(struct script){.token = ""});
}

bool setup_ssh_join_prepare_nodes(const struct setup_options *options,
                                  const struct settings *settings, bool opens_firewall)
{
    char prepare[] = "--prepare", node_proxy[] = "--node-proxy", firewall[] = "--open-firewall";
    char addresses[SETTINGS_NODES_MAX][ADDRESS_TEXT_BYTES];
    struct script script = {.token = ""};
    char **argument = script.argv;

    if (!find_preparation_script(options, settings, &script))
        return false;
    *argument++ = script.path;
    *argument++ = prepare;
    if (options->given.uses_node_proxy)
        *argument++ = node_proxy;
    opens_firewall |= options->opens_firewall;
    if (opens_firewall)
        *argument++ = firewall;
    for (size_t i = 0; i < settings->node_count; i++) {
        address_format_host(&settings->nodes[i].address, addresses[i]);
        if ((int)i != settings->self_index)
            *argument++ = addresses[i];
    }
    printf("\nSetup can add the packages%s that the other nodes lack.\n",
           opens_firewall ? ", units and firewall rules" : " and units");
    return setup_prompt_confirm("Do that now, with your ssh?", true) && run_script(&script);
}
