/* SPDX-License-Identifier: GPL-2.0-or-later */
/* regha-setup - runs the commands setup, join, adopt, store move and reset of reghactl(1); see README.md. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <json.h>

#include "base/cleanup.h"
#include "base/os/secrets.h"
#include "base/os/trace.h"
#include "base/strbuf.h"
#include "supervisord/tools/admin/config/session.h"
#include "supervisord/tools/setup/choices/arguments.h"
#include "supervisord/tools/setup/setup.h"
#include "supervisord/tools/setup/system/ssh/join.h"
#include "supervisord/tools/setup/system/terminal/interrupt.h"
#include "supervisord/tools/setup/system/terminal/password.h"

/* With -j, standard output gets only the result, and all other text goes to standard error. */
static int run_with_json(const struct setup_options *options, struct admin_call *call,
                         struct err *err)
{
    CLEANUP(cleanup_close) const int stdout_fd = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0);

    if (stdout_fd < 0 || dup2(STDERR_FILENO, STDOUT_FILENO) < 0)
        return err_set_from_errno(err, "cannot redirect standard output");
    call->json = json_object_new_object();
    if (!call->json)
        return err_set(err, ENOMEM, "out of memory");
    int r = setup_run(options, call, &(struct setup_closing){.has_screen = false}, err);
    json_object_object_add(call->json, "changed", json_object_new_boolean(call->is_changed));
    if (r < 0)
        json_object_object_add(call->json, "error", json_object_new_string(err->text));
    const char *text = json_object_to_json_string_ext(call->json, JSON_C_TO_STRING_NOSLASHESCAPE);
    const bool is_printed = dprintf(stdout_fd, "%s\n", text) >= 0;
    if (is_printed && json_object_object_get(call->json, "password"))
        setup_password_remove_file();
    if (!is_printed && r == 0)
        r = err_set_from_errno(err, "cannot print the result");
    json_object_put(call->json);
    return r;
}

/* The values are omitted, because an access key or a URL can be a secret. */
static void describe_command(const struct setup_options *options, char **argv,
                             struct admin_call *call)
{
    struct strbuf line = strbuf_from_buffer(call->command, sizeof(call->command));

    strbuf_add(&line, options->command);
    while (*++argv)
        if (string_has_prefix(*argv, "--"))
            strbuf_format(&line, " %.*s", (int)strcspn(*argv, "="), *argv);
    if (options->given.login_user[0] != '\0')
        strbuf_format(&line, " (user %s)", options->given.login_user);
}

static int run(const struct setup_options *options, char **argv, struct err *err)
{
    struct admin_invite invite = {.node_count = 0};
    struct admin_call call = {.is_dry_run = options->dry_run, .out = stdout, .invite = &invite};
    struct setup_closing closing = {.has_screen = false};

    if (geteuid() != 0)
        return err_set(err, EPERM, "this command must run as root");
    if (options->is_verbose)
        trace_enable();
    umask(022);
    setup_interrupt_init();
    setvbuf(stdout, NULL, _IOLBF, 0); /* Progress must appear in order with errors. */
    describe_command(options, argv, &call);
    int r = admin_session_check_socket(err);
    if (r == 0)
        r = options->prints_json ? run_with_json(options, &call, err)
                                 : setup_run(options, &call, &closing, err);
    admin_session_finish(&call, r);
    if (r != 0) {
        setup_closing_print_secrets(&closing, &call);
        return r;
    }
    r = setup_ssh_join_offer(options, &invite, err);
    setup_closing_print(&closing, r == SETUP_SSH_JOIN_DONE, &call);
    return r < 0 ? r : 0;
}

int main(int argc, char **argv)
{
    if (secrets_init() < 0)
        return EXIT_FAILURE;

    struct setup_options options;
    struct err err;
    const int status = setup_arguments_parse(argc, argv, &options);

    if (status != SETUP_ARGUMENTS_CONTINUE)
        return status;
    if (run(&options, argv, &err) == 0)
        return fflush(stdout) == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
    fprintf(stderr, "reghactl %s: %s\n", options.command, err.text);
    return EXIT_FAILURE;
}
