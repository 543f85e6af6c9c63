/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/proxy/nginx.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/os/process.h"

#define UNIT              "regha-proxy.service"
#define RELOAD_ERROR_PATH "/run/regha-proxy/error"
#define STATUS_NO_PROGRAM 3 /* Of proxy-control. */

static int read_error(int fd, struct err *err)
{
    char text[1024] = "";

    if (pread(fd, text, sizeof(text) - 1, 0) <= 0)
        return err_set(err, EINVAL, "nginx -t failed without a message");
    return err_set(err, EINVAL, "%.*s", (int)strcspn(text, "\n"), text);
}

int admin_nginx_test_rules(const char *rules, bool tests_api, struct err *err)
{
    CLEANUP(cleanup_close) const int rules_fd = memfd_create("rules", 0);
    CLEANUP(cleanup_close) const int output_fd = memfd_create("output", MFD_CLOEXEC);
    char program[PATH_MAX], rules_path[32];

    if (rules_fd < 0 || output_fd < 0 || file_write_all(rules_fd, rules, strlen(rules)) < 0)
        return err_set_from_errno(err, "cannot create a temporary file");
    int r = process_find_program("", "proxy-control", program, err);
    if (r < 0)
        return r;
    snprintf(rules_path, sizeof(rules_path), "/proc/self/fd/%d", rules_fd);
    r = process_run_with_fd(
        (const char *[]){program, tests_api ? "test-new" : "test", rules_path, NULL}, rules_fd,
        output_fd, output_fd);
    if (r < 0)
        return err_set(err, -r, "cannot run %s: %s", program, strerror(-r));
    if (r == 0)
        return 0;
    (void)read_error(output_fd, err);
    return r == STATUS_NO_PROGRAM ? -ENOENT : -EINVAL;
}

int admin_nginx_test_saved_rules(const struct admin_snapshot *files,
                                 const struct settings_registry *registry, FILE *out,
                                 struct err *err)
{
    const struct admin_file *rules = admin_snapshot_find(files, ADMIN_PROXY_RULES);

    if (!rules || !registry->has_proxy_rules)
        return 0;
    const int r = admin_nginx_test_rules(rules->data, false, err);
    if (r == -EINVAL)
        return err_set(err, EINVAL, "the saved nginx rules fail here: %s", err->text);
    if (r < 0)
        fprintf(out, "Warning: the saved nginx rules are not tested: %s\n", err->text);
    return 0;
}

int admin_nginx_check_last_reload(struct err *err)
{
    /* nginx's user owns the directory. */
    CLEANUP(cleanup_close)
    const int fd = open(RELOAD_ERROR_PATH, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

    return fd < 0 ? 0 : read_error(fd, err);
}

int admin_nginx_reload(struct err *err)
{
    static const char *const command[] = {"systemctl", "try-reload-or-restart", UNIT, NULL};

    if (process_run(command, STDERR_FILENO, STDERR_FILENO) == 0)
        return 0;
    const int r = admin_nginx_check_last_reload(err);
    return r < 0 ? r : err_set(err, EIO, "systemctl cannot reload " UNIT);
}

void admin_nginx_restart(void)
{
    static const char *const command[] = {"systemctl", "try-restart", "--no-block", UNIT, NULL};

    (void)process_run(command, STDERR_FILENO, STDERR_FILENO);
}
