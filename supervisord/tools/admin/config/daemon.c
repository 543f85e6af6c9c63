/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/config/daemon.h"

#include <ctype.h>
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/os/process.h"
#include "base/strbuf.h"
#include "supervisord/settings/applied.h"

#define FILTER_TIMEOUT_NS    (10 * NS_PER_S) /* By then, reghad has stopped the registry. */
#define HEARTBEAT_TIMEOUT_NS (5 * NS_PER_S)  /* reghad may just have started. */
#define OUTPUT_BYTES_MAX     (4 * 1024 * 1024)
#define ARGUMENTS_MAX        8
#define POLL_INTERVAL_MS     200
#define EXIT_NO_DAEMON       3
#define EXIT_PRECONDITION    6

/* `arguments` ends with NULL. If the program fails, `err` holds its output as one line. */
static int run_program(const char *const *arguments, char **ret_output, struct err *err)
{
    CLEANUP(cleanup_close) int fd = memfd_create("output", MFD_CLOEXEC);
    CLEANUP(file_free) struct file output = {.bytes = NULL};
    char path[32];
    const int status = fd < 0 ? -errno : process_run(arguments, fd, fd);

    if (status < 0)
        return err_set(err, EIO, "cannot run %s: %s", arguments[0], strerror(-status));
    snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    if (file_read(path, OUTPUT_BYTES_MAX, &output, err) < 0)
        return -EIO;
    /* reghad is unprivileged, and its text reaches root's terminal and the signed generations. */
    for (char *c = output.bytes; *c != '\0'; c++)
        if (iscntrl((unsigned char)*c) && *c != '\n')
            *c = ' ';
    if (status == 0 && ret_output) {
        *ret_output = output.bytes;
        output.bytes = NULL;
    }
    if (status == 0)
        return 0;
    for (char *c = output.bytes; *c != '\0'; c++)
        if (*c == '\n')
            *c = c[1] == '\0' ? '\0' : ' ';
    if (status == EXIT_NO_DAEMON)
        return err_set(err, ECONNREFUSED, "%s", output.bytes);
    return err_set(err, status == EXIT_PRECONDITION ? EPERM : EIO, "%s", output.bytes);
}

__attribute__((format(printf, 4, 0))) static int run_reghactl(const struct settings *settings,
                                                              char **ret_output, struct err *err,
                                                              const char *format, va_list args)
{
    char program[PATH_MAX], words[256], *rest = words;
    struct strbuf line = strbuf_from_buffer(words, sizeof(words));
    const char *arguments[ARGUMENTS_MAX + 1] = {program, "-s",
                                                settings ? settings->control.socket_path
                                                         : PROCESS_RUNTIME_DIR "/control.sock"};

    if (process_find_program("", "reghactl", program, err) < 0)
        return -EIO;
    strbuf_vformat(&line, format, args);
    if (line.is_truncated)
        return err_set(err, EIO, "the command for reghad is too long: %s", words);
    for (size_t i = 3; i < ARGUMENTS_MAX; i++)
        arguments[i] = strsep(&rest, " ");
    return run_program(arguments, ret_output, err);
}

int admin_daemon_command(const struct settings *settings, char **ret_output, struct err *err,
                         const char *format, ...)
{
    va_list args;

    va_start(args, format);
    const int r = run_reghactl(settings, ret_output, err, format, args);
    va_end(args);
    return r;
}

bool admin_daemon_is_running(const struct settings *settings)
{
    struct err ignored_err;

    return admin_daemon_command(settings, NULL, &ignored_err, "show version") != -ECONNREFUSED;
}

bool admin_daemon_is_true(const struct settings *settings, const char *format, ...)
{
    CLEANUP(cleanup_free_string) char *output = NULL;
    struct err ignored_err;
    va_list args;

    va_start(args, format);
    const int r = run_reghactl(settings, &output, &ignored_err, format, args);
    va_end(args);
    return r == 0 && strcmp(output, "yes\n") == 0;
}

bool admin_daemon_have_secrets_changed(const struct admin_snapshot *a,
                                       const struct admin_snapshot *b)
{
    const char *key_path = ADMIN_REGHA_DIR "/cluster.key";

    return admin_snapshot_differs(a, b, ADMIN_CREDENTIALS_DIR "/") ||
           !admin_snapshot_is_same_data(admin_snapshot_find(a, key_path),
                                        admin_snapshot_find(b, key_path));
}

static int restart_unit(struct err *err)
{
    /* Before systemd 252, a generator lists the credentials in the unit. */
    const char *const regenerate[] = {"systemctl", "daemon-reload", NULL};
    const char *const restart[] = {"systemctl", "restart", "reghad.service", NULL};
    const int r = run_program(regenerate, NULL, err);

    return r == 0 && run_program(restart, NULL, err) == 0 ? 0 : -EIO;
}

static int reload(const struct settings *settings, bool have_secrets_changed, struct err *err)
{
    const char *const is_failed[] = {"systemctl", "is-failed", "reghad.service", NULL};
    const char *const is_active[] = {"systemctl", "is-active", "reghad.service", NULL};
    const bool has_systemd = access("/run/systemd/system", F_OK) == 0;
    char init[PATH_MAX];
    const char *const write_policy[] = {init, "--write-policy", NULL};

    /* A reghad that the operator has stopped stays stopped. */
    if (has_systemd && (run_program(is_failed, NULL, err) == 0 ||
                        (have_secrets_changed && run_program(is_active, NULL, err) == 0)))
        return restart_unit(err);
    if (process_find_program("", "regha-init", init, err) < 0 ||
        run_program(write_policy, NULL, err) < 0)
        return admin_daemon_is_running(settings) ? -EIO : -ECONNREFUSED;
    return admin_daemon_command(settings, NULL, err,
                                settings_applied_has_edits() ? "bundle admin reload" : "reload");
}

static bool has_filter_failed(const struct settings *settings)
{
    return admin_daemon_is_true(settings, "bundle admin filter-failed");
}

static bool wait_for_filter(const struct settings *settings)
{
    const struct monotime deadline = monotime_add(monotime_now(), FILTER_TIMEOUT_NS);

    while (admin_daemon_is_true(settings, "bundle admin filter-pending")) {
        if (monotime_is_deadline_reached(deadline, monotime_now()))
            return false;
        admin_daemon_pause();
    }
    return !has_filter_failed(settings);
}

int admin_daemon_reload(const struct settings *settings, bool have_secrets_changed, struct err *err)
{
    /* An earlier failure has stopped the registry, and must not block other changes or an undo. */
    const bool needs_filter =
        settings_has_allowed_networks(settings) && !has_filter_failed(settings);
    const int r = reload(settings, have_secrets_changed, err);

    if (r == 0 && needs_filter && !wait_for_filter(settings))
        return err_set(
            err, EIO,
            "allowed_networks did not take effect; see journalctl -u regha-net -u reghad");
    return r;
}

void admin_daemon_pause(void)
{
    (void)poll(NULL, 0, POLL_INTERVAL_MS);
}

bool admin_daemon_find_unsupporting_node(const struct settings *settings, const char *query,
                                         char ret_node[SETTINGS_NAME_BYTES])
{
    const struct monotime deadline = monotime_add(monotime_now(), HEARTBEAT_TIMEOUT_NS);

    for (;; admin_daemon_pause()) {
        CLEANUP(cleanup_free_string) char *answer = NULL;
        struct err ignored_err;
        const int r =
            admin_daemon_command(settings, &answer, &ignored_err, "bundle admin %s", query);

        if (r == -ECONNREFUSED || (r == 0 && strcmp(answer, "-\n") == 0))
            return false;
        const char *node = r == 0 ? answer : settings_get_local_node_name(settings);
        snprintf(ret_node, SETTINGS_NAME_BYTES, "%.*s", (int)strcspn(node, "\n"), node);
        if (monotime_is_deadline_reached(deadline, monotime_now()))
            return true;
    }
}
